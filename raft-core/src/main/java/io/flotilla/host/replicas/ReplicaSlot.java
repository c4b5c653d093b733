package io.flotilla.host.replicas;

import io.flotilla.config.GroupConfig;
import io.flotilla.replica.ReplicaPhase;
import io.flotilla.request.CallerFuture;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One run of a group's replica on this host, from its start or join until its last state machine is released. Changed
 * only under the lock of {@link ReplicaSlots}.
 */
final class ReplicaSlot {
    private static final CompletableFuture<@Nullable Void> DONE = CompletableFuture.completedFuture(null);

    final StateMachineFactory factory;
    /** Whether the resolver created this slot for an invitation. */
    boolean resolved;
    /** Whether the replica failed and its quarantine was lifted, so the next start replaces it. */
    boolean resumed;
    /** Whether the host waits for another invitation to the group after this replica has been removed and released. */
    boolean rejoins;
    /** Why the initial member that this join follows was refused; null for any other slot. */
    @Nullable
    String refusal;

    /** Stays {@code STARTING} while the step worker has the replica, whose handle then has the phase. */
    private volatile ReplicaPhase phase;

    private @Nullable GroupConfig joinSettings;
    private CompletableFuture<@Nullable Void> opened = DONE;
    private volatile @Nullable CompletableFuture<@Nullable Void> stopped;

    /** @param joinSettings the settings of a replica that waits for an invitation; null for one that starts at once */
    ReplicaSlot(StateMachineFactory factory, @Nullable GroupConfig joinSettings) {
        this.factory = factory;
        this.joinSettings = joinSettings;
        this.phase = joinSettings != null ? ReplicaPhase.AWAITING_INVITATION : ReplicaPhase.OPENING;
    }

    /** May be called on any thread. */
    ReplicaPhase phase() {
        return phase;
    }

    boolean isStopping() {
        return phase == ReplicaPhase.STOPPING;
    }

    /** Whether a join has been requested, and has neither succeeded nor been cancelled. */
    boolean isJoining() {
        return joinSettings != null && !isStopping();
    }

    GroupConfig joinSettings() {
        return Objects.requireNonNull(joinSettings);
    }

    /** Completes when the state machine that is being opened has been handed to its worker, or closed again. */
    CompletableFuture<@Nullable Void> opened() {
        return opened;
    }

    /** Completes when the slot is released; null unless it is {@code STOPPING}. Thread safe. */
    @Nullable
    CompletableFuture<@Nullable Void> stopped() {
        return stopped;
    }

    /** Returns {@link #opened}, which the caller completes after {@link #endOpening}. */
    CompletableFuture<@Nullable Void> beginOpening() {
        if (phase == ReplicaPhase.AWAITING_INVITATION) {
            enter(ReplicaPhase.OPENING);
        }
        opened = new CompletableFuture<>();
        return opened;
    }

    void onActivated() {
        enter(ReplicaPhase.STARTING);
        joinSettings = null;
        opened = DONE;
    }

    /** A join waits for the next invitation if {@code opening} ended without activating a replica. */
    @SuppressWarnings("ReferenceEquality") // identity is meant
    void endOpening(CompletableFuture<@Nullable Void> opening) {
        if (isJoining() && opened == opening) {
            enter(ReplicaPhase.AWAITING_INVITATION);
        }
    }

    CompletableFuture<@Nullable Void> beginStopping() {
        CompletableFuture<@Nullable Void> future = new CallerFuture<>();
        stopped = future;
        enter(ReplicaPhase.STOPPING);
        return future;
    }

    private void enter(ReplicaPhase next) {
        assert phase.mayBecome(next) : "a replica cannot go from " + phase + " to " + next;
        phase = next;
    }
}
