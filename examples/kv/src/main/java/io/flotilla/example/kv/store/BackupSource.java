package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.locks.ReentrantLock;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of a group that a client downloads at its own pace. An open {@link KvView} keeps LMDB from reusing any
 * page, so the state file grows with every write. This class copies the view to a temporary file and closes it. Thread
 * safe. Its methods may wait for the disk.
 */
public final class BackupSource implements AutoCloseable {
    /** If the view cannot be copied, the backup ends once the state file has grown by this much. */
    static final long MAX_GROWTH_BYTES = 64L << 20;

    /** With less free space, a backup that takes any space ends, so that writes keep working. */
    static final long MIN_FREE_BYTES = 128L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(BackupSource.class);

    private final KvView view;
    private final Path directory;
    private final long initialFileBytes;

    /** Guards the fields below. It is fair, so that a read waits for one page of the copy at most. */
    private final ReentrantLock lock = new ReentrantLock(true);

    /** Null before the copy begins, and after it has failed. */
    private @Nullable PageFile copy;

    private byte[] lastCopiedKey = {};
    private String copyFailure = "";
    private String abortReason = "";
    private State state = State.COPYING;

    private enum State {
        COPYING,
        COPIED,
        COPY_FAILED,
        ABORTED,
        CLOSED
    }

    /** Takes ownership of {@code view}. The temporary file goes into {@code directory}. */
    public BackupSource(KvView view, Path directory) throws KvStoreException {
        this.view = view;
        this.directory = directory;
        this.initialFileBytes = view.storeFileBytes();
    }

    /** Returns the next items after a key, or the first items if it is empty. */
    public KvPage read(byte[] after) throws KvStoreException {
        lock.lock();
        try {
            return switch (state) {
                case COPYING, COPY_FAILED -> scan(after);
                case COPIED -> readCopy(after);
                case ABORTED ->
                    throw new KvStoreException("the backup was ended because " + abortReason
                            + "; free disk space or pause writes, and start it again");
                case CLOSED -> throw new KvStoreException("the backup has finished or expired; start it again");
            };
        } finally {
            lock.unlock();
        }
    }

    /** Copies one page, and returns whether more remain. After a failure, reads continue from the view. */
    public boolean copyNextPage() {
        lock.lock();
        try {
            if (state != State.COPYING) {
                return false;
            }
            try {
                if (copy == null) {
                    copy = new PageFile(directory);
                }
                KvPage page = scan(lastCopiedKey);
                copy.append(lastCopiedKey, page);
                if (page.more()) {
                    lastCopiedKey = page.lastKey();
                    return true;
                }
                state = State.COPIED;
                view.close();
            } catch (IOException | KvStoreException | RuntimeException | OutOfMemoryError e) {
                state = State.COPY_FAILED;
                copyFailure = ", and the group could not be copied: " + e;
                LOG.warn(
                        "a backup reads the state file directly, because its group could not be copied: {}",
                        e.toString());
                deleteCopy();
            }
            return false;
        } finally {
            lock.unlock();
        }
    }

    /** Enforces {@link #MAX_GROWTH_BYTES} and {@link #MIN_FREE_BYTES}. Call it periodically. */
    public void limitGrowth() throws KvStoreException {
        lock.lock();
        try {
            long growth =
                    state == State.COPYING || state == State.COPY_FAILED ? view.storeFileBytes() - initialFileBytes : 0;
            long freeBytes = directory.toFile().getUsableSpace();
            if (state == State.COPY_FAILED && growth > MAX_GROWTH_BYTES) {
                abort("the state file grew by more than " + MAX_GROWTH_BYTES + " bytes");
            } else if (freeBytes < MIN_FREE_BYTES && (growth > 0 || copy != null)) {
                abort("only " + freeBytes + " bytes of the disk are free");
            }
        } finally {
            lock.unlock();
        }
    }

    /** Releases the view and the copy. Idempotent. */
    @Override
    public void close() {
        lock.lock();
        try {
            state = State.CLOSED;
            view.close();
            deleteCopy();
        } finally {
            lock.unlock();
        }
    }

    private void abort(String reason) {
        state = State.ABORTED;
        abortReason = reason + copyFailure;
        LOG.warn("a backup was ended because {}", abortReason);
        view.close();
        deleteCopy();
    }

    private KvPage scan(byte[] after) throws KvStoreException {
        return view.scan(KvQuery.Scan.of(new byte[0], after, Integer.MAX_VALUE));
    }

    private KvPage readCopy(byte[] after) throws KvStoreException {
        try {
            return requireNonNull(copy).read(after);
        } catch (IOException e) {
            throw new KvStoreException(
                    "the backup's temporary file in " + directory + " cannot be read: " + e
                            + "; check the disk, and start the backup again",
                    e);
        }
    }

    private void deleteCopy() {
        CloseHelper.quietClose(copy); // its contents are no longer needed
        copy = null;
    }
}
