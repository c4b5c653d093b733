package io.flotilla.request;

import io.flotilla.model.internal.MemoryBudget;
import org.jetbrains.lincheck.datastructures.IntGen;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.jetbrains.lincheck.datastructures.StressOptions;
import org.jetbrains.lincheck.datastructures.ThreadIdGen;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Concurrent operations on a limit are linearizable: a refused proposal would also be refused in some sequential order.
 */
@Param(name = "bytes", gen = IntGen.class, conf = "1:6")
@Param(name = "thread", gen = ThreadIdGen.class)
@Tag("long")
public class ProposalLimitLincheckTest {
    private static final int MOST_THREADS = 16;

    private final ProposalLimit limit = new ProposalLimit(8, new MemoryBudget(ProposalLimit.PORTION_BYTES));
    /** The bytes that each thread has acquired and not released. */
    private final long[] held = new long[MOST_THREADS];

    /** Asks for some. */
    @Operation
    public boolean admit(@Param(name = "thread") int thread, @Param(name = "bytes") int bytes) {
        boolean admitted = limit.tryAcquire(bytes);
        held[thread] += admitted ? bytes : 0;
        return admitted;
    }

    /** Releases the thread's bytes. */
    @Operation
    public void release(@Param(name = "thread") int thread) {
        limit.release(held[thread]);
        held[thread] = 0;
    }

    /** The bytes in flight. */
    @Operation
    public long bytes() {
        return limit.bytes();
    }

    @Test
    void everyScheduleIsLinearizable() {
        new StressOptions()
                .iterations(30)
                .invocationsPerIteration(2_000)
                .threads(3)
                .actorsPerThread(3)
                .check(ProposalLimitLincheckTest.class);
    }
}
