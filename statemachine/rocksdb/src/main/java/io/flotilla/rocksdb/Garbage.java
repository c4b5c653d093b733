package io.flotilla.rocksdb;

import io.flotilla.rocksdb.Levels.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Where a compaction of a database would gain how much, and the ranges that are due for one. A gain is the size of a
 * stored row that a tombstone hides, or the time that scans have spent on tombstones, as the bytes that a compaction
 * rewrites in that time. RocksDB counts only deleted keys, and looks at those only when it is written. Thread safe.
 */
final class Garbage {
    /** This many tombstones of each period are measured, and then one in {@link #SAMPLE}, because that costs a read. */
    private static final int MEASURED = 1024;

    private static final int SAMPLE = 16;
    private static final long MIN_BYTES = 1 << 20;
    private static final int MAX_READ_PER_FREED = 8;

    /** Passing a tombstone takes about as long as compacting this many bytes. */
    static final long BYTES_PER_SKIPPED_KEY = 64;

    /** While other work waits for space, less garbage is worth a compaction. */
    private static final int URGENT_READ_PER_FREED = 64;

    /** @param id rises with each request */
    record Request(long id, Span range) {}

    /** The uncompressed size of the rows that tombstones hide. */
    private final Spans hidden = new Spans();

    /** The time that scans have lost, in bytes. */
    private final Spans skipped = new Spans();

    private final List<Request> requests = new ArrayList<>();
    private long lastRequestId;
    private int tombstones;
    private boolean urgent;
    /** Whether the files may have garbage from before the start. */
    private boolean unknown;

    Garbage(boolean hasEarlierFiles) {
        this.unknown = hasEarlierFiles;
    }

    /** The sampling weight of the next deletion, in tombstones; 0 if it need not be measured. */
    synchronized int nextWeight() {
        if (tombstones < MEASURED) {
            return 1;
        }
        return ThreadLocalRandom.current().nextInt(SAMPLE) == 0 ? SAMPLE : 0;
    }

    /** Counts a measured deletion that needs a tombstone. The others cost nothing, because their read saves one. */
    synchronized void countTombstone() {
        tombstones++;
    }

    /** Reads a sample of the deleted keys, and adds their stored rows to {@code hidden}. False if it has found none. */
    boolean mayHide(StoredState stored, byte[] key, List<Span> hidden) {
        int weight = nextWeight();
        if (weight == 0) {
            return true;
        }
        try {
            int length = stored.db.get(stored.reads, key, new byte[0]);
            if (length == RocksDB.NOT_FOUND) {
                return false;
            }
            countTombstone();
            hidden.add(new Span(key, key, weight * ((long) key.length + length)));
        } catch (RocksDBException e) {
            // a delete needs no read, so one that fails must not fail the write
        }
        return true;
    }

    /** Records that a scan has passed this many tombstones between two keys. */
    void addSkipped(byte[] low, byte[] high, long keys) {
        skipped.add(new Span(low, high, keys * BYTES_PER_SKIPPED_KEY));
    }

    /** Records a stored row that a measured deletion hides. */
    void add(Span row) {
        hidden.add(row);
    }

    /** Makes the next {@link #requestWorthwhile} accept a smaller share of garbage. */
    synchronized void hurry() {
        urgent = true;
    }

    /**
     * Requests the ranges whose garbage outweighs the compactions that they cause. Each range must outweigh its own
     * files and those above them, and all together the compactions after their one flush. Call periodically.
     */
    void requestWorthwhile(Supplier<Levels> files, long memtableBytes) {
        boolean hurried = beginPeriod();
        if (bytesIn(Span.ALL) < MIN_BYTES) {
            return;
        }
        Levels levels = files.get();
        List<Span> ranges = wideRanges(); // their rows may be in no file yet
        ranges.removeIf(range -> !isWorthwhile(range, levels, 0, memtableBytes, hurried));
        for (int level = 0; level < levels.count(); level++) {
            for (Table table : levels.at(level)) {
                if (isWorthwhile(table.span(), levels, level, 0, hurried)) {
                    ranges.add(table.span());
                }
            }
        }
        if (skipped.bytesInAny(ranges) + readPerFreed(hurried) * hidden.bytesInAny(ranges)
                >= levels.bytesAfterFlush()) {
            for (Span range : ranges) {
                if (bytesIn(range) >= MIN_BYTES) { // an earlier request may have taken its garbage
                    request(range);
                }
            }
        }
    }

    private synchronized boolean beginPeriod() {
        boolean hurried = urgent;
        urgent = false;
        tombstones = 0;
        if (hurried && unknown) {
            unknown = false;
            request(Span.ALL);
        }
        return hurried;
    }

    private List<Span> wideRanges() {
        List<Span> ranges = new ArrayList<>(List.of(Span.ALL));
        ranges.addAll(hidden.all());
        ranges.addAll(skipped.all());
        return ranges;
    }

    /** The time that scans have lost counts once. Dead bytes count more if they are half of their files. */
    private boolean isWorthwhile(Span range, Levels levels, int level, long memtableBytes, boolean hurried) {
        long freed = hidden.bytesIn(range);
        boolean freesMuch = freed >= MIN_BYTES
                && (hurried ? URGENT_READ_PER_FREED : 2) * freed >= levels.bytesFrom(level, range) + memtableBytes;
        long earned = skipped.bytesIn(range) + (freesMuch ? readPerFreed(hurried) * freed : 0);
        return earned >= MIN_BYTES && earned >= levels.bytesFrom(0, range);
    }

    private static int readPerFreed(boolean hurried) {
        return hurried ? URGENT_READ_PER_FREED : MAX_READ_PER_FREED;
    }

    /** Asks for a compaction, whatever it frees. It takes over the garbage that begins in the range. */
    synchronized void request(Span range) {
        Span all = hidden.take(range).plus(skipped.take(range));
        for (int i = requests.size() - 1; i >= 0; i--) {
            if (requests.size() >= Spans.MAX_SPANS || requests.get(i).range.overlaps(all)) {
                all = all.plus(requests.remove(i).range);
            }
        }
        requests.add(new Request(++lastRequestId, all));
    }

    synchronized boolean hasRequests() {
        return !requests.isEmpty();
    }

    /** The unfinished requests, oldest first. */
    synchronized List<Request> requests() {
        return List.copyOf(requests);
    }

    synchronized long lastRequestId() {
        return lastRequestId;
    }

    synchronized void remove(Request finished) {
        requests.removeIf(request -> request.id == finished.id);
    }

    /** The garbage that begins in the range. */
    long bytesIn(Span range) {
        return hidden.bytesIn(range) + skipped.bytesIn(range);
    }
}
