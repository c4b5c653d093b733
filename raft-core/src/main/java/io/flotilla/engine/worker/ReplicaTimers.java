package io.flotilla.engine.worker;

import static io.flotilla.engine.worker.Timers.STATUS_PERIOD_NS;
import static io.flotilla.replica.TimerWheel.TICK_NS;

import io.flotilla.model.internal.LocalInput;
import io.flotilla.replica.Replica;
import io.flotilla.replica.Scheduled.WorkList;
import io.flotilla.replica.SteadyState;
import io.flotilla.replica.TimerWheel;
import java.util.ArrayDeque;
import org.agrona.collections.Hashing;

/**
 * One timer per replica, set to the earliest of its deadlines, so that the cost depends only on the number of timers
 * that fire. Owned by the step worker.
 *
 * <p>Most deadlines are postponed or cancelled before they pass. The timer is not moved in those cases; it rechecks the
 * deadlines when it fires.
 */
final class ReplicaTimers {
    private static final LocalInput TICK = new LocalInput.Tick();
    private static final LocalInput COMMIT_DUE = new LocalInput.CommitDue();

    /**
     * A deadline more than this many heartbeat intervals away is rounded down to a heartbeat, so that timers fire
     * together.
     */
    private static final int FAR_BEATS = 2;

    /** A message is suspected lost if it has no response after this many heartbeat intervals. */
    private static final int ANSWER_BEATS = 2;

    /**
     * How long a leader delays announcing a new commit index, hoping to piggyback it on an append. This is the value
     * for an idle worker.
     */
    private static final long COMMIT_DELAY_NS = 2_000_000L;

    /** The commit delay grows by this much for each group in progress, because the next append takes longer too. */
    private static final long COMMIT_DELAY_PER_GROUP_NS = 250_000L;

    /** A worker counts as quiet if it has had no commit index to announce for this long. */
    private static final long QUIET_NS = 4_000_000L;

    /** A worker that was quiet sends this many announcements at once: one for each follower of a group of five. */
    private static final int IMMEDIATE_ANNOUNCEMENTS = 4;

    /**
     * Limits the timers that fire in one iteration. A long iteration stops protocol time, so timers with a protocol
     * deadline would fire again in the next iteration, and make that iteration long too.
     */
    private static final int TIMERS_PER_ITERATION = 2048;

    private final Timers timers;
    private final ActiveReplicas groups;
    private final Admission admission;
    private final TimerWheel wheel;
    private final ArrayDeque<Replica> fired = new ArrayDeque<>();
    private int suspendedTimers;
    private long quietFromNs = Long.MIN_VALUE;
    private long announcementsSinceQuiet;

    ReplicaTimers(Timers timers, ActiveReplicas groups, Admission admission) {
        this.timers = timers;
        this.groups = groups;
        this.admission = admission;
        this.wheel = new TimerWheel(timers.nowNs());
    }

    /** The number of timers, not counting those of suspended replicas. */
    int count() {
        return wheel.count() - suspendedTimers;
    }

    long nextDueNs() {
        return wheel.nextDueNs();
    }

    /** Updates the deadlines of a replica whose state has changed. */
    void onChanged(Replica replica) {
        long nowNs = timers.nowNs();
        if (replica.maintenanceDueNs > nowNs + groups.maintenancePeriods() * STATUS_PERIOD_NS) {
            replica.maintenanceDueNs = nextMaintenanceNs(replica, nowNs);
        }
        if (!replica.raft().wantsCommitDue()) {
            replica.commitDueNs = Long.MAX_VALUE;
        } else if (replica.commitDueNs == Long.MAX_VALUE && tryAnnounceAtOnce(nowNs)) {
            replica.commitDueNs = nowNs;
            fired.add(replica); // the wheel would wait for the end of its tick
        } else {
            replica.commitDueNs = Math.min(replica.commitDueNs, nowNs + commitDelayNs(replica));
        }
        replica.callersDueNs = Math.min(replica.callersDueNs, replica.nextPollNs(nowNs, timers.protocolNowNs()));
        arm(replica);
    }

