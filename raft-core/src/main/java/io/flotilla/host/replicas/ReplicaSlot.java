package io.flotilla.host.replicas;

import io.flotilla.config.GroupConfig;
import io.flotilla.request.CallerFuture;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One run of a group's replica on this host, from its start or join until its last state machine is released. Changed
 * only under the lock of {@link ReplicaSlots}.
 *
 * <pre>
 *   join ──▶ AWAITING_INVITATION ◀──▶ OPENING ◀──▶ RUNNING      any state ── stop or removal ──▶ STOPPING
 *   start ──────────────────────────────▲
 * </pre>
 */
final class ReplicaSlot {
    private static final CompletableFuture<@Nullable Void> DONE = CompletableFuture.completedFuture(null);

    enum State {
        AWAITING_INVITATION,
        /** A state machine is being opened: for a start, for an invitation, or to install a snapshot. */
        OPENING,
        RUNNING,
        STOPPING
    }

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

    private volatile State state;
    private @Nullable GroupConfig joinSettings;
    private CompletableFuture<@Nullable Void> opened = DONE;
    private volatile @Nullable CompletableFuture<@Nullable Void> stopped;

    /** @param joinSettings the settings of a replica that waits for an invitation; null for one that starts at once */
    ReplicaSlot(StateMachineFactory factory, @Nullable GroupConfig joinSettings) {
        this.factory = factory;
        this.joinSettings = joinSettings;
        this.state = joinSettings != null ? State.AWAITING_INVITATION : State.OPENING;
    }

    /** May be called on any thread. */
    State state() {
        return state;
    }

    /** Whether a join has been requested, and has neither succeeded nor been cancelled. */
    boolean isJoining() {
        return joinSettings != null && state != State.STOPPING;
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
        state = State.OPENING;
        opened = new CompletableFuture<>();
        return opened;
    }

    void onActivated() {
        state = State.RUNNING;
        joinSettings = null;
        opened = DONE;
    }

    /** Returns to the previous state if {@code opening} ended without activating a replica. */
    void endOpening(CompletableFuture<@Nullable Void> opening) {
        if (state == State.OPENING && opened == opening) {
            state = joinSettings != null ? State.AWAITING_INVITATION : State.RUNNING;
        }
    }

    CompletableFuture<@Nullable Void> beginStopping() {
        CompletableFuture<@Nullable Void> future = new CallerFuture<>();
        stopped = future;
        state = State.STOPPING;
        return future;
    }
}
