package io.flotilla.shards.mailbox;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.HiddenRows;
import io.flotilla.shards.partition.HiddenTotals;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * The fingerprints of the receipts that a group has deleted, in one row for each log entry. It is complete for all
 * fences from its {@link #start}; {@link Inbox} has the safety argument.
 *
 * <p>In format 4 the fence counts release records, and a row stays until the leader finds it old, or
 * {@value #MAX_RELEASES} releases have followed. In format 3 the fence counts rows, of which the last {@value #SLOTS}
 * stay.
 */
public record ReleaseLog(WriteView store, HiddenRows hidden, boolean format4) {
    /** It is part of format 3, so it must not change. */
    public static final int SLOTS = 256;
    /** It is part of format 4, so it must not change. */
    public static final int MAX_RELEASES = 1 << 18;

    /** Deletes the rows up to a fence, but at most {@code limit}, and raises the start past them. Needs format 4. */
    public void forget(long upTo, int limit) {
        long fence = hidden.totals().fence;
        long start = start(fence);
        long end = Math.min(upTo, fence);
        if (end > start) {
            List<ReadView.Entry> rows = store.scan(HiddenKeys.releases(start + 1), HiddenKeys.releases(end + 1), limit);
            rows.forEach(row -> store.delete(row.key()));
            setStart(
                    rows.size() < limit
                            ? end
                            : HiddenKeys.fenceOfReleases(rows.get(limit - 1).key()));
        }
    }

    /** The lowest fence after which the log has all deleted receipts, given the group's fence. */
    long start(long fence) {
        if (!format4) {
            return fence - SLOTS;
        }
        return startInFormat4(store, fence);
    }

    public static long startInFormat4(ReadView store, long fence) {
        byte[] stored = store.get(HiddenKeys.releasesStart());
        return stored == null ? fence : ByteBuffer.wrap(stored).getLong();
    }

    /** Visits the fingerprints that were logged after the fence {@code since}, and until the group's fence. */
    void forEach(long since, long fence, IntConsumer fingerprints) {
        if (!format4) {
            for (long batch = since + 1; batch <= fence; batch++) {
                byte[] logged = store.get(slotOf(batch));
                visit(logged == null ? new byte[0] : logged, fingerprints);
            }
        } else if (since < fence) {
            store.scan(HiddenKeys.releases(since + 1), HiddenKeys.releases(fence + 1), (key, logged) -> {
                visit(logged, fingerprints);
                return true;
            });
        }
    }

    /** Logs the fingerprints of one entry, and returns the raised fence. */
    public long append(byte[] fingerprints) {
        HiddenTotals totals = hidden.totals();
        if (!format4) {
            store.put(slotOf(++totals.fence), fingerprints);
            return totals.fence;
        }
        if (store.get(HiddenKeys.releasesStart()) == null) {
            store.deleteRange(HiddenKeys.releaseSlot(0), HiddenKeys.releasesEnd(), SLOTS); // the log of format 3
            setStart(totals.fence);
        }
        int count = fingerprints.length / Integer.BYTES;
        totals.fence += count;
        store.put(HiddenKeys.releases(totals.fence), fingerprints);
        forget(totals.fence - MAX_RELEASES, count);
        return totals.fence;
    }

    private void setStart(long fence) {
        store.put(
                HiddenKeys.releasesStart(),
                ByteBuffer.allocate(Long.BYTES).putLong(fence).array());
    }

    private static void visit(byte[] logged, IntConsumer fingerprints) {
        for (ByteBuffer in = ByteBuffer.wrap(logged); in.hasRemaining(); ) {
            fingerprints.accept(in.getInt());
        }
    }

    private static byte[] slotOf(long batch) {
        return HiddenKeys.releaseSlot((int) (batch % SLOTS));
    }
}