    /** On a quiet worker, no append is likely to follow, so a delay would only hold up the followers' subscribers. */
    private boolean tryAnnounceAtOnce(long nowNs) {
        announcementsSinceQuiet = nowNs >= quietFromNs ? 1 : announcementsSinceQuiet + 1;
        quietFromNs = nowNs + QUIET_NS;
        return announcementsSinceQuiet <= IMMEDIATE_ANNOUNCEMENTS;
    }

    private long commitDelayNs(Replica replica) {
        if (replica.raft().isCommitAwaited()) {
            return 0;
        }
        long loadNs = admission.inProgress() * COMMIT_DELAY_PER_GROUP_NS + 2 * admission.waitNs();
        // A steady follower may wait for the other half before it applies the entries.
        return Math.min(COMMIT_DELAY_NS + loadNs, replica.electionTimeoutNs() / 2);
    }

    /**
     * The time of the next maintenance. If few replicas are awake, it coincides with the periodic tasks; otherwise the
     * replicas are spread evenly over the interval.
     */
    private long nextMaintenanceNs(Replica replica, long afterNs) {
        int periods = groups.maintenancePeriods();
        if (periods == 1) {
            return timers.statusPeriodEnd(afterNs + TICK_NS) - TICK_NS;
        }
        long intervalNs = periods * STATUS_PERIOD_NS;
        long phaseNs = Hashing.hash(replica.key().groupId()) * TICK_NS;
        return afterNs + intervalNs - Math.floorMod(afterNs - phaseNs, intervalNs);
    }

    /** Cancels the deadlines of a suspended or removed replica, except those of its pending requests. */
    void onInactive(Replica replica) {
        disarm(replica);
        replica.commitDueNs = Long.MAX_VALUE;
        replica.maintenanceDueNs = Long.MAX_VALUE;
        if (replica.callers().isEmpty()) {
            replica.callersDueNs = Long.MAX_VALUE;
        } else if (!replica.isActive()) {
            // fire at once: the requests of an inactive replica are about to fail
            replica.callersDueNs = timers.nowNs();
        }
        arm(replica);
    }

    /** Makes the timer fire no later than the earliest deadline, plus one tick of the wheel. */
    void arm(Replica replica) {
        long atNs = replica.callersDueNs;
        if (isRunning(replica)) {
            atNs = Math.min(atNs, Math.min(replica.commitDueNs, replica.maintenanceDueNs));
            atNs = Math.min(atNs, timers.toClockNs(answerDueNs(replica)));
            long tickNs = timers.toClockNs(replica.raft().nextDeadlineNs());
            if (tickNs <= timers.nowNs() && timers.backlogNs() > 0) {
                tickNs = timers.nowNs() + timers.heartbeatPeriodNs();
            }
            if (tickNs < Math.min(atNs, replica.timerDeadlineNs())) {
                boolean far = tickNs - timers.nowNs() > FAR_BEATS * timers.heartbeatPeriodNs();
                atNs = far ? timers.heartbeatIntervalStart(tickNs) - TICK_NS : tickNs;
            }
        }
        if (atNs < replica.timerDeadlineNs()) {
            disarm(replica);
            wheel.add(replica, atNs);
            if (!replica.sleep().isAwake() && replica.setListed(WorkList.SUSPENDED_WITH_TIMER, true)) {
                suspendedTimers++;
            }
        }
    }

    /** Makes the timer of an awake replica fire by that time. Unlike {@link #arm}, it replays no inputs. */
    void fireBy(Replica replica, long atNs) {
        if (atNs < replica.timerDeadlineNs()) {
            disarm(replica);
            wheel.add(replica, atNs);
        }
    }

    /** The earliest protocol time at which a tick is due, or a message is suspected to be lost. */
    long protocolDueNs(Replica replica) {
        return Math.min(answerDueNs(replica), replica.raft().nextDeadlineNs());
    }

