package io.flotilla.rsm;

import static io.flotilla.config.Limits.SESSION_WINDOW;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.internal.SessionEntry;
import io.flotilla.rsm.SessionTable.Verdict;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** A session with and without gaps, beside the plain set of the numbers that have run. */
class SessionTableProperties {
    private static final int RING_OFFSET = 5 * Long.BYTES;

    /** @param jumps each moves the next number from the highest, and is followed by consecutive ones */
    @Property(tries = 100)
    void verdictsAndStoredBitsFollowTheNumbersThatHaveRun(
            @ForAll @Size(max = 6) List<@IntRange(min = -1100, max = 1100) Integer> jumps,
            @ForAll @IntRange(min = 1, max = 1200) int consecutive) {
        SessionTable table = new SessionTable(new byte[0]);
        apply(table, SessionEntry.OPEN, 0);
        TreeSet<Long> ran = new TreeSet<>(List.of(0L));
        propose(table, ran, 1, consecutive);
        for (int jump : jumps) {
            table = new SessionTable(table.encode());
            propose(table, ran, Math.max(1, ran.last() + jump), consecutive);
        }
    }

    private static void propose(SessionTable table, NavigableSet<Long> ran, long first, int count) {
        for (long sequence = first; sequence < first + count; sequence++) {
            Verdict expected = sequence <= ran.last() - SESSION_WINDOW
                    ? Verdict.EXPIRED
                    : ran.add(sequence) ? Verdict.RUN : Verdict.DUPLICATE;
            assertThat(apply(table, SessionEntry.COMMAND, sequence)).isEqualTo(expected);
        }
        BitSet ring = new BitSet();
        ran.tailSet(Math.max(0, ran.last() - SESSION_WINDOW), false)
                .forEach(sequence -> ring.set((int) (sequence % SESSION_WINDOW)));
        ByteBuffer stored = ByteBuffer.wrap(table.encode()).order(ByteOrder.LITTLE_ENDIAN);
        assertThat(BitSet.valueOf(stored.position(RING_OFFSET))).isEqualTo(ring);
    }

    private static Verdict apply(SessionTable table, byte operation, long sequence) {
        byte[] entry = SessionEntry.encode(operation, 1, 7, new byte[0]);
        SessionEntry.putSequence(entry, 0, sequence, Math.max(1, sequence - 2 * SESSION_WINDOW));
        return table.apply(1, entry, 0, entry.length);
    }
}
