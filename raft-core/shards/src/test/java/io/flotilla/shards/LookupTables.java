package io.flotilla.shards;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.shards.timers.RecordedTimers;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;

/** Compares a group's lookup tables and totals with its hidden rows. */
final class LookupTables {
    static final String INVARIANT = "the lookup tables equal the hidden rows";

    private LookupTables() {}

    /** Returns a difference; empty if there is none. A fenced group may have entries that it has yet to delete. */
    static String difference(ReadView store) {
        ShardState state = ShardState.decode(store.get(RowKeys.state()));
        if (state.role == ShardState.Role.FENCED) {
            return "";
        }
        Map<byte[], byte[]> expected = new TreeMap<>(Arrays::compareUnsigned);
        HiddenTotals totals = new HiddenTotals();
        store.scan(RowKeys.start(0), RowKeys.start(Ranges.END), (row, value) -> {
            if (HiddenKeys.isHidden(row) && state.owns(RowKeys.hashOf(row))) {
                if (HiddenKeys.hasEntry(row)) {
                    expected.put(HiddenKeys.entry(row, value), HiddenKeys.entryValue(row));
                }
                ReadView.Entry second = HiddenKeys.secondEntry(row, value);
                if (second != null) {
                    expected.put(second.key(), second.value());
                }
                totals.count(row, value, 1);
            }
            return true;
        });
        for (ReadView.Entry entry : store.scan(new byte[] {0, 1}, RowKeys.start(0), Integer.MAX_VALUE)) {
            if (HiddenKeys.isEntry(entry.key()) && !Arrays.equals(expected.remove(entry.key()), entry.value())) {
                return "the entry " + HexFormat.of().formatHex(entry.key()) + " has no row";
            }
        }
        HiddenTotals stored = HiddenTotals.read(store);
        // Timer entries pass over the timers that wait for the leader, which must then find the first one.
        boolean leaderKnows = stored.hasPassedTimers()
                && RecordedTimers.due(store, stored.nextDeadlineMs - 1, 1).stream()
                        .anyMatch(first -> first.deadlineMs() == totals.nextDeadlineMs);
        if (!expected.isEmpty()) {
            return expected.size() + " rows have no entry";
        } else if (!stored.toStatus().equals(totals.toStatus())
                || (stored.nextDeadlineMs > totals.nextDeadlineMs && !leaderKnows)) {
            return "the totals are " + stored.toStatus() + " from " + stored.nextDeadlineMs + " ms, not "
                    + totals.toStatus() + " from " + totals.nextDeadlineMs + " ms";
        }
        return "";
    }
}
