package io.flotilla.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** The reads of a view, and the checks that keep a leaked view from reaching freed native memory. */
abstract class View implements ReadView, AutoCloseable {
    static final byte USER_PREFIX = 1;

    final ReadOptions reads = new ReadOptions();

    private final Thread owner = Thread.currentThread();
    private boolean closed;

    abstract byte @Nullable [] read(byte[] storedKey) throws RocksDBException;

    abstract RocksIterator newIterator();

    /** Returns the key as RocksDB has it, after checking that the view may be used. */
    final byte[] storedKey(byte[] key) {
        if (Thread.currentThread() != owner || closed) {
            throw new IllegalStateException("a view is valid only during the call that received it, on that thread");
        }
        byte[] stored = new byte[1 + key.length];
        stored[0] = USER_PREFIX;
        System.arraycopy(key, 0, stored, 1, key.length);
        return stored;
    }

    @Override
    public final byte @Nullable [] get(byte[] key) {
        try {
            return read(storedKey(key));
        } catch (RocksDBException e) {
            throw Database.failure(e);
        }
    }

    @Override
    public final List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
        if (limit < 0) {
            throw new IllegalArgumentException("the limit of a scan must be at least 0, not " + limit);
        }
        byte[] first = storedKey(from);
        List<Entry> entries = new ArrayList<>();
        try (RocksIterator cursor = newIterator()) {
            for (cursor.seek(first); entries.size() < limit && cursor.isValid(); cursor.next()) {
                byte[] stored = cursor.key();
                byte[] key = Arrays.copyOfRange(stored, 1, stored.length);
                if (to != null && Arrays.compareUnsigned(key, to) >= 0) {
                    break;
                }
                entries.add(new Entry(key, cursor.value()));
            }
            cursor.status();
        } catch (RocksDBException e) {
            throw Database.failure(e);
        }
        return entries;
    }

    @Override
    public void close() {
        closed = true;
        reads.close();
    }
}
