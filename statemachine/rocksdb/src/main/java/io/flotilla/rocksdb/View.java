package io.flotilla.rocksdb;

import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * The reads of a view. It remembers a storage error, which the application must not turn into a result, and keeps a
 * leaked view from reaching freed native memory.
 */
abstract class View implements ReadView {
    /** Application code that uses the view. */
    interface Call<T, E extends Exception> {
        T run() throws E;
    }

    final RowSource source;
    final KeySpace keys;
    final StoredState stored;
    /** See {@link EmptyStarts}. */
    final long version;

    private final Thread owner = Thread.currentThread();
    private final StopSignal stop = StopSignal.ofLookup();
    private @Nullable UncheckedIOException failure;
    private boolean closed;

    /** Takes over the caller's use of {@code stored}. */
    View(RowSource source, StoredState stored, long version) {
        this.source = source;
        this.keys = source.keys();
        this.stored = stored;
        this.version = version;
    }

    /** The rows in which this view differs from {@link #stored} now. */
    abstract ChangedRows changed();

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
        if (stored.isClosed()) {
            throw new IllegalStateException("the RocksDB database in " + source.directory() + " is closed");
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Ends the scan of a lookup for which nobody waits. */
    final void requireAwaited() {
        if (stop.isStopped()) {
            throw new CancellationException("nobody waits for this lookup any more");
        }
    }

    final UncheckedIOException fail(RocksDBException cause) {
        if (failure == null) {
            failure = source.onFailure(cause);
        }
        return failure;
    }

    @Override
    public final byte @Nullable [] get(byte[] key) {
        requireUsable();
        byte[] storedKey = keys.stored(key);
        try {
            return source.get(stored, changed(), storedKey);
        } catch (RocksDBException e) {
            throw fail(e);
        } catch (RuntimeException e) { // only this replica gets it, so the application must not handle it
            failure = new UncheckedIOException(
                    new IOException("the row cache of " + source.directory() + " has failed", e));
            throw failure;
        }
    }

    @Override
    public final List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
        return collect(from, to, limit, (key, cursor) -> new Entry(keys.fromStored(key), cursor.value()));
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
        scanForward(from, to, (key, cursor) -> visitor.visit(keys.fromStored(key), cursor.value()));
    }

    private void scanForward(byte[] from, byte @Nullable [] to, ForwardScan.Step step) {
        try {
            new ForwardScan(this, keys.stored(from), keys.storedBound(to), step).run();
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }

    @Override
    public final void scanBackward(byte[] from, byte @Nullable [] to, Visitor visitor) {
        requireUsable();
        Objects.requireNonNull(visitor, "visitor");
        try (Cursor cursor = new Cursor(this, keys.stored(from), keys.storedBound(to), false, Cursor.UNLIMITED)) {
            byte[] key = cursor.next();
            while (key != null && visitor.visit(keys.fromStored(key), cursor.value())) {
                key = cursor.next();
            }
        } catch (RocksDBException e) {
            throw fail(e);
        }
    }

    /** Frees the view. Idempotent. A view is not {@link AutoCloseable}, or the application could free it. */
    void release() {
        if (!closed) {
            closed = true;
            stored.release();
        }
    }
}
