package io.flotilla.host.consistency;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.Outcome;
import io.flotilla.engine.EngineHealth;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.replica.ReplicaHandle;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Stops waiting for a local replica to apply the marker (the log entry of a consistency check) if the replica makes no
 * progress, for example because it is cut off from its leader. Polls run one after another.
 */
final class MarkerWatch {
    private static final long PAUSE_NS = 250_000_000L;
    private static final long MIN_STALL_MS = 3_000;
    /** A replica may learn of the commit only from the next leader, so the wait must outlast an election. */
    private static final long STALL_ELECTION_TIMEOUTS = 3;

    private final EngineHealth health;
    private final RequestIntake requests;
    private final ReplicaHandle replica;
    private final CompletableFuture<?> reached;
    private final long deadlineNs;
    private final long stallMs;

    private long position = -1;
    private long advancedNs;

    private MarkerWatch(
            EngineHealth health,
            RequestIntake requests,
            ReplicaHandle replica,
            CompletableFuture<?> reached,
            long deadlineNs) {
        this.health = health;
        this.requests = requests;
        this.replica = replica;
        this.reached = reached;
        this.deadlineNs = deadlineNs;
        this.stallMs = Math.max(
                MIN_STALL_MS, STALL_ELECTION_TIMEOUTS * replica.config().electionTimeoutMs());
    }

    /**
     * Fails {@code reached} if the replica stops or stalls, or at the deadline. The caller completes {@code reached} to
     * end the watch.
     */
    static void watch(
            EngineHealth health,
            RequestIntake requests,
            ReplicaHandle replica,
            CompletableFuture<?> reached,
            long deadlineNs) {
        new MarkerWatch(health, requests, replica, reached, deadlineNs).poll();
    }

    /** The error for a replica whose state machine closed before its state was hashed. */
    static FlotillaException stoppedError() {
        return new FlotillaException.Unavailable(
                Outcome.NOT_APPLIED, "the replica stopped or installed a snapshot during the check", null);
    }

    private void poll() {
        if (reached.isDone()) {
            return;
        }
        if (replica.machine().isStopping()) {
            reached.completeExceptionally(stoppedError());
            return;
        }
        long nowNs = requests.nowNs();
        if (nowNs - deadlineNs >= 0) {
            reached.completeExceptionally(new FlotillaException.DeadlineExceeded(
                    Outcome.NOT_APPLIED, "the replica did not catch up within the timeout of the check"));
            return;
        }
        GroupInfo info = replica.info();
        long nowPosition = info.lastIndex() + info.appliedIndex() + replica.fetchedBytes();
        if (nowPosition != position || isApplying(info)) {
            position = nowPosition;
            advancedNs = nowNs;
        } else if (nowNs - advancedNs >= TimeUnit.MILLISECONDS.toNanos(stallMs)) {
            reached.completeExceptionally(stalledError(info));
            return;
        }
        // If this host is overloaded or closes, the watch ends and the check keeps its own timeout.
        requests.delay(info.groupId(), PAUSE_NS, (nothing, refusal) -> {
            if (refusal == null) {
                poll();
            }
        });
    }

    /**
     * Whether the replica has committed entries to apply and is healthy. That counts as progress, because the apply
     * thread may be busy with a slow update or another group's hash.
     */
    private boolean isApplying(GroupInfo info) {
        return info.appliedIndex() < info.commitIndex()
                && !replica.isStuck()
                && !health.isStoreFull()
                && health.pendingWriteAgeMs() < stallMs;
    }

    private FlotillaException stalledError(GroupInfo info) {
        return new FlotillaException.Unavailable(
                Outcome.NOT_APPLIED,
                "the replica has made no progress for " + stallMs / 1_000 + " s at index " + info.appliedIndex()
                        + " (status: " + replica.statusText() + "); check its disk and its connection to the leader",
                null);
    }
}
