package io.flotilla.rocksdb;

import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * The reads of a view. It remembers a storage error, which the application must not turn into a result, and keeps a
 * leaked view from reaching freed native memory.
 */
abstract class View implements ReadView {
    /** Application code that uses the view. */
    interface Call<T, E extends Exception> {
        T run() throws E;
    }

    final ReadOptions reads = new ReadOptions();
    final EmptyStarts emptyStarts;
    final HotKey hotKey;
    /** See {@link EmptyStarts}. */
    final long version;

    private final Path directory;
    private final Thread owner = Thread.currentThread();
    private @Nullable UncheckedIOException failure;
    private boolean closed;

    View(Path directory, EmptyStarts emptyStarts, HotKey hotKey, long version) {
        this.hotKey = hotKey;
        this.directory = directory;
        this.emptyStarts = emptyStarts;
        this.version = version;
    }

    abstract byte @Nullable [] read(byte[] storedKey) throws RocksDBException;

    abstract RocksIterator newIterator(ReadOptions options);

    abstract long writeCount();

    /** Runs {@code call}. If the storage failed meanwhile, throws that failure, whatever the call returned or threw. */
    final <T, E extends Exception> T guard(Call<T, E> call) throws E {
        try {
            return call.run();
        } finally {
            requireUsable();
        }
    }

    final void requireUsable() {
        if (Thread.currentThread() != owner || closed) {
            throw new IllegalStateException("a view is valid only during the call that received it, on that thread");
        }
        if (failure != null) {
            throw failure;
        }
    }

    final UncheckedIOException fail(RocksDBException cause) {
        if (failure == null) {
            failure = Failures.of(directory, cause);
        }
        return failure;
    }

    @Override
    public final byte @Nullable [] get(byte[] key) {
        requireUsable();
        HotKey.Value kept = hotKey.find(Objects.requireNonNull(key, "key"), version);
        if (kept != null) {
            return kept.copy();
        }
        try {
            return read(Keys.stored(key));
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }

    @Override
    public final List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
        return collect(from, to, limit, (key, cursor) -> new Entry(Keys.fromStored(key), cursor.value()));
    }

    /** Returns an element for each of the first stored keys in {@code [from, to)}. */
    final <T> List<T> collect(byte[] from, byte @Nullable [] to, int limit, BiFunction<byte[], Cursor, T> element) {
        requireUsable();
        if (limit < 0) {
            throw new IllegalArgumentException("the limit must be at least 0, not " + limit);
        }
        List<T> elements = new ArrayList<>();
        if (limit > 0) {
            scanForward(from, to, (key, cursor) -> {
                elements.add(element.apply(key, cursor));
                return elements.size() < limit;
            });
        }
        return elements;
    }

    @Override
    public final void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
        requireUsable();
        Objects.requireNonNull(visitor, "visitor");
        scanForward(from, to, (key, cursor) -> visitor.visit(Keys.fromStored(key), cursor.value()));
    }

    private void scanForward(byte[] from, byte @Nullable [] to, ForwardScan.Step step) {
        try {
            new ForwardScan(this, Keys.stored(from), Keys.storedBound(to), step).run();
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }

    @Override
    public final void scanBackward(byte[] from, byte @Nullable [] to, Visitor visitor) {
        requireUsable();
        Objects.requireNonNull(visitor, "visitor");
        byte[] low = Keys.stored(from);
        byte[] high = Keys.storedBound(to);
        if (!Keys.isBefore(low, high)) {
            return;
        }
        try (Cursor cursor = new Cursor(this, low, high, Cursor.UNLIMITED)) {
            byte[] key = cursor.last();
            while (key != null && visitor.visit(Keys.fromStored(key), cursor.value())) {
                key = cursor.previous(key);
            }
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }

    /** Frees the view. Call it once. A view is not {@link AutoCloseable}, or the application could free it. */
    void release() {
        closed = true;
        reads.close();
    }
}
