package io.flotilla.engine.worker;

import io.flotilla.config.EngineConfig;
import io.flotilla.engine.flow.Timings;
import io.flotilla.model.LogWrite;
import io.flotilla.replica.Replica;
import java.util.concurrent.TimeUnit;

/**
 * The clocks of a step worker, and its periodic tasks. No task visits every replica: each replica has its own timer
 * in {@link ReplicaTimers}. Owned by the step worker.
 *
 * <p>Protocol time stops while the worker is stalled. If an iteration runs more than {@link #STALL_NS} late, all
 * election deadlines are postponed by the delay, so that a process pause does not start an election.
 */
public final class Timers {
    /** How often gauges are published, and how often a replica with work refreshes its status. */
    static final long STATUS_PERIOD_NS = 1_000_000_000L;

    /** The interval of the checks on requests that wait outside a replica. */
    private static final long DEADLINE_PERIOD_NS = 20_000_000L;

    /** State machines are synced and logs are compacted once per this many status periods. */
    static final int COMPACTION_PERIODS = 5;

    /**
     * Logs are compacted early once this many bytes have been written. This limits the size of a busy store, and reuses
     * its pages while they are cached.
     */
    private static final long COMPACTION_BYTES = 64L << 20;

    /** The minimum time between two early compactions. */
    private static final long COMPACTION_PAUSE_NS = 50_000_000L;

    private static final long STALL_NS = 100_000_000L;

    /** A stall of this length is an outage for the clients of the worker's leaders. */
    private static final long LONG_STALL_NS = 1_000_000_000L;

    /** The longest that protocol timers wait for queued frames. */
    private static final long MAX_BACKLOG_NS = 2_000_000_000L;

    /** The periodic work of a step worker. */
    public interface Tasks {
        /** Retries or fails the requests that wait outside a replica. */
        void checkDeadlines();

        /** Looks for stuck user code and publishes gauges, about once a second. */
        void runHousekeeping();

        /** How long the log store has been stalled, in nanoseconds. */
        long storeStallNs();

        /**
         * Whether a peer's messages are being dropped because the local log store has yet to record the peer's restart.
         */
        boolean awaitsStore(String hostId);

        /** Compacts all logs, because much has been written. */
        void compact();

        /** Called once per heartbeat interval. */
        void beat(boolean storeStalled);

        /**
         * Refreshes the status of an awake replica, compacts its log, and may let it sleep.
         *
         * @return the protocol time of its next maintenance unless it is processed earlier; a time in the past selects
         *     the usual interval
         */
        long maintain(Replica replica);
    }

    private final long heartbeatPeriodNs;
    private final long startNs;
    private long nowNs;
    private long protocolNowNs;
    private long lostNs;
    private long resumedNs = Long.MIN_VALUE;
    private long lastIterationNs;
    private long plannedNs;
    private long heartbeatAtNs;
    private long deadlinesAtNs;
    private long statusAtNs;
    private long compactedAtNs;
    private long savedBytes;
    /** When the worker last emptied its queue of received frames. */
    private long drainedNs;

    public Timers(EngineConfig config, long nowNs) {
        heartbeatPeriodNs = TimeUnit.MILLISECONDS.toNanos(config.heartbeatIntervalMs());
        this.nowNs = nowNs;
        startNs = nowNs;
        protocolNowNs = nowNs;
        lastIterationNs = nowNs;
        plannedNs = nowNs;
        heartbeatAtNs = nowNs;
        deadlinesAtNs = nowNs;
        statusAtNs = nowNs;
        compactedAtNs = nowNs;
        drainedNs = nowNs;
    }

    /** When the iteration began. Deadlines of requests are compared with this time. */
    public long nowNs() {
        return nowNs;
    }

    /** Protocol time: the clock for election timeouts, which stops while the worker is stalled. */
    public long protocolNowNs() {
        return protocolNowNs;
    }

    /**
     * Converts a protocol time to clock time, assuming no further stall. {@code Long.MAX_VALUE} is returned unchanged.
     */
    public long toClockNs(long protocolNs) {
        return protocolNs == Long.MAX_VALUE ? protocolNs : protocolNs + lostNs;
    }

    /** When the last stall of more than a second ended; {@code Long.MIN_VALUE} if there was none. */
    public long resumedNs() {
        return resumedNs;
    }

