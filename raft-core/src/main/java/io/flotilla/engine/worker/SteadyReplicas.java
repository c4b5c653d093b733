package io.flotilla.engine.worker;

import static io.flotilla.replica.TimerWheel.TICK_NS;

import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.model.LogWrite;
import io.flotilla.model.internal.Message;
import io.flotilla.replica.ApplyTask;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SteadyState;

/**
 * Lets the steady replicas of a step worker defer their inputs, while so many replicas are awake that they do not stay
 * in the CPU cache. {@link io.flotilla.raft.DeferredInputs} has the rules and the safety argument. Owned by the step
 * worker.
 *
 * <p>A deferred input is replayed with the replica's next use. If there is none, the replica's timer sweeps it.
 */
public final class SteadyReplicas {
    /** Receives what a steady follower stores and sends. */
    public interface Output {
        void save(LogWrite write);

        void send(String hostId, Message message);
    }

    private static final long MIN_SWEEP_NS = 200_000_000L;

    /** A busy worker needs longer to return to each replica, and a sweep pays only for several inputs. */
    private static final long SWEEP_NS_PER_REPLICA = 200_000L;

    private final ActiveReplicas groups;
    private final Timers timers;
    private final InternalLimits.Deferral limits;
    private final int stepWorkers;
    private final Counters counters;

    SteadyReplicas(
            ActiveReplicas groups, Timers timers, InternalLimits.Deferral limits, int stepWorkers, Counters counters) {
        this.counters = counters;
        this.groups = groups;
        this.timers = timers;
        this.limits = limits;
        this.stepWorkers = stepWorkers;
    }

    /** Groups are spread evenly over the workers, which share the CPU's largest cache. */
    private boolean isEnabled() {
        return (long) groups.awakeCount() * stepWorkers > limits.aboveAwake();
    }

    /** Call between timers. Their replays have brought the replicas into the CPU cache. */
    public void processIfBatchIsFull() {
        if (isEnabled()) {
            groups.processIfBatchIsFull();
        }
    }

    /** Lets a replica without pending work defer its next inputs. Call it last, because any use ends that state. */
    void onSettled(Replica replica) {
        if (isEnabled() && replica.sleep().isAwake()) {
            SteadyState.tryBegin(replica, groups.timers().protocolDueNs(replica));
        }
    }

    /** Returns false if the message needs a step. Its sender must have been checked. */
    public boolean tryDefer(Replica replica, Message message, Output output) {
        SteadyState steady = SteadyState.of(replica);
        if (steady == null) {
            return false;
        }
        if (message instanceof Message.ReplicateAck ack) {
            if (!steady.tryDefer(ack, replica.commitDueNs != Long.MAX_VALUE, timers.protocolNowNs())) {
                return false;
            }
            onDeferred(replica, steady);
            return true;
        }
        LogWrite write =
                message instanceof Message.Replicate append && groups.memory().isBelowHalf()
                        ? steady.tryDefer(append, timers.protocolNowNs())
                        : null;
        if (write == null) {
            return false;
        }
        output.save(write);
        counters.onDeferredAppend();
        groups.memory().onDeferred(replica, LogMemory.bytesOf(write.blocks()));
        onDeferred(replica, steady);
        return true;
    }

    /** Returns false if the notice needs a step. Otherwise, it sends a follower's acknowledgement at once. */
    public boolean tryDeferDurable(Replica replica, long writeId, Output output) {
        SteadyState steady = SteadyState.of(replica);
        if (steady == null || !steady.tryDeferDurable(writeId)) {
            return false;
        }
        Message ack = steady.takeAcknowledgement();
        if (ack != null) {
            output.send(replica.hostOf(ack.to()), ack);
        }
        onDeferred(replica, steady);
        return true;
    }

    /** Returns false if the replica must handle the end of the task now. */
    boolean tryDefer(ApplyTask task) {
        Replica replica = task.replica();
        SteadyState steady = SteadyState.of(replica);
        if (steady == null || !steady.tryDefer(task, timers.protocolNowNs())) {
            return false;
        }
        groups.admission().onApplied(replica);
        onDeferred(replica, steady);
        return true;
    }

    /** Schedules the sweep. It leaves half of the election timeout to the delay of the commit index. */
    private void onDeferred(Replica replica, SteadyState steady) {
        counters.onDeferredInput();
        if (steady.sweepDueNs == Long.MAX_VALUE && limits.sweeps()) {
            long delayNs = Math.max(MIN_SWEEP_NS, SWEEP_NS_PER_REPLICA * groups.awakeCount());
            steady.sweepDueNs = timers.nowNs() + Math.min(delayNs, steady.electionTimeoutNs() / 2) - TICK_NS;
            groups.timers().fireBy(replica, steady.sweepDueNs);
        }
    }
}
