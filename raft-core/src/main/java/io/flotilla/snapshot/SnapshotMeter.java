package io.flotilla.snapshot;

import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.statemachine.StopSignal;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.atomic.AtomicLong;

/** The progress of one save or restore. The thread that runs it updates the meter, and any thread may read it. */
public final class SnapshotMeter {
    /** A call of the snapshot storage. */
    @FunctionalInterface
    interface StorageCall<T> {
        T run() throws IOException;
    }

    private final AtomicLong bytes = new AtomicLong();
    private volatile boolean inStorage;

    /** The bytes that were written or read so far. A byte may count more than once. */
    public long bytes() {
        return bytes.get();
    }

    /** Whether the thread is in a call of the snapshot storage, and so not in the state machine. */
    public boolean isInStorage() {
        return inStorage;
    }

    /** Uses no atomic update, because state machines may write single bytes. */
    void add(long count) {
        bytes.lazySet(bytes.get() + count);
    }

    <T> T inStorage(StorageCall<T> call) throws IOException {
        inStorage = true;
        try {
            return call.run();
        } finally {
            inStorage = false;
        }
    }

    /** Opens a file whose reads count as progress. */
    public StoredFile open(SnapshotStorage storage, String name) throws IOException {
        return measure(inStorage(() -> storage.open(name)));
    }

    /** Returns a view of {@code file} whose reads count as progress. Closing the view closes the file. */
    public StoredFile measure(StoredFile file) {
        return new StoredFile() {
            @Override
            public long length() {
                return file.length();
            }

            @Override
            public int read(long position, byte[] target, int offset, int length) throws IOException {
                int count = inStorage(() -> file.read(position, target, offset, length));
                add(Math.max(0, count));
                return count;
            }

            @Override
            public void close() throws IOException {
                file.close();
            }
        };
    }

    /** Returns a view of a state's stream whose reads count as progress, even within one block of the file. */
    public InputStream measure(InputStream state) {
        return new FilterInputStream(state) {
            @Override
            public int read() throws IOException {
                add(1);
                return in.read();
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                add(1);
                return in.read(target, offset, length);
            }
        };
    }

    /** The engine cannot see a state machine's own I/O, so each check of the returned signal counts as progress. */
    public StopSignal countChecks(StopSignal stop) {
        return () -> {
            add(1);
            return stop.isStopped();
        };
    }
}
