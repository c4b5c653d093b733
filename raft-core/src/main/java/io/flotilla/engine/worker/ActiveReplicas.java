package io.flotilla.engine.worker;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProblemKind;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.engine.runtime.MemoryShares;
import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.raft.GaugeSink;
import io.flotilla.raft.ProtocolError;
import io.flotilla.replica.ApplyTask;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState;
import io.flotilla.replica.SteadyState;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Looks up and runs the active replicas of one step worker, and isolates their failures from each other. Owned by the
 * step worker.
 */
public final class ActiveReplicas {
    /** An operation on one replica. An exception fails only that replica. */
    @FunctionalInterface
    public interface Action {
        void on(Replica replica, long nowNs);
    }

    /** An {@link Action} with an argument, which unlike a capturing lambda allocates nothing. */
    @FunctionalInterface
    public interface Input<T> {
        void on(Replica replica, T argument, long nowNs);
    }

    /** If more replicas than this are awake, replica maintenance runs only once per compaction interval. */
    private final int manyAwake;

    /** How many replicas stay in the CPU cache between their input and their processing: 32 in production. */
    private final int cachedReplicas;

    private final Timers timers;
    private final Admission admission;
    private final LinkTurns turns;
    private final ReplicaTimers replicaTimers;
    private final Leaders leaders;
    private final LogMemory memory;
    private final SteadyReplicas steady;
    private final Long2ObjectHashMap<Replica> byGroup = new Long2ObjectHashMap<>();
    /** The replicas that are awake. */
    private final ArrayList<Replica> replicas = new ArrayList<>();

    private ReplicaHooks hooks = ReplicaHooks.NONE;
    /** The replicas that have had an input in this iteration. */
    private final ArrayList<Replica> touched = new ArrayList<>();

    private @Nullable Replica lastFound;
    private int sampleStart;

    public ActiveReplicas(
            Timers timers,
            Admission admission,
            LinkTurns turns,
            EngineConfig config,
            InternalLimits limits,
            Counters counters) {
        this.memory = new LogMemory(MemoryShares.logEntries(config, limits), timers.nowNs());
        this.manyAwake = limits.manyAwake();
        this.cachedReplicas = Math.max(1, manyAwake / 32);
        this.timers = timers;
        this.admission = admission;
        this.turns = turns;
        this.replicaTimers = new ReplicaTimers(timers, this, admission);
        this.leaders = new Leaders(this, timers, limits.pacedRounds());
        this.steady = new SteadyReplicas(this, timers, limits.deferral(), config.stepWorkers(), counters);
    }

    public Admission admission() {
        return admission;
    }

    public LinkTurns turns() {
        return turns;
    }

    public LogMemory memory() {
        return memory;
    }

    public SteadyReplicas steady() {
        return steady;
    }

    /** Gives a replica a message that {@link RefusedAppends#admit} has returned. */
    public void receive(Replica replica, Message message) {
        runGuarded(replica, message, Replica::onMessage);
        if (message instanceof Message.Replicate && replica.sleep().isAwake()) {
            memory.onReceived(replica, replicas.size());
        }
    }

    ReplicaTimers timers() {
        return replicaTimers;
    }

    public Leaders leaders() {
        return leaders;
    }

    /** Sets the hooks. They cannot be a constructor argument, because they depend on this object. */
    public void setHooks(ReplicaHooks newHooks) {
        hooks = newHooks;
    }

    public ReplicaHooks hooks() {
        return hooks;
    }

    // ---- the set of replicas ----------------------------------------------------------------------------------------

    public void add(Replica replica) {
        byGroup.put(replica.key().groupId(), replica);
        addToAwake(replica);
    }

    private void addToAwake(Replica replica) {
        replica.sleep().wake(replicas.size(), timers.protocolNowNs());
        replicas.add(replica);
    }

    private void removeFromAwake(Replica replica) {
        memory.onInactive(replica);
        Replica last = replicas.remove(replicas.size() - 1);
        if (last != replica) {
            last.sleep().moveTo(replica.sleep().position());
            replicas.set(last.sleep().position(), last);
        }
    }

    /** Stops the timers and heartbeats of an awake replica until its next input. */
    public void suspend(Replica replica, SleepState.Phase phase) {
        process();
        replay(replica);
        assert !anyTouched() : replica.key() + " was chosen to sleep without its deferred inputs";
        replica.publishStatus(timers.protocolNowNs());
        removeFromAwake(replica);
        replica.releaseBuffers();
        replica.sleep().suspend(phase, timers.protocolNowNs());
        replicaTimers.onInactive(replica);
    }

