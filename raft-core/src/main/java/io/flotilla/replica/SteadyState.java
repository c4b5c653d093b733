package io.flotilla.replica;

import io.flotilla.raft.DeferredInputs;
import org.jspecify.annotations.Nullable;

/**
 * Adds the engine's part to a replica's {@link DeferredInputs}: the end of an apply task, for which nothing waits. A
 * subclass, so that a deferred input reads one object. Owned by the step worker.
 */
public final class SteadyState extends DeferredInputs {
    private final Replica replica;
    private final ApplyFeed feed;
    private final LagMonitor lag;
    private final ReplicaServices services;
    private final long electionTimeoutNs;

    /** The last index of the running apply task if its end may be deferred; otherwise 0. */
    private long deferrableIndex;
    /** A task that ends after this time shows a lag, which the replica must measure. */
    private long lagsFromNs;

    /** The protocol time at which the protocol needs the replica's timer; {@code Long.MAX_VALUE} for never. */
    public long protocolDueNs;

    /** When the deferred inputs must be replayed; {@code Long.MAX_VALUE} while there are none. */
    public long sweepDueNs;

    private @Nullable ApplyTask endedTask;
    private long endedNs;
    private long endedClockNs;

    private SteadyState(Replica replica) {
        super(replica.key(), replica.groupUid());
        this.replica = replica;
        this.feed = replica.feed;
        this.lag = replica.lag;
        this.services = replica.services;
        this.electionTimeoutNs = replica.electionTimeoutNs();
    }

    public long electionTimeoutNs() {
        return electionTimeoutNs;
    }

    /** Null unless the replica may defer an input now. */
    public static @Nullable SteadyState of(Replica replica) {
        return replica.isSteady() ? (SteadyState) replica.deferred : null;
    }

    /**
     * Lets a replica defer inputs until its next use, unless a caller, a subscriber or other work waits for them, or
     * its state machine is installing, paused or behind.
     *
     * @param dueNs see {@link #protocolDueNs}
     */
    public static void tryBegin(Replica replica, long dueNs) {
        if (replica.hasNoWork() && !replica.awaitsApply()) {
            SteadyState steady = replica.deferred instanceof SteadyState earlier ? earlier : new SteadyState(replica);
            replica.deferred = steady;
            steady.tryBegin(dueNs);
        }
    }

    private void tryBegin(long dueNs) {
        if (replica.isInstalling()
                || replica.handle().hasSubscriptions()
                || replica.isStateDiskFull()
                || replica.awaitsSpace()
                || lag.check()) {
            return;
        }
        deferrableIndex = replica.clock() == null && feed.mayDeferTaskEnd()
                ? replica.raft().applyTo()
                : 0;
        lagsFromNs = lag.lagsFromNs();
        protocolDueNs = dueNs;
        sweepDueNs = Long.MAX_VALUE;
        limitEntries(feed.entriesPerSlice());
        replica.raft().trySteady(this);
    }

    /**
     * Defers the end of an apply task. Returns false if the replica must handle it now.
     *
     * @param nowNs the protocol time
     */
    public boolean tryDefer(ApplyTask task, long nowNs) {
        if (!isSteady()
                || task.high - 1 != deferrableIndex
                || services.nowNs() - lagsFromNs > 0
                || !task.hasOnlyApplied()) {
            return false;
        }
        task.releasePermits(); // the callers have their results, and their next proposals may need the memory
        endedTask = task;
        endedNs = nowNs;
        endedClockNs = services.nowNs();
        return true;
    }

    public static boolean mayHaveInputs(Replica replica) {
        return replica.deferred instanceof SteadyState steady && (steady.isSteady() || steady.endedTask != null);
    }

    /** Handles a replica's deferred inputs, and schedules the replica for processing if there were any. */
    public static void replay(Replica replica) {
        if (replica.deferred instanceof SteadyState steady) {
            steady.replayAll();
        }
    }

    /** Replays the protocol's inputs, and hands a deferred task back to the replica, with the time of its end. */
    private void replayAll() {
        replica.raft().replay();
        ApplyTask task = endedTask;
        if (task != null) {
            endedTask = null;
            replica.onApplied(task, endedNs);
            lag.onDeferredTaskEnd(endedClockNs);
            services.touch(replica);
        }
    }

    /** A replay can begin inside any use of the protocol, so the replica does the rest when it is next processed. */
    @Override
    protected void onReplayed(boolean hadEntries, long heardNs) {
        if (hadEntries) {
            lag.onDeferredEntries();
            replica.sleep().onLeaderHeard();
            replica.sleep().onAppend(heardNs);
        }
        services.touch(replica);
    }
}
