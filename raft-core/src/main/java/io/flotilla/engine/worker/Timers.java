package io.flotilla.engine.worker;

import io.flotilla.config.EngineConfig;
import io.flotilla.model.LocalInput;
import io.flotilla.model.LogWrite;
import io.flotilla.replica.Replica;
import io.flotilla.replica.TimerWheel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A timer wheel for replica deadlines, and a few periodic tasks that the replicas share. Owned by the step worker.
 *
 * <p>A replica has at most one timer. Every heartbeat postpones its deadline, so the timer is not moved each time, but
 * rechecks the deadline when it fires.
 *
 * <p>Protocol time stops while the worker is stalled. If an iteration runs more than {@link #STALL_NS} late, all
 * election deadlines are postponed by the delay, so that a process pause does not start an election.
 */
public final class Timers {
    private static final long WHEEL_TICK_NS = TimerWheel.TICK_NS;

    /** Deadlines that are so many beats away are looked at in the turn of a beat. */
    private static final int FAR_BEATS = 2;

    /** The commit index that rode on nothing is told after this long. */
    private static final long COMMIT_PERIOD_NS = 10_000_000L;
    /** How exactly callers' deadlines are kept. */
    private static final long DEADLINE_PERIOD_NS = 20_000_000L;

    /** A store that owes an answer for so long costs the host its leaderships. Longer than a disk that is merely slow. */
    private static final long STORE_PATIENCE_NS = 5_000_000_000L;

    private static final long STATUS_PERIOD_NS = 1_000_000_000L;
    /** Between looks at what on-disk machines have made durable, and logs can forget. */
    private static final long COMPACTION_PERIOD_NS = 5_000_000_000L;
    /** So much saved since the last look means that logs have grown: look at once. Bounds what a busy store holds, and lets it use its pages again while they are warm. */
    private static final long COMPACTION_BYTES = 64L << 20;
    /** Looks triggered by bytes are this far apart at least. */
    private static final long COMPACTION_PAUSE_NS = 50_000_000L;

    private static final long STALL_NS = 100_000_000L;

    /** The periodic work of a step worker. */
    public interface Tasks {
        /** Fails requests whose deadline has passed. */
        void checkDeadlines();

        /** Looks for stuck user code and publishes gauges, about once a second. */
        void lookAround();

        /** How long the log store has been stalled, in nanoseconds. */
        long storeSilentNs();

        /** Whether the messages of a host are dropped until the log store has recorded its restart. */
        boolean awaitsStore(String hostId);

        /** Compacts logs. */
        void compact();

        /** Called once per heartbeat interval. */
        default void beat(boolean storeStalled) {}
    }

    private final long heartbeatPeriodNs;
    private final TimerWheel wheel;
    private final List<Replica> fired = new ArrayList<>();

    /** Timers that are not at a beat: the wheel is looked at in every tick while there are any. */
    private int nearTimers;

    private final long firstBeatNs;
    private long nowNs;
    private long protocolNowNs;
    private long lostNs;
    private long lastTurnEndNs;
    private long plannedNs;
    private long heartbeatAtNs;
    private long commitAtNs;
    private long deadlinesAtNs;
    private long statusAtNs;
    private long wheelAtNs;
    private long compactionAtNs;
    private long savedBytes;

    public Timers(EngineConfig config, long nowNs) {
        heartbeatPeriodNs = TimeUnit.MILLISECONDS.toNanos(config.heartbeatIntervalMs());
        wheel = new TimerWheel(nowNs);
        this.nowNs = nowNs;
        protocolNowNs = nowNs;
        lastTurnEndNs = nowNs;
        plannedNs = nowNs;
        firstBeatNs = nowNs;
        heartbeatAtNs = nowNs;
        commitAtNs = nowNs;
        deadlinesAtNs = nowNs;
        statusAtNs = nowNs;
        wheelAtNs = nowNs;
        compactionAtNs = nowNs + COMPACTION_PERIOD_NS;
    }

    /** When the turn began; what callers' deadlines are compared with. */
    public long nowNs() {
        return nowNs;
    }

    /** Time as the protocol sees it. */
    public long protocolNowNs() {
        return protocolNowNs;
    }

    public long heartbeatPeriodNs() {
        return heartbeatPeriodNs;
    }

    /** A write is on its way to the store. */
    public void onSaved(LogWrite write) {
        for (int i = 0; i < write.blocks().size(); i++) {
            savedBytes += write.blocks().get(i).length();
        }
    }

    public void beginTurn(long turnNs) {
        nowNs = turnNs;
        long lateNs = nowNs - Math.max(plannedNs, lastTurnEndNs);
        if (lateNs > STALL_NS && plannedNs != Long.MAX_VALUE) {
            lostNs += lateNs;
        }
        protocolNowNs = nowNs - lostNs;
    }

    /** The turn that began at {@code nowNs} is over; unless {@link #nextDeadlineNs} is asked, the next follows at once. */
    public void endTurn(long nowNs) {
        lastTurnEndNs = nowNs;
        plannedNs = nowNs;
    }

    /** Fires what is due; how much that was. */
    public int run(Tasks worker, ActiveReplicas groups) {
        long now = protocolNowNs;
        int work = 0;
        if (now - heartbeatAtNs >= 0) {
            heartbeatAtNs = beatBefore(now) + heartbeatPeriodNs;
            worker.beat(worker.storeSilentNs() > STORE_PATIENCE_NS);
            groups.leaders().beat(now, heartbeatPeriodNs);
        }
        if (now - commitAtNs >= 0) {
            commitAtNs = now + COMMIT_PERIOD_NS;
            work += groups.leaders().tellCommit();
        }
        if (now - deadlinesAtNs >= 0) {
            deadlinesAtNs = now + DEADLINE_PERIOD_NS;
            worker.checkDeadlines();
        }
        if (now - statusAtNs >= 0) {
            statusAtNs = now + STATUS_PERIOD_NS;
            groups.publishStatus(now);
            worker.lookAround();
            long silentNs = worker.storeSilentNs();
            if (silentNs > STORE_PATIENCE_NS) {
                groups.leaders().leaveForStore(silentNs, now, worker::awaitsStore);
            }
        }
        if (now - compactionAtNs >= 0
                || (savedBytes >= COMPACTION_BYTES
                        && now - compactionAtNs + COMPACTION_PERIOD_NS >= COMPACTION_PAUSE_NS)) {
            compactionAtNs = now + COMPACTION_PERIOD_NS;
            savedBytes = 0;
            worker.compact();
        }
        if (now - wheelAtNs >= 0) {
            wheel.expire(now, owner -> fire((Replica) owner));
            work += fired.size();
            tick(groups);
            wheelAtNs = nearTimers > 0 ? now + WHEEL_TICK_NS : heartbeatAtNs;
        }
        return work;
    }

    /** Timers of replicas; each has one at most. */
    int count() {
        return wheel.count();
    }

    private void fire(Replica replica) {
        disarm(replica);
        fired.add(replica);
    }

    /** Runs outside the wheel's poll, because parking a replica arms and cancels timers. */
    private void tick(ActiveReplicas groups) {
        for (int i = 0; i < fired.size(); i++) {
            Replica replica = fired.get(i);
            if (!replica.raft().suspension().isElectionDue(protocolNowNs)
                    || groups.policy().admitElection(replica)) {
                groups.input(replica, new LocalInput.Tick());
            }
        }
        fired.clear();
    }

    /**
     * Sees to it that the replica is ticked no later than its protocol wants, but for one tick of the wheel. A deadline far away is looked
     * at before it, in the turn of a beat: with leaders that speak it has moved on until then, and the worker of idle groups sleeps between beats.
     */
    void arm(Replica replica) {
        long deadline = replica.failure() == null ? replica.raft().nextDeadlineNs() : Long.MAX_VALUE;
        boolean armed = replica.timerDeadlineNs() != Long.MAX_VALUE;
        if (deadline == Long.MAX_VALUE || (armed && deadline - replica.timerDeadlineNs() >= 0)) {
            return;
        }
        disarm(replica);
        boolean far = deadline - protocolNowNs > FAR_BEATS * heartbeatPeriodNs;
        long at = far ? beatBefore(deadline) - WHEEL_TICK_NS : deadline;
        wheel.add(replica, at);
        if (!isAtBeat(at)) {
            nearTimers++;
            wheelAtNs = Math.min(wheelAtNs, protocolNowNs + WHEEL_TICK_NS);
        }
    }

    void disarm(Replica replica) {
        if (replica.timerDeadlineNs() != Long.MAX_VALUE) {
            nearTimers -= isAtBeat(replica.timerDeadlineNs()) ? 0 : 1;
            wheel.remove(replica);
        }
    }

    private long beatBefore(long timeNs) {
        return timeNs - Math.floorMod(timeNs - firstBeatNs, heartbeatPeriodNs);
    }

    /** True for a timer whose tick of the wheel has just ended at a beat. */
    private boolean isAtBeat(long timeNs) {
        return Math.floorMod(timeNs + WHEEL_TICK_NS - firstBeatNs, heartbeatPeriodNs) == 0;
    }

    /** When the worker must run again by itself. Asked once, at the end of a turn that found nothing to do. */
    public long nextDeadlineNs(ActiveReplicas groups, boolean callersWait, boolean loaded, long beatFromNs) {
        long next = beatFromNs == Long.MAX_VALUE
                ? beatFromNs
                : Math.max(heartbeatAtNs, beatBefore(beatFromNs + heartbeatPeriodNs - 1));
        if (!groups.leaders().isEmpty()) {
            next = Math.min(next, heartbeatAtNs);
            if (groups.leaders().anyCommitLagging()) {
                next = Math.min(next, commitAtNs);
            }
        }
        if (callersWait || groups.anyPending()) {
            next = Math.min(next, deadlinesAtNs);
        }
        if (groups.count() + groups.suspended() > 0 || loaded) {
            next = Math.min(next, statusAtNs);
        }
        if (wheel.count() > 0) {
            next = Math.min(next, wheelAtNs);
        }
        plannedNs = next == Long.MAX_VALUE ? next : next + lostNs;
        return plannedNs;
    }
}
