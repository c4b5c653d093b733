package io.flotilla.example.kv.cluster;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.FlotillaException;
import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.NodeRecord;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.RaiseRevisions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds back a restored node's writes to each group until the group has applied {@link RaiseRevisions}. The nodes are
 * restored at different times, so the restore itself cannot use the clock.
 *
 * <p>Only a leader proposes the command, after a read in its term. A repetition could put the revisions ahead of the
 * clock, and so above those of the next restore. Thread safe; run it periodically, from one thread at a time.
 */
public final class RestoredGroups implements Runnable {
    /** The command reads the whole group. */
    private static final Duration RAISE_TIMEOUT = Duration.ofHours(1);

    private final NodeHost host;
    private final String hostId;
    private final Path marker;
    private final Duration timeout;
    private final Map<Long, CompletableFuture<@Nullable Void>> waiting = new ConcurrentHashMap<>();
    private final Set<Long> inFlight = ConcurrentHashMap.newKeySet();
    private boolean marked;

    public RestoredGroups(KvConfig config, NodeHost host) {
        this.host = host;
        this.hostId = config.hostId();
        this.marker = config.dataDir().resolve(NodeRecord.RESTORING);
        this.timeout = config.clients().timeout();
        this.marked = Files.exists(marker);
        for (long group = 0; marked && group < config.groups(); group++) {
            waiting.put(group, new CompletableFuture<>());
        }
    }

    /** Whether a group still holds back writes. */
    public boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /** Completes once the group may be written. */
    CompletableFuture<@Nullable Void> whenRaised(long group) {
        CompletableFuture<@Nullable Void> raised = waiting.get(group);
        return raised == null
                ? completedFuture(null)
                : raised.copy()
                        .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                        .exceptionally(late -> {
                            throw new FlotillaException.Unavailable(
                                    Outcome.NOT_APPLIED,
                                    "group " + group + " has not raised its revisions since the restore; try again",
                                    late);
                        });
    }

    @Override
    public void run() {
        for (long group : waiting.keySet()) {
            if (inFlight.add(group)) {
                var unused = completedFuture(group).thenCompose(this::advance).whenComplete((raised, failure) -> {
                    CompletableFuture<@Nullable Void> writes = failure == null && raised ? waiting.remove(group) : null;
                    if (writes != null) {
                        writes.complete(null);
                    }
                    inFlight.remove(group);
                });
            }
        }
        if (marked && waiting.isEmpty()) {
            try {
                Files.deleteIfExists(marker); // if it returns after a crash, the groups are only read again
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            marked = false;
        }
    }

    /** Returns whether the group has raised its revisions. */
    private CompletableFuture<Boolean> advance(long group) {
        LeaderInfo leader = host.reads().hasActiveVoter(group) ? host.leader(group) : null;
        return host.reads()
                .onLeader(group, new KvQuery.Offset().encode(), timeout)
                .thenCompose(answer -> {
                    ByteBuffer in = ByteBuffer.wrap((byte[]) requireNonNull(answer));
                    long index = in.getLong();
                    boolean raised = in.getLong() != 0;
                    if (raised || leader == null || !leader.hostId().equals(hostId)) {
                        return completedFuture(raised);
                    }
                    byte[] command = RaiseRevisions.at(Instant.now(), index).encode();
                    return host.proposeInTerm(group, leader.term(), command, RAISE_TIMEOUT)
                            .thenApply(result -> true);
                });
    }
}