    /** Restarts the timers of a suspended replica. */
    public void resume(Replica replica) {
        long suspendedNs = timers.protocolNowNs() - replica.sleep().sinceNs();
        addToAwake(replica);
        input(replica, new LocalInput.Resume(suspendedNs));
    }

    /** A copy of the list of all replicas, awake or not. */
    public List<Replica> all() {
        return new ArrayList<>(byGroup.values());
    }

    /** The number of replicas that are asleep or waiting for their election. */
    public int suspendedCount() {
        return byGroup.size() - replicas.size();
    }

    /** Removes a replica, which is never processed again. Returns null if there is none. */
    public @Nullable Replica remove(long groupId) {
        find(groupId); // replays its deferred inputs
        process(); // the replica must issue its pending writes, and leave the list of touched replicas
        Replica replica = byGroup.remove(groupId);
        if (replica != null) {
            lastFound = null;
            if (replica.sleep().isAwake()) {
                removeFromAwake(replica);
            }
            replica.sleep().retire();
            hooks.onGone(replica);
            replica.retire();
            replicaTimers.onInactive(replica);
        }
        return replica;
    }

    /** The number of awake replicas. */
    public int awakeCount() {
        return replicas.size();
    }

    /** The number of status periods between two maintenance calls for a replica. */
    int maintenancePeriods() {
        return areManyAwake() ? Timers.COMPACTION_PERIODS : 1;
    }

    /** Whether a maintenance call that happens now includes compaction. */
    public boolean isCompactionDue() {
        return areManyAwake() || timers.isCompactionPeriod();
    }

    /** Whether so many replicas are awake that periodic work per replica must be reduced. */
    public boolean areManyAwake() {
        return replicas.size() > manyAwake;
    }

    /** The awake replica at that position. */
    public Replica get(int place) {
        return replicas.get(place);
    }

    /** Returns the replica of a group, which has handled its deferred inputs. */
    public @Nullable Replica find(long groupId) {
        Replica replica = peek(groupId);
        if (replica != null) {
            replay(replica);
        }
        return replica;
    }

    /**
     * Returns the replica of a group, for an input that it may defer. The last result is cached, because requests come
     * in runs for one group.
     */
    public @Nullable Replica peek(long groupId) {
        Replica last = lastFound;
        if (last == null || last.groupId() != groupId) {
            last = byGroup.get(groupId);
            lastFound = last;
        }
        return last;
    }

    /** Returns the group's replica if its group uid matches; otherwise null. */
    public @Nullable Replica find(long groupId, long groupUid) {
        Replica replica = find(groupId);
        return replica != null && replica.groupUid() == groupUid ? replica : null;
    }

    public boolean contains(Replica replica) {
        return byGroup.get(replica.key().groupId()) == replica;
    }

    // ---- processing -------------------------------------------------------------------------------------------------

    /** Gives a local input to a replica, which is processed at the end of the iteration. */
    public void input(Replica replica, LocalInput input) {
        if (replica.failure() == null) {
            runGuarded(replica, input, Replica::onInput);
            touch(replica);
        }
    }

    /** Schedules the replica for processing at the end of the iteration. */
    public void touch(Replica replica) {
        if (!replica.sleep().isAwake()) {
            hooks.wake(replica);
        }
        if (replica.touch()) {
            touched.add(replica);
        }
    }

    /** As {@link #touch}, for a replica that may have been removed. */
    public void touchIfPresent(Replica replica) {
        if (contains(replica)) {
            touch(replica);
        }
    }

    public boolean anyTouched() {
        return !touched.isEmpty();
    }

    /**
     * Calls {@link #process} early if many replicas are awake, while the touched replicas are still in the CPU cache.
     */
    public void processIfBatchIsFull() {
        if (touched.size() >= cachedReplicas && replicas.size() > manyAwake) {
            process();
        }
    }

    /** Processes all touched replicas. */
    public void process() {
        for (int i = 0; i < touched.size(); i++) {
            Replica replica = touched.get(i);
            runGuarded(replica, replica, (r, same, now) -> r.process(now));
            admission.onProcessed(replica);
            countMemory(replica);
            reschedule(replica);
            steady.onSettled(replica);
        }
        touched.clear();
        memory.publish(timers.nowNs());
    }