    /**
     * Moves the timer of a steady replica on if nothing is due, without a replay. Deferred inputs only postpone the
     * protocol's deadlines.
     */
    private boolean tryPostpone(Replica replica) {
        SteadyState steady = SteadyState.of(replica);
        if (steady == null) {
            return false;
        }
        long atNs = Math.min(
                Math.min(replica.callersDueNs, Math.min(replica.commitDueNs, replica.maintenanceDueNs)),
                Math.min(steady.sweepDueNs, timers.toClockNs(steady.protocolDueNs)));
        if (atNs <= timers.nowNs()) {
            return false;
        }
        fireBy(replica, atNs);
        return true;
    }

    private static boolean isRunning(Replica replica) {
        return replica.isActive() && replica.sleep().isAwake();
    }

    /** The protocol time at which this leader's oldest unanswered message is suspected to be lost. */
    private long answerDueNs(Replica replica) {
        long sinceNs = replica.raft().unansweredSinceNs();
        return sinceNs == Long.MAX_VALUE || replica.isListed(WorkList.SUSPECTED_LOSS)
                ? Long.MAX_VALUE
                : sinceNs + ANSWER_BEATS * timers.heartbeatPeriodNs();
    }

    private void disarm(Replica replica) {
        if (replica.timerDeadlineNs() != Long.MAX_VALUE) {
            wheel.remove(replica);
            suspendedTimers -= replica.setListed(WorkList.SUSPENDED_WITH_TIMER, false) ? 1 : 0;
        }
    }

    /** Fires due timers, and returns their number. If the number is not 0, more may be due. */
    int run(Timers.Tasks worker) {
        // Collect the due timers first, because handling one timer arms and cancels others.
        if (fired.size() < TIMERS_PER_ITERATION) {
            wheel.expire(timers.nowNs(), owner -> {
                disarm((Replica) owner);
                fired.add((Replica) owner);
            });
        }
        int count = Math.min(fired.size(), TIMERS_PER_ITERATION);
        for (int i = 0; i < count; i++) {
            fire(fired.remove(), worker);
            groups.steady().processIfBatchIsFull();
        }
        return count;
    }

    private void fire(Replica replica, Timers.Tasks worker) {
        long nowNs = timers.nowNs();
        long protocolNowNs = timers.protocolNowNs();
        if (tryPostpone(replica)) {
            return;
        }
        groups.replay(replica);
        if (replica.callersDueNs <= nowNs) {
            checkCallers(replica);
        }
        if (isRunning(replica) && replica.commitDueNs <= nowNs) {
            replica.commitDueNs = Long.MAX_VALUE;
            groups.input(replica, COMMIT_DUE);
        }
        if (isRunning(replica) && answerDueNs(replica) <= protocolNowNs) {
            groups.hooks().onUnanswered(replica);
        }
        if (isRunning(replica)
                && replica.raft().nextDeadlineNs() <= protocolNowNs - timers.backlogNs()
                && (!replica.raft().suspension().isElectionDue(protocolNowNs)
                        || groups.hooks().tryAcquireElectionSlot(replica))) {
            groups.input(replica, TICK);
        }
        if (isRunning(replica) && replica.maintenanceDueNs <= nowNs) {
            groups.countMemory(replica);
            long notBeforeNs = timers.toClockNs(worker.maintain(replica));
            if (isRunning(replica)) { // the replica may have fallen asleep
                replica.maintenanceDueNs = notBeforeNs > nowNs ? notBeforeNs : nextMaintenanceNs(replica, nowNs);
            }
        }
        arm(replica);
        groups.steady().onSettled(replica);
    }

    /**
     * Checks the deadlines of pending requests. Also runs for a stopped replica, whose requests may be waiting for a
     * last task that hangs.
     */
    private void checkCallers(Replica replica) {
        long nowNs = timers.nowNs();
        long protocolNowNs = timers.protocolNowNs();
        if (!replica.callers().isEmpty() && !replica.callers().areOnSchedule(nowNs, protocolNowNs)) {
            if (replica.sleep().isAwake()) {
                groups.runGuarded(replica, (r, now) -> r.callers().checkDeadlines(nowNs, now));
                groups.touchIfPresent(replica);
            } else {
                replica.callers().checkDeadlines(nowNs, protocolNowNs); // for ready() and accepted changes
            }
        }
        replica.callersDueNs = replica.callers().nextCheckNs(nowNs, protocolNowNs);
    }
}
