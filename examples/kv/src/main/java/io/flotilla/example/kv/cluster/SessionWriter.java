package io.flotilla.example.kv.cluster;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvCommand;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Proposes commands through the host's managed sessions, which retry them across a leader change and apply them once. A
 * group has sessions only when all its members run release 0.3 or later. That also guards {@link KvBatch}, which
 * earlier releases cannot apply. Thread safe.
 */
public final class SessionWriter {
    /** How long plain writes go without a session after a group has refused one. */
    private static final long REFUSAL_NS = 1_000_000_000L;

    private final NodeHost host;
    private final Duration timeout;
    /** By group: when it last refused a session because a member runs an older release. */
    private final Map<Long, Long> refusedNs = new ConcurrentHashMap<>();

    public SessionWriter(NodeHost host, Duration timeout) {
        this.host = host;
        this.timeout = timeout;
    }

    /** Proposes a put or delete, which every release understands. */
    public CompletableFuture<ProposalResult> propose(long group, KvCommand command) {
        byte[] payload = command.encode();
        long startNs = System.nanoTime();
        Long refusal = refusedNs.get(group);
        if (refusal != null && startNs - refusal < REFUSAL_NS) {
            return host.propose(group, payload, timeout);
        }
        return requireSessions(group)
                .thenCompose(open -> proposeInSession(group, payload, startNs))
                .exceptionallyCompose(failure -> {
                    if (!(Failure.unwrap(failure) instanceof FlotillaException.Unsupported)) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    refusedNs.put(group, System.nanoTime());
                    return host.propose(group, payload, remaining(startNs));
                });
    }

    /** Proposes a batch. Fails with {@link FlotillaException.Unsupported} while a member runs an older release. */
    public CompletableFuture<ProposalResult> proposeBatch(long group, KvBatch batch) {
        return proposeEncoded(group, batch.encode());
    }

    /** As {@link #proposeBatch}, for any encoded command. */
    CompletableFuture<ProposalResult> proposeEncoded(long group, byte[] command) {
        long startNs = System.nanoTime();
        return requireSessions(group).thenCompose(open -> proposeInSession(group, command, startNs));
    }

    /**
     * Completes once the group has a session. A failure has the outcome NOT_APPLIED, because no command was proposed.
     */
    public CompletableFuture<@Nullable Void> requireSessions(long group) {
        return host.sessions()
                .open(group, timeout)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure instanceof FlotillaException.Unsupported
                                ? new FlotillaException.Unsupported("this request needs every node of group " + group
                                        + " to run release 0.3 or later; finish the upgrade")
                                : new FlotillaException.Unavailable(
                                        Outcome.NOT_APPLIED,
                                        "group " + group + " is unavailable: " + failure.getMessage(),
                                        failure)));
    }

    private CompletableFuture<ProposalResult> proposeInSession(long group, byte[] payload, long startNs) {
        // UnknownGroup has no effect, and can mean that the local replica was moved away just now.
        return host.sessions()
                .propose(group, payload, remaining(startNs))
                .exceptionallyCompose(failure -> failure instanceof FlotillaException.UnknownGroup
                        ? host.sessions().propose(group, payload, remaining(startNs))
                        : CompletableFuture.failedFuture(failure));
    }

    private Duration remaining(long startNs) {
        return timeout.minusNanos(System.nanoTime() - startNs);
    }
}
