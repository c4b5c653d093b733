package io.flotilla.engine.log;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Timers;
import io.flotilla.replica.AppliedLog.Unit;
import io.flotilla.replica.Replica;
import io.flotilla.replica.RetainedLog;
import io.flotilla.replica.RetainedLog.Parts;
import io.flotilla.replica.RetainedLog.Reason;
import io.flotilla.replica.WaitingLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one step worker's logs within the {@link LogBudget}. Measuring visits every replica, including sleeping ones,
 * so it is frequent only when the log may have reached its target. Owned by the step worker.
 */
public final class LogReclaimer {
    /** A host counts as down after it has been silent for this long. */
    public static final long HOST_DOWN_NS = 5_000_000_000L;

    private static final Logger LOG = LoggerFactory.getLogger(LogReclaimer.class);

    /** Below the target, logs are measured at this interval, plus {@link #REFRESH_NS_PER_REPLICA}. */
    private static final long REFRESH_NS = 5_000_000_000L;

    private static final long REFRESH_NS_PER_REPLICA = 1_000_000L;

    /** The pause above the budget, which keeps measuring a small part of the work however many replicas there are. */
    private static final long URGENT_NS_PER_REPLICA = 50_000L;

    /** The pause between the target and the budget. It can be long, because growth also causes measurements. */
    private static final long ABOVE_TARGET_NS_PER_REPLICA = 400_000L;

    /** Health reports a log that has exceeded the budget for this long. */
    private static final long REPORT_NS = 15_000_000_000L;

    /** Growth causes a measurement only once it reaches this fraction of the target. */
    private static final int GROWTH_STEPS = 16;

    /**
     * A replica is not made to take or send a snapshot, or to sync, for less than this fraction of its share of the
     * target.
     */
    private static final int MIN_SHARE = 8;

    /** The fixed cost of a snapshot, as bytes of state. */
    private static final long SNAPSHOT_BYTES = 64 << 10;

    /** The most sleeping replicas that are woken at once. */
    private static final int MAX_WOKEN = 1024;

    private record Measured(Replica replica, Parts log) {}

    private record Candidate(Replica replica, Parts log, long size, double gain) {}

    private final int worker;
    private final LogBudget budget;
    private final ActiveReplicas groups;
    private final Timers timers;
    private final Compaction compaction;

    /** The growth that is left until the next measurement. */
    private long bytesLeft;

    private long blocksLeft;
    private long measuredNs;

    /** When the log was last seen within the budget. */
    private long withinBudgetNs;

    /** Whether a replica has been awake since the last measurement. */
    private boolean wasAwake;

    private LogUsage published = new LogUsage();

    public LogReclaimer(int worker, LogBudget budget, ActiveReplicas groups, Timers timers, Compaction compaction) {
        this.worker = worker;
        this.budget = budget;
        this.groups = groups;
        this.timers = timers;
        this.compaction = compaction;
        this.measuredNs = timers.protocolNowNs();
        this.withinBudgetNs = measuredNs;
    }

    public void onApplied(long bytes, long blocks) {
        bytesLeft -= bytes;
        blocksLeft -= blocks;
    }

    /** Frees log if its growth may have used up this worker's share of the headroom. */
    public void checkGrowth() {
        if (bytesLeft < 0 || blocksLeft < 0) {
            reclaim();
        }
    }

    /** Whether the logs may have changed since they were measured. */
    public boolean isOutdated() {
        return wasAwake || published.replicas != groups.awakeCount() + groups.suspendedCount();
    }

    /** Call about once a second. */
    public void runHousekeeping() {
        long nowNs = timers.protocolNowNs();
        LogUsage host = budget.usage();
        boolean exceeded = budget.isExceeded(host, Unit.BYTES) || budget.isExceeded(host, Unit.BLOCKS);
        withinBudgetNs = exceeded && published.replicas > 0 ? withinBudgetNs : nowNs;
        wasAwake |= groups.awakeCount() > 0;
        if (nowNs - measuredNs >= pauseNs(host, exceeded)) {
            reclaim();
        }
    }

