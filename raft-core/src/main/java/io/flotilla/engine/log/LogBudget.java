package io.flotilla.engine.log;

import io.flotilla.LogBudgetInfo;
import io.flotilla.Problem;
import io.flotilla.config.EngineConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.replica.AppliedLog.Unit;
import io.flotilla.replica.RetainedLog.Reason;
import io.flotilla.replica.WaitingLog;
import io.flotilla.snapshot.DiskUsage;
import io.flotilla.spi.StoreCapacity;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;

/**
 * The limits on the applied log of all groups of a host: bytes on disk, and blocks, whose index is on the heap. Each
 * step worker publishes its usage here, and its {@link LogReclaimer} frees its share of an excess. Thread safe.
 *
 * <pre>
 *   1/2 of the budget   the target: drop the log for hosts that are down, then take snapshots and sync
 *   2/3                 the limit: drop the log for lagging members, then for snapshot transfers
 *   the rest            garbage in the log store, which can reach half of the live entries
 * </pre>
 */
public final class LogBudget {
    private static final long AUTOMATIC_BYTES = 1L << 30;

    /** An excess is freed together with this fraction of the target, so that the next writes do not cause another. */
    private static final int HYSTERESIS = 8;

    private final EngineConfig config;
    private final long maxBlocks;
    private final Supplier<StoreCapacity> capacity;
    private final AtomicReferenceArray<LogUsage> byWorker;

    public LogBudget(EngineConfig config, InternalLimits limits, Supplier<StoreCapacity> capacity) {
        this.config = config;
        this.maxBlocks = limits.logBlocks();
        this.capacity = capacity;
        this.byWorker = new AtomicReferenceArray<>(config.stepWorkers());
        for (int i = 0; i < byWorker.length(); i++) {
            byWorker.set(i, new LogUsage());
        }
    }

    int workers() {
        return byWorker.length();
    }

    void publish(int worker, LogUsage usage) {
        byWorker.set(worker, usage);
    }

    /** The usage of the whole host. */
    LogUsage usage() {
        LogUsage sum = new LogUsage();
        for (int i = 0; i < byWorker.length(); i++) {
            sum.add(byWorker.get(i));
        }
        return sum;
    }

    private long budget(LogUsage host, Unit unit) {
        StoreCapacity store = capacity.get();
        if (unit == Unit.BLOCKS) {
            // The index has no garbage, so its limit is the whole allowance.
            return Math.min(maxBlocks, config.maxBytesInMemory() / Math.max(2, store.heapBytesPerBlock())) / 2 * 3;
        }
        return Math.min(
                store.diskBytes() / 2,
                config.logBudgetBytes() > 0 ? config.logBudgetBytes() : AUTOMATIC_BYTES + host.stateBytes);
    }

    /** The automatic budget lets transfers use the disk, because a transfer that loses its log has to start again. */
    private long budgetWithTransfers(LogUsage host, Unit unit) {
        long diskBytes = capacity.get().diskBytes();
        return unit == Unit.BYTES && config.logBudgetBytes() == 0 && diskBytes != Long.MAX_VALUE
                ? diskBytes / 2
                : budget(host, unit);
    }

    long target(LogUsage host, Unit unit) {
        return budget(host, unit) / 2;
    }

    /** How much of the log that is kept for {@code reason} the host should free; not positive for none. */
    long excess(LogUsage host, Reason reason, Unit unit) {
        long size = host.sizeFrom(reason, unit);
        if (reason == Reason.MEMBER_LAGS || reason == Reason.TRANSFER) {
            return above(host, unit, size, 2.0 / 3);
        }
        return headroom(host, unit) >= 0 ? 0 : above(host, unit, size, 0.5) + target(host, unit) / HYSTERESIS;
    }

    /** How much the log can grow until it reaches the target; negative above it. */
    long headroom(LogUsage host, Unit unit) {
        return -above(host, unit, host.sizeFrom(Reason.HOST_DOWN, unit), 0.5);
    }

    /** The waiting log gets the half of the budget above the target. On the disk, it leaves space for garbage. */
    WaitingLog.Limit waitingLimit(LogUsage host) {
        long diskBytes = capacity.get().diskBytes();
        if (host.total(Unit.BYTES) > (diskBytes - DiskUsage.reserveOf(diskBytes)) / 3 * 2) {
            return WaitingLog.Limit.DISK;
        }
        return LogUsage.UNITS.stream().anyMatch(unit -> host.waiting(unit) > target(host, unit))
                ? WaitingLog.Limit.BUDGET
                : WaitingLog.Limit.NONE;
    }

    boolean isExceeded(LogUsage host, Unit unit) {
        return above(host, unit, host.total(unit), 1) > 0;
    }

    /** By how much {@code size}, which includes the log for transfers, exceeds a fraction of the budget. */
    private long above(LogUsage host, Unit unit, long size, double fraction) {
        return Math.max(
                size - host.size(Reason.TRANSFER, unit) - (long) (fraction * budget(host, unit)),
                size - (long) (fraction * budgetWithTransfers(host, unit)));
    }

    public LogBudgetInfo info() {
        LogUsage host = usage();
        return new LogBudgetInfo(
                budget(host, Unit.BYTES), host.total(Unit.BYTES), host.size(Reason.TRANSFER, Unit.BYTES));
    }

    /** The problems for the host's health. */
    public List<Problem> describeProblems() {
        return usage().problems.stream().distinct().toList();
    }
}
