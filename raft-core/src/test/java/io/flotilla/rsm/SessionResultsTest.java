package io.flotilla.rsm;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.flotilla.ProposalResult;
import io.flotilla.model.internal.MemoryBudget;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.rsm.SessionTable.Verdict;
import org.junit.jupiter.api.Test;

class SessionResultsTest {
    private final SessionTable table = new SessionTable(new byte[0]);
    private final MemoryBudget memory = new MemoryBudget(16 << 20);
    private final SessionResults results = new SessionResults(table, memory);
    private long index;

    @Test
    void keepsUnconfirmedResultsWhileAnotherSessionMovesOn() {
        long slow = open();
        long fast = open();
        for (int sequence = 1; sequence <= 500; sequence++) {
            run(fast, sequence, sequence, new byte[0]);
            run(slow, sequence, 1, new byte[] {(byte) sequence});
        }
        assertNull(results.find(fast, 1));
        assertNotNull(results.find(fast, 500));
        for (int sequence = 1; sequence <= 500; sequence++) {
            ProposalResult result = requireNonNull(results.find(slow, sequence));
            assertEquals(fast + 2L * sequence, result.index());
            assertEquals(-sequence, result.value());
            assertArrayEquals(new byte[] {(byte) sequence}, result.data());
        }
    }

    @Test
    void dropsTheOldestResultsAtItsSizeLimit() {
        long session = open();
        for (int sequence = 1; sequence <= 100; sequence++) {
            run(session, sequence, 1, new byte[100_000]);
        }
        assertNull(results.find(session, 50));
        assertNotNull(results.find(session, 90));
    }

    @Test
    void keepsSmallResultsButNoLargeOnesWhileTheHostHasNoMemory() {
        long session = open();
        assertTrue(memory.tryReserve(memory.limitBytes()));
        run(session, 1, 1, new byte[100]);
        run(session, 2, 1, new byte[100_000]);
        assertNotNull(results.find(session, 1));
        assertNull(results.find(session, 2));
    }

    @Test
    void newResultReplacesAnOlderOneWhileTheHostHasNoMemory() {
        long session = open();
        run(session, 1, 1, new byte[100_000]);
        assertTrue(memory.tryReserve(memory.limitBytes() - memory.reservedBytes()));
        run(session, 2, 1, new byte[100_000]);
        assertNull(results.find(session, 1));
        assertNotNull(results.find(session, 2));
    }

    @Test
    void sleepingReplicaReturnsItsMemoryOnlyIfTheHostIsShortOfIt() {
        long session = open();
        run(session, 1, 1, new byte[100_000]);
        results.shrink();
        assertNotNull(results.find(session, 1));

        assertTrue(memory.tryReserve(memory.limitBytes() / 2));
        results.shrink();
        assertNull(results.find(session, 1));
        assertEquals(memory.limitBytes() / 2, memory.reservedBytes());
    }

    @Test
    void resultsWithoutDataCountAgainstTheBudgetAndAreEvicted() {
        long session = open();
        for (int sequence = 1; sequence <= 1000; sequence++) {
            run(session, sequence, 1, new byte[0]);
        }
        assertTrue(memory.reservedBytes() > 50_000);
        assertTrue(memory.tryReserve(memory.limitBytes() / 2));

        results.shrink();

        assertEquals(memory.limitBytes() / 2, memory.reservedBytes());
        assertNull(results.find(session, 900));
        assertNotNull(results.find(session, 1000));
        assertEquals(Verdict.DUPLICATE, apply(SessionEntry.COMMAND, session, 900, 1));
    }

    @Test
    void keepsOnlyTheNewestRowsWhileTheHostHasNoMemory() {
        long session = open();
        assertTrue(memory.tryReserve(memory.limitBytes()));

        for (int sequence = 1; sequence <= 1000; sequence++) {
            run(session, sequence, 1, new byte[0]);
        }

        assertNull(results.find(session, 1000 - 64));
        assertNotNull(results.find(session, 1000 - 31));
    }

    @Test
    void closedCacheHoldsNoMemoryOfTheHost() {
        long session = open();
        run(session, 1, 1, new byte[100_000]);
        results.close();
        run(session, 2, 1, new byte[100_000]);
        assertEquals(0, memory.reservedBytes());
    }

    @Test
    void closedSessionRunsNoMoreCommands() {
        long session = open();
        run(session, 1, 1, new byte[0]);
        apply(SessionEntry.CLOSE, session, 0, 0);
        assertEquals(Verdict.EXPIRED, apply(SessionEntry.COMMAND, session, 2, 2));
    }

    private long open() {
        apply(SessionEntry.OPEN, 0, 0, 0);
        return index;
    }

    private void run(long session, long sequence, long lowestNeeded, byte[] result) {
        assertEquals(Verdict.RUN, apply(SessionEntry.COMMAND, session, sequence, lowestNeeded));
        results.add(session, sequence, index, 1, -sequence, result);
    }

    private Verdict apply(byte operation, long session, long sequence, long lowestNeeded) {
        byte[] entry = SessionEntry.encode(operation, session, 7, new byte[0]);
        SessionEntry.putSequence(entry, 0, sequence, lowestNeeded);
        return table.apply(++index, entry, 0, entry.length);
    }
}
