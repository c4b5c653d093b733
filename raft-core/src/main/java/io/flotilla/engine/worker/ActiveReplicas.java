package io.flotilla.engine.worker;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.model.LocalInput;
import io.flotilla.raft.ProtocolError;
import io.flotilla.replica.Replica;
import io.flotilla.replica.SleepState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Looks up and runs the active replicas of one step worker, and isolates their failures from each other. Owned by the
 * step worker.
 */
public final class ActiveReplicas {
    /** Something done to one replica; what it throws stays with that replica. */
    @FunctionalInterface
    public interface Action {
        void on(Replica replica, long nowNs);
    }

    private final Timers timers;
    private final Leaders leaders;
    private final Long2ObjectHashMap<Replica> byGroup = new Long2ObjectHashMap<>();
    /** The replicas that are awake. Periodic work visits only these. */
    private final ArrayList<Replica> replicas = new ArrayList<>();

    private SleepPolicy policy = SleepPolicy.NEVER;
    /** Where callers wait; one that has none any more leaves at the next look at the deadlines. */
    private final ArrayList<Replica> pending = new ArrayList<>();

    /** Those that were given something in this turn. */
    private final ArrayList<Replica> touched = new ArrayList<>();

    private @Nullable Replica lastFound;

    public ActiveReplicas(Timers timers) {
        this.timers = timers;
        this.leaders = new Leaders(this);
    }

    /** The replicas that lead. */
    public Leaders leaders() {
        return leaders;
    }

    /** Sets the policy, which is built after this object because it needs it. */
    public void setPolicy(SleepPolicy newPolicy) {
        policy = newPolicy;
    }

    public SleepPolicy policy() {
        return policy;
    }

    // ---- which there are --------------------------------------------------------------------------------------------

    public void add(Replica replica) {
        byGroup.put(replica.key().groupId(), replica);
        list(replica);
    }

    private void list(Replica replica) {
        SleepState state = replica.sleep();
        state.phase = SleepState.Phase.AWAKE;
        state.used = false;
        state.awaitsLeader = false;
        state.sinceNs = timers.protocolNowNs();
        state.position = replicas.size();
        replicas.add(replica);
    }

    private void unlist(Replica replica) {
        Replica last = replicas.remove(replicas.size() - 1);
        if (last != replica) {
            last.sleep().position = replica.sleep().position;
            replicas.set(last.sleep().position, last);
        }
        leaders.forget(replica);
        timers.disarm(replica);
    }

    /** Stops the timers and heartbeats of an awake replica until its next input. */
    public void suspend(Replica replica, SleepState.Phase phase) {
        act();
        replica.publishStatus(timers.protocolNowNs());
        unlist(replica);
        replica.shrink();
        replica.sleep().phase = phase;
        replica.sleep().sinceNs = timers.protocolNowNs();
    }

    /** Restarts the timers of a suspended replica. */
    public void resume(Replica replica) {
        long suspendedNs = timers.protocolNowNs() - replica.sleep().sinceNs;
        list(replica);
        leaders.onLeadership(replica);
        input(replica, new LocalInput.Resume(suspendedNs));
    }

    /** A copy of the list of all replicas, awake or not. */
    public List<Replica> all() {
        return new ArrayList<>(byGroup.values());
    }

    /** The number of replicas that are asleep or wait for their election. */
    public int suspended() {
        return byGroup.size() - replicas.size();
    }

    /** Takes a replica out, so that it never acts again. Returns null if there is none. */
    public @Nullable Replica remove(long groupId) {
        act(); // its pending writes must be issued, and it must not stay on the list of those that act later
        Replica replica = byGroup.remove(groupId);
        if (replica != null) {
            lastFound = null;
            if (replica.sleep().isAwake()) {
                unlist(replica);
            }
            replica.sleep().phase = SleepState.Phase.AWAKE; // so that nothing resumes it
            policy.onGone(replica);
            replica.retire();
        }
        return replica;
    }

    /** The number of awake replicas. */
    public int count() {
        return replicas.size();
    }

    /** The awake replica at {@code place}. */
    public Replica get(int place) {
        return replicas.get(place);
    }

    /** The replica of a group. Requests come in runs for one group: the last answer is often the next. */
    public @Nullable Replica find(long groupId) {
        Replica last = lastFound;
        if (last == null || last.key().groupId() != groupId) {
            last = byGroup.get(groupId);
            lastFound = last;
        }
        return last;
    }

    /** The replica of that incarnation of the group. */
    public @Nullable Replica find(long groupId, long groupUid) {
        Replica replica = find(groupId);
        return replica != null && replica.groupUid() == groupUid ? replica : null;
    }

    public boolean isHere(Replica replica) {
        return byGroup.get(replica.key().groupId()) == replica;
    }

    // ---- what they do -----------------------------------------------------------------------------------------------

