package io.flotilla.engine.log;

import io.flotilla.Problem;
import io.flotilla.replica.AppliedLog.Unit;
import io.flotilla.replica.RetainedLog.Parts;
import io.flotilla.replica.RetainedLog.Reason;
import io.flotilla.spi.LogSize;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The summed sizes of the logs of a step worker or a host. It does not change once {@link LogBudget} has it. */
final class LogUsage {
    static final List<Unit> UNITS = List.of(Unit.values());
    static final List<Reason> REASONS = List.of(Reason.values());

    private final long[] sizes = new long[UNITS.size() * REASONS.size()];
    private long totalBytes;
    private long totalBlocks;
    private long waitingBytes;
    private long waitingBlocks;

    /** The known size of the states. */
    long stateBytes;

    int replicas;
    final List<Problem> problems = new ArrayList<>(0);

    void add(Parts log) {
        add(log, 1);
    }

    void subtract(Parts log) {
        add(log, -1);
    }

    private void add(Parts log, int sign) {
        totalBytes += sign * log.total(Unit.BYTES);
        totalBlocks += sign * log.total(Unit.BLOCKS);
        for (Unit unit : UNITS) {
            for (Reason reason : REASONS) {
                sizes[position(reason, unit)] += sign * log.size(reason, unit);
            }
        }
    }

    /** A copy without the log that was freed. */
    LogUsage minus(LogUsage freed) {
        LogUsage rest = new LogUsage();
        rest.add(this);
        Arrays.setAll(rest.sizes, i -> sizes[i] - freed.sizes[i]);
        rest.totalBytes -= freed.totalBytes;
        rest.totalBlocks -= freed.totalBlocks;
        return rest;
    }

    /** Counts log that nothing can free now. */
    void addWaiting(LogSize size) {
        totalBytes += size.bytes();
        totalBlocks += size.blocks();
        waitingBytes += size.bytes();
        waitingBlocks += size.blocks();
    }

    long waiting(Unit unit) {
        return unit == Unit.BYTES ? waitingBytes : waitingBlocks;
    }

    void add(LogUsage other) {
        for (int i = 0; i < sizes.length; i++) {
            sizes[i] += other.sizes[i];
        }
        totalBytes += other.totalBytes;
        totalBlocks += other.totalBlocks;
        waitingBytes += other.waitingBytes;
        waitingBlocks += other.waitingBlocks;
        stateBytes += other.stateBytes;
        replicas += other.replicas;
        problems.addAll(other.problems);
    }

    long size(Reason reason, Unit unit) {
        return sizes[position(reason, unit)];
    }

    /** The size that is left when all log that is cheaper to free than {@code reason} is gone. */
    long sizeFrom(Reason reason, Unit unit) {
        long sum = 0;
        for (int at = position(reason, unit); at <= position(Reason.TRANSFER, unit); at++) {
            sum += sizes[at];
        }
        return sum;
    }

    /** Includes the log whose snapshot or sync is overdue. */
    long total(Unit unit) {
        return unit == Unit.BYTES ? totalBytes : totalBlocks;
    }

    @SuppressWarnings("EnumOrdinal") // the positions never leave this object
    private static int position(Reason reason, Unit unit) {
        return unit.ordinal() * REASONS.size() + reason.ordinal();
    }
}
