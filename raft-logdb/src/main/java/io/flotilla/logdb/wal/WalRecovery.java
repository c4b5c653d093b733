package io.flotilla.logdb.wal;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.logdb.store.StoreHeader;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Replays the WAL into the backing store in one durable transaction. The WAL is not trusted before that, because after
 * a failed fsync the page cache can hold data that the disk does not.
 *
 * <p>Each record was synced before the next was written. A torn last record was thus never acknowledged, whereas a gap
 * before a valid record is corruption.
 */
final class WalRecovery {
    /** A whole record, and the content of its file. */
    private record Found(CommitRecord record, int file, ByteBuffer content) {}

    private final OrderedStore backingStore;
    private final WalFiles files;
    private final ByteView scratch;

    /** The records that the backing store lacks, by commit number. */
    private final TreeMap<Long, Found> found = new TreeMap<>();

    /** @param scratch a buffer for keys, in memory that the store accepts */
    WalRecovery(OrderedStore backingStore, WalFiles files, ByteView scratch) {
        this.backingStore = backingStore;
        this.files = files;
        this.scratch = scratch;
    }

    /** Replays the WAL. Returns the id of its files, or 0 if the store has none. */
    long run() throws LogDbException {
        StoreHeader header = header();
        if (header == null || header.fileId() == 0) {
            return 0;
        }
        ByteBuffer first = read(0);
        ByteBuffer second = read(1);
        if (first.capacity() != second.capacity()) {
            throw corrupt(1, first.capacity() + " bytes, as the other file has", second.capacity());
        }
        collect(0, first, header);
        collect(1, second, header);
        if (!found.isEmpty()) {
            Changes changes = merge(header.commit() + 1);
            try (OrderedStore.Write txn = backingStore.beginWrite(changes.estimatedWriteBytes(), true)) {
                changes.applyTo(txn, scratch);
                txn.commit();
            }
        }
        return header.fileId();
    }

    private @Nullable StoreHeader header() throws LogDbException {
        scratch.putByte(0, JournalLayout.HEADER_KEY);
        try (OrderedStore.Read txn = backingStore.beginRead()) {
            DirectBuffer value = txn.get(scratch, JournalLayout.HEADER_KEY_LENGTH);
            return value == null ? null : StoreHeader.check(value, backingStore.name());
        }
    }

    private ByteBuffer read(int file) throws LogDbException {
        try {
            return files.read(file);
        } catch (IOException e) {
            throw new LogDbException(
                    Reason.UNUSABLE,
                    files.name(file)
                            + ": cannot read this write-ahead log file, which may hold the only copy of recent commits: "
                            + e
                            + ". Restore the file, or rebuild this host's replicas from their"
                            + " groups",
                    e);
        }
    }

    private void collect(int file, ByteBuffer content, StoreHeader header) {
        for (int at = 0; at < content.capacity(); ) {
            CommitRecord record = CommitRecord.at(content, at, header.fileId());
            if (record != null && record.number() > header.commit()) {
                found.put(record.number(), new Found(record, file, content));
            }
            at = record == null ? at + CommitRecord.PAGE_BYTES : record.end();
        }
    }

    /** Merges the records in order. Their numbers must be consecutive from {@code next}. */
    private Changes merge(long next) throws LogDbException {
        Changes changes = new Changes();
        long expected = next;
        for (Map.Entry<Long, Found> entry : found.entrySet()) {
            Found each = entry.getValue();
            if (entry.getKey() != expected) {
                throw corrupt(
                        each.file,
                        "commit " + expected + " before commit " + entry.getKey() + " at byte "
                                + each.record.position(),
                        "no valid record");
            }
            if (!each.record.addTo(changes, each.content)) {
                throw corrupt(each.file, "changes in commit " + expected, "something else");
            }
            expected++;
        }
        return changes;
    }

    private LogDbException corrupt(int file, String expected, Object found) {
        return new LogDbException(
                Reason.CORRUPT,
                files.name(file) + ": is corrupt: expected " + expected + ", found " + found
                        + ". Nothing was changed; rebuild this host's replicas from their groups");
    }
}
