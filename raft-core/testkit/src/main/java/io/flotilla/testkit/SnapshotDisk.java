package io.flotilla.testkit;

import io.flotilla.spi.SnapshotStorage;
import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;

/**
 * A host's snapshots across restarts: the test's handle on a {@link SnapshotStorage} in memory. A {@link #crash} loses
 * uncommitted files. The disk can be full, fail, and flip bits. Thread safe.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class SnapshotDisk {
    private final TreeMap<String, byte[]> files = new TreeMap<>();
    private long lives;
    private long commits;
    private int unfinished;
    private long written;
    private boolean full;
    private boolean failNext;

    /** The storage of one process; those opened before are dead. */
    public synchronized SnapshotStorage open() {
        crash();
        return new Storage(lives);
    }

    /** Ends the process, which loses its uncommitted files. */
    public synchronized void crash() {
        lives++;
        unfinished = 0;
    }

    /** A new disk with a copy of this one's committed files. */
    public synchronized SnapshotDisk copy() {
        SnapshotDisk copy = new SnapshotDisk();
        copy.files.putAll(files);
        return copy;
    }

    /** Replaces this disk's contents with those of the other. */
    public synchronized void restore(SnapshotDisk from) {
        wipe();
        files.putAll(from.files);
    }

    /** Everything is gone. */
    public synchronized void wipe() {
        crash();
        files.clear();
    }

    /** The files whose names begin so are gone. */
    public synchronized void lose(String prefix) {
        files.keySet().removeIf(name -> name.startsWith(prefix));
    }

    /** While full, nothing can be written. */
    public synchronized void setFull(boolean value) {
        full = value;
    }

    /** The next commit fails, and nothing is there afterwards. */
    public synchronized void failNextCommit() {
        failNext = true;
    }

    /** Turns one bit in the middle of every file. */
    public synchronized void damageAll() {
        files.values().forEach(bytes -> bytes[bytes.length / 2] ^= 1);
    }

    /** Every file has lost its second half. */
    public synchronized void cutAll() {
        files.replaceAll((name, bytes) -> Arrays.copyOf(bytes, bytes.length / 2));
    }

    /** Every file has the content of the first one there. */
    public synchronized void replaceAll(SnapshotDisk other) {
        byte[] first;
        synchronized (other) {
            first = other.files.firstEntry().getValue();
        }
        files.replaceAll((name, bytes) -> first);
    }

    /** Bytes written so far. */
    public synchronized long written() {
        return written;
    }

    /** A look at a file. */
    public SnapshotStorage.StoredFile file(String name) throws IOException {
        return new Reading(read(name));
    }

    /** Length of a file. */
    public synchronized long length(String name) {
        return files.getOrDefault(name, new byte[0]).length;
    }

    /** Names of the files that are there, ascending. */
    public synchronized List<String> names() {
        return List.copyOf(files.keySet());
    }

    /** Files committed so far. */
    public synchronized long commits() {
        return commits;
    }

    private synchronized void requireSpace(long life) throws IOException {
        requireAlive(life);
        if (full) {
            throw new IOException("no space left on the simulated device");
        }
    }

    /** Files that were begun and not closed. */
    public synchronized int unfinished() {
        return unfinished;
    }

    private synchronized void onUnfinished(int change) {
        unfinished += change;
    }

    private synchronized boolean isAlive(long life) {
        return life == lives;
    }

    private synchronized void onWritten(int length) {
        written += length;
    }

    private void requireAlive(long life) throws IOException {
        if (life != lives) {
            throw new IOException("the process of this storage has ended");
        }
    }

    private synchronized void commit(long life, String name, byte[] bytes) throws IOException {
        requireSpace(life);
        if (failNext) {
            failNext = false;
            throw new IOException("the simulated device failed");
        }
        commits++;
        files.put(name, bytes);
    }

    private synchronized byte[] read(String name) throws IOException {
        byte[] bytes = files.get(name);
        if (bytes == null) {
            throw new FileNotFoundException("no snapshot " + name);
        }
        return bytes;
    }

    private synchronized void delete(long life, String name) throws IOException {
        requireAlive(life);
        files.remove(name);
    }

    /** The storage that a process uses. */
    private final class Storage implements SnapshotStorage {
        private final long life;

        Storage(long life) {
            this.life = life;
        }

        @Override
        public List<String> names() {
            return SnapshotDisk.this.names();
        }

        @Override
        public NewFile create(String name) throws IOException {
            requireSpace(life);
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            onUnfinished(1);
            return new NewFile() {
                private boolean closed;

                @Override
                public void close() {
                    if (!closed && isAlive(life)) {
                        onUnfinished(-1);
                    }
                    closed = true;
                }

                @Override
                public void write(int value) throws IOException {
                    requireSpace(life);
                    bytes.write(value);
                }

                @Override
                public void write(byte[] source, int offset, int length) throws IOException {
                    requireSpace(life);
                    onWritten(length);
                    bytes.write(source, offset, length);
                }

                @Override
                public void commit() throws IOException {
                    SnapshotDisk.this.commit(life, name, bytes.toByteArray());
                }
            };
        }

        @Override
        public StoredFile open(String name) throws IOException {
            return new Reading(read(name));
        }

        @Override
        public void delete(String name) throws IOException {
            SnapshotDisk.this.delete(life, name);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Reading(byte[] bytes) implements SnapshotStorage.StoredFile {
        @Override
        public long length() {
            return bytes.length;
        }

        @Override
        public int read(long position, byte[] target, int offset, int length) {
            int count = (int) Math.min(length, bytes.length - position);
            if (count <= 0) {
                return -1;
            }
            System.arraycopy(bytes, (int) position, target, offset, count);
            return count;
        }

        @Override
        public void close() {
            // nothing is held
        }
    }
}