    /** Delivers a finished apply task. Most leave no other work, and then the replica is not processed. */
    public void onApplied(ApplyTask task) {
        if (steady.tryDefer(task)) {
            return;
        }
        Replica replica = task.replica();
        runGuarded(replica, task, Replica::onApplied);
        if (replica.trySkipProcessing(timers.protocolNowNs())) {
            admission.onProcessed(replica);
            countMemory(replica);
            steady.onSettled(replica);
        } else {
            touch(replica);
        }
    }

    void countMemory(Replica replica) {
        if (replica.sleep().isAwake()) {
            memory.update(replica, replicas.size());
        }
    }

    /**
     * Adapts the timer and the heartbeats of a replica to its state. For a suspended replica, that happens when it
     * wakes.
     */
    public void reschedule(Replica replica) {
        if (replica.sleep().isAwake()) {
            replicaTimers.onChanged(replica);
            leaders.onChanged(replica);
        }
    }

    /** Delivers the result of a log read, unless its replica was removed in the meantime. */
    public void onRange(WorkerEvent.Range range) {
        memory.onDelivered(range);
        Replica replica = range.replica();
        if (!contains(replica)) {
            return;
        }
        if (range.failure() != null) {
            replica.fail("its log cannot be read: " + range.failure(), null);
            return;
        }
        runGuarded(replica, (r, now) -> r.onRange(range.member(), range.low(), range.blocks(), now));
        touch(replica);
    }

    /** Lets a steady replica handle its deferred inputs. */
    void replay(Replica replica) {
        if (SteadyState.mayHaveInputs(replica)) {
            runGuarded(replica, replica, (r, same, now) -> {});
        }
    }

    /** Runs an operation on a replica. A broken invariant or a bug fails only that replica. */
    public void runGuarded(Replica replica, Action action) {
        runGuarded(replica, action, (r, what, now) -> what.on(r, now));
    }

    /** As {@link #runGuarded(Replica, Action)}, with an argument. */
    public <T> void runGuarded(Replica replica, T argument, Input<T> input) {
        if (!replica.sleep().isAwake()) {
            hooks.wake(replica);
        }
        try {
            SteadyState.replay(replica);
            input.on(replica, argument, timers.protocolNowNs());
        } catch (ProtocolError
                | CorruptBlockException
                | IllegalStateException
                | IllegalArgumentException
                | NullPointerException
                | IndexOutOfBoundsException
                | ArithmeticException
                | ClassCastException e) {
            replica.fail(e.getClass().getSimpleName() + ": " + e.getMessage(), e);
        }
    }

    /** Disables all replicas because of a host-wide failure. */
    public void disableAll(String reason) {
        for (Replica replica : all()) {
            replica.disable(ProblemKind.REPLICA_FAILED, reason, null);
        }
    }

    /** The error for the pending requests of a replica or host that stops. */
    public static FlotillaException stoppedError(String what) {
        return new FlotillaException.Stopped(Outcome.UNKNOWN, what + " is stopping");
    }

    // ---- callers ----------------------------------------------------------------------------------------------------

    /** Makes the replica's timer fire by {@code deadlineNs}, the deadline of a request that waits at the replica. */
    public void onPending(Replica replica, long deadlineNs) {
        if (deadlineNs < replica.callersDueNs) {
            replica.callersDueNs = deadlineNs;
            replicaTimers.arm(replica);
        }
    }

    /** Fails the pending requests of all replicas. */
    public void failPending(FlotillaException cause) {
        for (Replica replica : all()) {
            replica.failPending(cause);
        }
    }

    /**
     * Adds the pending work of the awake replicas. If many are awake, it is estimated from a sample of bounded size.
     */
    public void reportGauges(Gauges gauges) {
        int stride = Math.max(1, (replicas.size() + manyAwake - 1) / manyAwake);
        gauges.add("log_memory_bytes", memory.heldBytes() + memory.readBytes());
        GaugeSink load = (name, amount) -> gauges.add(name, stride * amount);
        for (int i = Math.floorMod(sampleStart++, stride); i < replicas.size(); i += stride) {
            Replica replica = replicas.get(i);
            if (replica.failure() == null) {
                load.add("groups_with_callers", replica.callers().isEmpty() ? 0 : 1);
                load.add("reads_waiting", replica.callers().waitingReads());
                load.add("proposal_bytes", replica.handle().uncommittedBytes());
                replica.raft().reportGauges(load);
            }
        }
    }

    /**
     * The number of leaked timers. A timer is leaked if it belongs neither to an awake replica nor to a request at a
     * suspended replica.
     */
    public int leakedTimerCount() {
        return Math.max(0, replicaTimers.count() - replicas.size());
    }
}