    public long heartbeatPeriodNs() {
        return heartbeatPeriodNs;
    }

    /** Whether the maintenance of the current status period includes compaction. */
    boolean isCompactionPeriod() {
        return (statusAtNs - startNs) / STATUS_PERIOD_NS % COMPACTION_PERIODS == 0;
    }

    /** Called when the worker has read all frames that had arrived. */
    public void onDrained() {
        drainedNs = nowNs;
    }

    /** By how much protocol timers are postponed, because the message that they wait for may be in the inbox. */
    public long backlogNs() {
        return Math.min(nowNs - drainedNs, MAX_BACKLOG_NS);
    }

    /** Counts the bytes of a write towards the next early compaction. */
    public void onSaved(LogWrite write) {
        for (int i = 0; i < write.blocks().size(); i++) {
            savedBytes += write.blocks().get(i).length();
        }
    }

    public void beginIteration(long turnNs) {
        nowNs = turnNs;
        long lateNs = nowNs - Math.max(plannedNs, lastIterationNs);
        if (lateNs > STALL_NS && plannedNs != Long.MAX_VALUE) {
            lostNs += lateNs;
            resumedNs = lateNs > LONG_STALL_NS ? nowNs : resumedNs;
        }
        protocolNowNs = nowNs - lostNs;
    }

    /**
     * Ends the iteration that began at {@code nowNs}. The next iteration is expected at once, unless
     * {@link #nextDeadlineNs} is called.
     */
    public void endIteration(long nowNs) {
        lastIterationNs = nowNs;
        plannedNs = nowNs;
    }

    /** Runs the timers and periodic tasks that are due. Returns the number of replica timers that fired. */
    public int run(Tasks worker, ActiveReplicas groups) {
        if (nowNs - heartbeatAtNs >= 0) {
            heartbeatAtNs = heartbeatIntervalStart(nowNs) + heartbeatPeriodNs;
            worker.beat(worker.storeStallNs() > Timings.STORE_STALL_NS);
            groups.leaders().sendHeartbeats();
        }
        if (nowNs - deadlinesAtNs >= 0) {
            deadlinesAtNs = nowNs + DEADLINE_PERIOD_NS;
            worker.checkDeadlines();
        }
        int fired = groups.timers().run(worker);
        if (nowNs - statusAtNs >= 0) {
            savedBytes = isCompactionPeriod() ? 0 : savedBytes;
            statusAtNs = statusPeriodEnd(nowNs);
            worker.runHousekeeping();
            long stallNs = worker.storeStallNs();
            if (stallNs > Timings.STORE_STALL_NS) {
                groups.leaders().handOverOnStoreStall(stallNs, worker::awaitsStore);
            }
        }
        if (savedBytes >= COMPACTION_BYTES && nowNs - compactedAtNs >= COMPACTION_PAUSE_NS) {
            compactedAtNs = nowNs;
            savedBytes = 0;
            worker.compact();
        }
        return fired;
    }

    /** The start of the heartbeat interval that contains {@code timeNs}. */
    long heartbeatIntervalStart(long timeNs) {
        return timeNs - Math.floorMod(timeNs - startNs, heartbeatPeriodNs);
    }

    /** The end of the status period that contains {@code timeNs}. */
    long statusPeriodEnd(long timeNs) {
        return timeNs - Math.floorMod(timeNs - startNs, STATUS_PERIOD_NS) + STATUS_PERIOD_NS;
    }

    /** When the worker must run again if no input arrives. Call once, after an iteration that found no work. */
    public long nextDeadlineNs(ActiveReplicas groups, boolean callersWait, boolean loaded, long beatFromNs) {
        long next = beatFromNs == Long.MAX_VALUE
                ? beatFromNs
                : Math.max(heartbeatAtNs, heartbeatIntervalStart(beatFromNs + heartbeatPeriodNs - 1));
        if (groups.leaders().needHeartbeats()) {
            next = Math.min(next, heartbeatAtNs);
        }
        if (callersWait) {
            next = Math.min(next, deadlinesAtNs);
        }
        if (groups.awakeCount() + groups.suspendedCount() > 0 || loaded) {
            next = Math.min(next, statusAtNs);
        }
        plannedNs = Math.min(next, groups.timers().nextDueNs());
        return plannedNs;
    }
}