    /** Gives an input of the engine to a replica, which acts on it at the end of the turn. */
    public void input(Replica replica, LocalInput input) {
        if (replica.failure() == null) {
            guarded(replica, (r, now) -> r.onInput(input, now));
            touch(replica);
        }
    }

    /** The replica acts at the end of the turn. */
    public void touch(Replica replica) {
        if (!replica.sleep().isAwake()) {
            policy.wake(replica);
        }
        if (replica.touch()) {
            touched.add(replica);
        }
    }

    /** As {@link #touch}, for one that may be gone. */
    public void touchIfHere(Replica replica) {
        if (isHere(replica)) {
            touch(replica);
        }
    }

    public boolean anyTouched() {
        return !touched.isEmpty();
    }

    /** Those that were given something act on it. */
    public void act() {
        for (int i = 0; i < touched.size(); i++) {
            Replica replica = touched.get(i);
            guarded(replica, Replica::act);
            timers.arm(replica);
            leaders.onActed(replica);
        }
        touched.clear();
    }

    /** The log reader answered, perhaps for a replica that is gone meanwhile. */
    public void onRange(WorkerEvent.Range range) {
        Replica replica = range.replica();
        if (!isHere(replica)) {
            return;
        }
        if (range.failure() != null) {
            replica.fail("its log cannot be read: " + range.failure(), null);
            return;
        }
        guarded(replica, (r, now) -> r.onRange(range.member(), range.low(), range.blocks(), now));
        touch(replica);
    }

    /** Does something to one replica; a broken invariant or a bug fails that replica alone. */
    public void guarded(Replica replica, Action action) {
        if (!replica.sleep().isAwake()) {
            policy.wake(replica);
        }
        try {
            action.on(replica, timers.protocolNowNs());
        } catch (ProtocolError
                | IllegalStateException
                | IllegalArgumentException
                | NullPointerException
                | IndexOutOfBoundsException
                | ArithmeticException
                | ClassCastException e) {
            replica.fail(e.getClass().getSimpleName() + ": " + e.getMessage(), e);
        }
    }

    /** None takes part any more, for a reason that is not theirs. */
    public void takeOutAll(String reason) {
        for (Replica replica : all()) {
            replica.takeOut(reason, null);
        }
    }

    /** What those are told who wait for something that stops. */
    public static FlotillaException stopped(String what) {
        return new FlotillaException.Stopped(Outcome.UNKNOWN, what + " is stopping");
    }

    // ---- callers ----------------------------------------------------------------------------------------------------

    /** A caller waits at the replica. */
    public void onPending(Replica replica) {
        if (replica.listAsPending(true)) {
            pending.add(replica);
        }
    }

    /** True if some caller waits at a replica. */
    boolean anyPending() {
        return !pending.isEmpty();
    }

    /** Looks at what callers wait for. */
    public void checkDeadlines(long nowNs) {
        for (int i = 0; i < pending.size(); i++) {
            Replica replica = pending.get(i);
            if (replica.isOnSchedule(nowNs, timers.protocolNowNs())) {
                continue;
            }
            if (!replica.sleep().isAwake()) {
                replica.checkDeadlines(nowNs, timers.protocolNowNs()); // only callers of ready() wait here
                continue;
            }
            // Also of one that was stopped: its last work may hang, and callers wait for that.
            guarded(replica, (r, protocolNowNs) -> r.checkDeadlines(nowNs, protocolNowNs));
            if (isHere(replica)) {
                touch(replica);
            }
        }
        pending.removeIf(replica -> !replica.hasPending() && replica.listAsPending(false));
    }

    /** Tells every caller that waits at a replica. */
    public void failPending(FlotillaException cause) {
        for (Replica replica : all()) {
            replica.failPending(cause);
        }
    }

    // ---- how they stand ---------------------------------------------------------------------------------------------

    void publishStatus(long nowNs) {
        for (int i = 0; i < replicas.size(); i++) {
            replicas.get(i).publishStatus(nowNs);
        }
    }

    /** Replicas that take part and know no leader. */
    public void forEachWithoutLeader(Consumer<Replica> action) {
        for (int i = 0; i < replicas.size(); i++) {
            Replica replica = replicas.get(i);
            if (replica.failure() == null && replica.raft().leaderId() == 0) {
                action.accept(replica);
            }
        }
    }

    /** Tells what waits in the groups. */
    public void tell(Gauges load) {
        for (int i = 0; i < replicas.size(); i++) {
            Replica replica = replicas.get(i);
            if (replica.failure() == null) {
                load.add("groups_with_callers", replica.hasPending() ? 1 : 0);
                load.add("reads_waiting", replica.waitingReads());
                load.add("proposal_bytes", replica.handle().uncommittedBytes());
                replica.raft().tell(load);
            }
        }
        load.add("timers_left_over", Math.max(0, timers.count() - replicas.size()));
    }
}
