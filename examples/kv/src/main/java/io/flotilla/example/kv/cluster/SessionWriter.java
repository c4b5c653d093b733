package io.flotilla.example.kv.cluster;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.client.Session;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvCommand;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Proposes commands through one session per group, so that they are retried across a leader change and applied once. A
 * group has sessions only when all its members run release 0.3 or later. That also guards {@link KvBatch}, which
 * earlier releases cannot apply. Thread safe.
 */
public final class SessionWriter {
    /** How long plain writes go without a session after a group has refused one. */
    private static final long REFUSAL_NS = 1_000_000_000L;

    private record Opening(CompletableFuture<Session> session, long sinceNs) {}

    private final NodeHost host;
    private final Duration timeout;
    private final Map<Long, Opening> sessions = new ConcurrentHashMap<>();

    public SessionWriter(NodeHost host, Duration timeout) {
        this.host = host;
        this.timeout = timeout;
    }

    /** Proposes a put or delete, which every release understands. */
    public CompletableFuture<ProposalResult> propose(long group, KvCommand command) {
        byte[] payload = command.encode();
        long startNs = System.nanoTime();
        return session(group, startNs, REFUSAL_NS)
                .thenCompose(session -> session.isPresent()
                        ? propose(group, session.get(), payload, remaining(startNs))
                        : host.propose(group, payload, remaining(startNs)));
    }

    /** Proposes a batch. Fails with {@link FlotillaException.Unsupported} while a member runs an older release. */
    public CompletableFuture<ProposalResult> proposeBatch(long group, KvBatch batch) {
        long startNs = System.nanoTime();
        return session(group).thenCompose(session -> propose(group, session, batch.encode(), remaining(startNs)));
    }

    /** Returns the group's session. A failure has the outcome NOT_APPLIED, because no command was proposed. */
    public CompletableFuture<Session> session(long group) {
        return session(group, System.nanoTime(), 0)
                .thenApply(session -> session.orElseThrow(
                        () -> new FlotillaException.Unsupported("this request needs every node of group " + group
                                + " to run release 0.3 or later; finish the upgrade")));
    }

    /** Completes empty if a member runs an older release. */
    private CompletableFuture<Optional<Session>> session(long group, long startNs, long refusalNs) {
        Opening opening = opening(group, refusalNs, remaining(startNs));
        return opening.session.thenApply(Optional::of).exceptionallyCompose(thrown -> {
            Throwable cause = Failure.unwrap(thrown);
            if (cause instanceof FlotillaException.Unsupported) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            // A shared attempt has the deadline of the earlier request that started it, so this request retries.
            return opening.sinceNs - startNs < 0
                    ? session(group, startNs, 0)
                    : CompletableFuture.failedFuture(new FlotillaException.Unavailable(
                            Outcome.NOT_APPLIED, "group " + group + " is unavailable: " + cause.getMessage(), cause));
        });
    }

    private Opening opening(long group, long retryAfterNs, Duration time) {
        Opening known = sessions.get(group);
        if (known != null
                && (!known.session.isCompletedExceptionally() || System.nanoTime() - known.sinceNs < retryAfterNs)) {
            return known;
        }
        Opening fresh = new Opening(new CompletableFuture<>(), System.nanoTime());
        if (known == null ? sessions.putIfAbsent(group, fresh) != null : !sessions.replace(group, known, fresh)) {
            return opening(group, Long.MAX_VALUE, time);
        }
        var unused = host.openSession(group, time).whenComplete((session, failure) -> {
            if (failure == null) {
                fresh.session.complete(session);
            } else {
                fresh.session.completeExceptionally(failure);
            }
        });
        return fresh;
    }

    private CompletableFuture<ProposalResult> propose(long group, Session session, byte[] payload, Duration time) {
        long startNs = System.nanoTime();
        // UnknownGroup, without effect, can mean that the local replica was moved away just now.
        return session.propose(payload, time)
                .exceptionallyCompose(failure -> failure instanceof FlotillaException.UnknownGroup
                        ? session.propose(payload, time.minusNanos(System.nanoTime() - startNs))
                        : CompletableFuture.failedFuture(failure))
                .whenComplete((result, failure) -> {
                    if (failure != null && Failure.unwrap(failure) instanceof FlotillaException.SessionExpired) {
                        sessions.computeIfPresent(
                                group,
                                (id, now) -> now.session.isCompletedExceptionally()
                                                || session.equals(now.session.getNow(null))
                                        ? null
                                        : now);
                    }
                });
    }

    private Duration remaining(long startNs) {
        return timeout.minusNanos(System.nanoTime() - startNs);
    }
}