    private long pauseNs(LogUsage host, boolean exceeded) {
        if (exceeded || !published.problems.isEmpty()) {
            return published.replicas * URGENT_NS_PER_REPLICA;
        } else if (isAboveTarget(host)) {
            return published.replicas * ABOVE_TARGET_NS_PER_REPLICA;
        }
        return isOutdated() ? REFRESH_NS + published.replicas * REFRESH_NS_PER_REPLICA : Long.MAX_VALUE;
    }

    private boolean isAboveTarget(LogUsage host) {
        return budget.headroom(host, Unit.BYTES) < 0 || budget.headroom(host, Unit.BLOCKS) < 0;
    }

    private void reclaim() {
        List<Measured> logs = measure();
        for (Unit unit : LogUsage.UNITS) {
            LogUsage host = budget.usage();
            LogUsage freed = new LogUsage();
            for (Reason reason : LogUsage.REASONS) {
                free(logs, host, reason, unit, freed);
            }
            // Otherwise other workers would free the same excess again.
            published = published.minus(freed);
            budget.publish(worker, published);
        }
        compaction.syncNext();
        bytesLeft = allowedGrowth(Unit.BYTES);
        blocksLeft = allowedGrowth(Unit.BLOCKS);
        wasAwake = groups.awakeCount() > 0;
    }

    private long allowedGrowth(Unit unit) {
        LogUsage host = budget.usage();
        return Math.max(budget.target(host, unit) / GROWTH_STEPS, budget.headroom(host, unit) / 2) / budget.workers();
    }

    /** Publishes this worker's usage, and returns the logs that count against the budget. */
    private List<Measured> measure() {
        measuredNs = timers.protocolNowNs();
        LogUsage usage = new LogUsage();
        List<Measured> logs = new ArrayList<>();
        List<WaitingLog> waitingLogs = new ArrayList<>(0);
        Replica longestWaiting = null;
        long longestBytes = 0;
        for (Replica replica : groups.all()) {
            usage.replicas++;
            if (replica.failure() != null) {
                continue;
            }
            WaitingLog waiting = replica.waitingLog();
            if (waiting != null) {
                waitingLogs.add(waiting);
                usage.addWaiting(waiting.size());
                if (waiting.size().bytes() > longestBytes) {
                    longestBytes = waiting.size().bytes();
                    longestWaiting = replica;
                }
                if (replica.offers().refusesEntries()) {
                    usage.problems.add(
                            problemOf(
                                    ProblemKind.LOG_AT_LIMIT,
                                    replica,
                                    replica.key()
                                            + " takes no more entries, because it cannot apply them and the log store is at its limit; its group may stop if another member fails. Fix its restore, upgrade this host, or rebuild it"));
                }
                continue;
            }
            replica.snapshots().describeTransferProblems(usage.problems);
            usage.stateBytes += replica.snapshots().stateBytes();
            if (replica.handle().isDamaged()) {
                measureDamaged(replica, usage);
            }
            Parts log = replica.snapshots().retained().divide(measuredNs);
            if (log != null) {
                logs.add(new Measured(replica, log));
                usage.add(log);
            }
        }
        if (published.replicas == 0) {
            withinBudgetNs = measuredNs; // a worker without replicas runs no housekeeping
        } else if (longestWaiting != null && measuredNs - withinBudgetNs >= REPORT_NS) {
            usage.problems.add(
                    problemOf(
                            ProblemKind.LOG_OVER_BUDGET,
                            longestWaiting,
                            "the log exceeds its budget, and that of " + longestWaiting.key()
                                    + " stays until its restore ends or the host is upgraded; fix the cause, or stop or rebuild that replica"));
        } else if (!logs.isEmpty() && measuredNs - withinBudgetNs >= REPORT_NS) {
            usage.problems.add(
                    Problem.of(
                            ProblemKind.LOG_OVER_BUDGET,
                            "the log exceeds its budget, because snapshots or syncs fail or are slower than the writes; check the state machines, or raise logBudgetBytes and maxBytesInMemory"));
        }
        Set<String> known =
                new TreeSet<>(published.problems.stream().map(Problem::text).toList());
        usage.problems.stream()
                .map(Problem::text)
                .filter(line -> !known.contains(line))
                .forEach(line -> LOG.warn("{}", line));
        published = usage;
        budget.publish(worker, usage);
        if (!waitingLogs.isEmpty()) {
            WaitingLog.Limit limit = budget.waitingLimit(budget.usage());
            waitingLogs.forEach(log -> log.setLimit(limit));
        }
        return logs;
    }

