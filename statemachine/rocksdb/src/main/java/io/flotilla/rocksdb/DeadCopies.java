package io.flotilla.rocksdb;

import java.io.UncheckedIOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;

/**
 * Deletes the rows of the copies that the {@link Catalog} lists as dead, and reports them as {@link Garbage}. It
 * deletes each row, because thousands of range tombstones would slow every read of the other groups. Thread safe.
 */
final class DeadCopies {
    private static final int ROWS_PER_WRITE = 1_000;
    private static final int KEY_BYTES_PER_WRITE = 1 << 20;
    /** After this long, a sweep lets the compactions have their turn. */
    private static final long TURN_NS = 5_000_000_000L;

    private final SharedDatabase database;
    private final Queue<Long> copies = new ConcurrentLinkedQueue<>();
    /** The key at which the first copy's rows continue; null for their start. Guarded by {@code this}. */
    private byte @Nullable [] position;

    DeadCopies(SharedDatabase database) {
        this.database = database;
    }

    /** No view may begin on that copy any more. Those with a snapshot keep their rows. */
    void add(long copy) {
        copies.add(copy);
    }

    /** Blocks. A stall or a failure leaves the rest for the next call. */
    synchronized void sweep() {
        long deadlineNs = System.nanoTime() + TURN_NS;
        try {
            Long copy = copies.peek();
            while (copy != null && !database.isStopped() && deadlineNs - System.nanoTime() > 0 && tryDeleteSome(copy)) {
                copy = copies.peek();
            }
        } catch (UncheckedIOException e) {
            // the replicas' own writes report a full disk, and the store reports damage
        }
    }

    private boolean tryDeleteSome(long copy) {
        KeySpace keys = KeySpace.ofCopy(copy);
        byte[] from = position == null ? keys.stored(new byte[0]) : position;
        byte[] last = from;
        long bytes = 0;
        try (Slice end = new Slice(keys.storedBound(null));
                ReadOptions reads = new ReadOptions()
                        .setTotalOrderSeek(true)
                        .setFillCache(false)
                        .setIterateUpperBound(end);
                RocksIterator cursor = database.db.newIterator(reads);
                WriteBatch batch = new WriteBatch()) {
            cursor.seek(from);
            for (long rows = 0, keyBytes = 0;
                    cursor.isValid() && rows < ROWS_PER_WRITE && keyBytes < KEY_BYTES_PER_WRITE;
                    rows++, cursor.next()) {
                last = cursor.key();
                batch.delete(last);
                keyBytes += last.length;
                bytes += (long) last.length + cursor.value().length;
            }
            cursor.status();
            if (!cursor.isValid()) {
                batch.delete(Catalog.deadKeyOf(copy));
            }
            if (!database.tryWrite(batch)) {
                return false;
            }
            position = cursor.isValid() ? cursor.key() : null;
        } catch (RocksDBException e) {
            throw database.onFailure(e);
        }
        if (position == null) {
            copies.remove();
        }
        database.garbage.add(new Span(from, last, bytes));
        return true;
    }
}
