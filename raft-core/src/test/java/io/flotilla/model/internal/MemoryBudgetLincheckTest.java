package io.flotilla.model.internal;

import org.jetbrains.lincheck.datastructures.IntGen;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.Param;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Concurrent operations on a budget are linearizable. In particular, a refused reservation would also be refused in
 * some sequential order.
 */
@Param(name = "bytes", gen = IntGen.class, conf = "1:6")
@Tag("long")
public class MemoryBudgetLincheckTest {
    private final MemoryBudget budget = new MemoryBudget(8);

    /** Asks for some. */
    @Operation
    public boolean take(@Param(name = "bytes") int bytes) {
        return budget.tryReserve(bytes);
    }

    /** Releases bytes, often more than were reserved. The arithmetic must still hold. */
    @Operation
    public void give(@Param(name = "bytes") int bytes) {
        budget.release(bytes);
    }

    /** The reserved bytes. */
    @Operation
    public long lent() {
        return budget.reservedBytes();
    }

    @Test
    void everyScheduleIsLinearizable() {
        check(2, 30, 2_000);
    }

    /**
     * Fewer schedules: threads that wait for their turn spin, and where they are more than the processors each turn
     * costs milliseconds.
     */
    @Test
    void everyScheduleOfThreeThreadsIsLinearizable() {
        check(3, 10, 200);
    }

    private static void check(int threads, int iterations, int invocations) {
        new ModelCheckingOptions()
                .iterations(iterations)
                .invocationsPerIteration(invocations)
                .threads(threads)
                .actorsPerThread(3)
                .check(MemoryBudgetLincheckTest.class);
    }
}