    private void measureDamaged(Replica replica, LogUsage usage) {
        RetainedLog retained = replica.snapshots().retained();
        LogUsage host = budget.usage();
        retained.setStoreAtLimit(
                budget.waitingLimit(host) == WaitingLog.Limit.DISK || budget.isExceeded(host, Unit.BLOCKS));
        if (retained.isKeptForSoundCopies()) {
            usage.addWaiting(retained.unmatchedSize());
            if (retained.unmatchedSize().bytes() > budget.target(host, Unit.BYTES)) {
                usage.problems.add(
                        problemOf(
                                ProblemKind.LOG_OVER_BUDGET,
                                replica,
                                replica.key()
                                        + " keeps its log above the budget, because it is damaged and a member is behind; bring that member back, or remove it"));
            }
        }
    }

    private static Problem problemOf(ProblemKind kind, Replica replica, String text) {
        return Problem.ofReplica(kind, replica.groupId(), replica.key().replicaId(), text);
    }

    /**
     * Frees this worker's share of the excess that is kept for {@code reason}. Adds the log that is compacted at once
     * to {@code freed}.
     */
    private void free(List<Measured> logs, LogUsage host, Reason reason, Unit unit, LogUsage freed) {
        double left = (double) budget.excess(host, reason, unit)
                * published.size(reason, unit)
                / Math.max(1, host.size(reason, unit));
        if (left <= 0) {
            return;
        }
        int woken = 0;
        for (Candidate next : candidates(logs, host, reason, unit)) {
            Replica replica = next.replica;
            if (left > 0 && (replica.sleep().isAwake() || woken++ < MAX_WOKEN)) {
                freed.add(next.log);
                next.log.free(reason, unit);
                compaction.reclaim(replica);
                next.log.dropCompacted();
                freed.subtract(next.log);
                left -= (double) next.size;
            }
        }
    }

    /** The logs that are worth freeing: those with much log and little state first. */
    private List<Candidate> candidates(List<Measured> logs, LogUsage host, Reason reason, Unit unit) {
        double minSizePerCost =
                (double) budget.target(host, unit) / MIN_SHARE / (host.stateBytes + host.replicas * SNAPSHOT_BYTES);
        List<Candidate> candidates = new ArrayList<>();
        for (Measured measured : logs) {
            Parts log = measured.log;
            long size = log.size(reason, unit);
            boolean syncs = reason == Reason.NOT_COVERED && measured.replica.isOnDisk();
            double sizePerCost = (double) size
                    / (SNAPSHOT_BYTES
                            + (syncs ? 0 : measured.replica.snapshots().stateBytes()));
            if (sizePerCost > (reason == Reason.HOST_DOWN && log.costsNothing(reason) ? 0 : minSizePerCost)) {
                candidates.add(new Candidate(
                        measured.replica, log, size, log.costsNothing(reason) ? Double.MAX_VALUE : sizePerCost));
            }
        }
        candidates.sort(Comparator.comparingDouble(Candidate::gain)
                .reversed()
                .thenComparingLong(each -> each.replica.key().groupId()));
        return candidates;
    }
}
