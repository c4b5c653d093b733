package io.flotilla.rocksdb;

import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.List;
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
 *
 * <p>A deleted replica first loses the table files that hold only its rows, which also works on a full disk.
 *
 * <p><b>Why that is safe.</b> A drop ignores RocksDB's snapshots, and no crash undoes it. So it waits until the
 * deletion is durable, and until the copy has no view. The old copy of an install is not dropped while only the WAL has
 * the switch, because its replica would use that copy again if the WAL were damaged.
 */
final class DeadCopies {
    private static final int ROWS_PER_WRITE = 1_000;
    private static final int KEY_BYTES_PER_WRITE = 1 << 20;
    /** After this long, a sweep lets the compactions have their turn. */
    private static final long TURN_NS = 5_000_000_000L;

    /** @param sync the first sync that covers the deletion */
    private record Deleted(long copy, long sync) {}

    private final SharedDatabase database;
    /** The copies whose files are yet to be dropped. A drop can uncover old rows, so it comes before the sweep. */
    private final Queue<Deleted> undropped = new ConcurrentLinkedQueue<>();

    private final Object dropping = new Object();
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

    /** As {@link #add}, for a copy whose files may be dropped once that sync has succeeded. */
    void addDeleted(long copy, long sync) {
        undropped.add(new Deleted(copy, sync));
    }

    /** Blocks briefly. A failure leaves the rest for the next call. */
    void dropFiles() {
        synchronized (dropping) {
            try {
                for (Iterator<Deleted> all = undropped.iterator(); all.hasNext(); ) {
                    Deleted next = all.next();
                    if (database.hasSynced(next.sync) && !database.hasView(next.copy)) {
                        drop(next.copy);
                        all.remove();
                        copies.add(next.copy);
                    }
                }
            } catch (RocksDBException e) {
                database.probe.onFailure(e);
            }
        }
    }

    void drop(long copy) throws RocksDBException {
        if (database.disk().freeBytes() < SharedFiles.METADATA_BYTES) {
            database.files.ballast.release(); // a failed write to the manifest would stop the store
        }
        KeySpace keys = KeySpace.ofCopy(copy);
        List<byte[]> range = List.of(keys.stored(new byte[0]), keys.storedBound(null));
        database.db.deleteFilesInRanges(database.db.getDefaultColumnFamily(), range, false);
    }

    /** Blocks. A stall or a failure leaves the rest for the next call. */
    synchronized void sweep() {
        dropFiles();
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
