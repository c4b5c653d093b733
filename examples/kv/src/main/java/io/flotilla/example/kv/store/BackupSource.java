package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;
import org.agrona.CloseHelper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of groups that a client downloads at its own pace. An open {@link KvView} keeps LMDB from reusing any page,
 * so the state file grows with every write. This class copies the views to one temporary file and closes them. Thread
 * safe. Its methods may wait for the disk.
 */
public final class BackupSource implements AutoCloseable {
    /** If the view cannot be copied, the backup ends once the state file has grown by this much. */
    static final long MAX_GROWTH_BYTES = 64L << 20;

    /** With less free space, a backup that takes any space ends, so that writes keep working. */
    static final long MIN_FREE_BYTES = 128L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(BackupSource.class);

    private final KvStore store;
    private final Path directory;
    private final long initialFileBytes;
    private final Map<Long, Captured> captured = new TreeMap<>();

    /** Guards the fields below. It is fair, so that a read waits for one page of the copy at most. */
    private final ReentrantLock lock = new ReentrantLock(true);

    /** By group; empty once they are closed. */
    private final NavigableMap<Long, KvView> views;

    /** The groups that the client has not finished, and those of them that are not in the copy yet. */
    private final Set<Long> unread;

    private final NavigableSet<Long> uncopied;

    /** Null before the copy begins, and after it has failed. */
    private @Nullable PageFile copy;

    /** Within the first of {@link #uncopied}. */
    private byte[] lastCopiedKey = {};

    private String copyFailure = "";
    private String abortReason = "";
    private State state = State.COPYING;

    /** The log index of a group's state, and a bound on its revisions. */
    public record Captured(long appliedIndex, long highestRevision) {}

    private enum State {
        COPYING,
        COPIED,
        COPY_FAILED,
        ABORTED,
        CLOSED
    }

    /**
     * Captures the current state of groups. The temporary file goes into {@code directory}.
     *
     * @param nowMs see {@link KvStore#freezeAll}
     */
    public BackupSource(KvStore store, Map<Long, Long> nowMs, Path directory) throws KvStoreException {
        this.store = store;
        this.directory = directory;
        this.initialFileBytes = store.usage().fileBytes();
        this.views = store.freezeAll(nowMs);
        this.unread = new HashSet<>(views.keySet());
        this.uncopied = new TreeSet<>(views.keySet());
        views.forEach((group, view) -> captured.put(group, new Captured(view.appliedIndex(), view.highestRevision())));
    }

    /** Returns what was captured, by group. */
    public Map<Long, Captured> captured() {
        return Collections.unmodifiableMap(captured);
    }

    /** Returns the next items after a key, or the first items if it is empty. */
    public KvPage read(long group, byte[] after) throws KvStoreException {
        lock.lock();
        try {
            if (!unread.contains(group)) {
                throw new KvStoreException("the backup has no group " + group + " left to read; start it again");
            }
            return switch (state) {
                case COPYING, COPY_FAILED -> scan(group, after);
                case COPIED -> readCopy(group, after);
                case ABORTED ->
                    throw new KvStoreException("the backup was ended because " + abortReason
                            + "; free disk space or pause writes, and start it again");
                case CLOSED -> throw new KvStoreException("the backup has finished or expired; start it again");
            };
        } finally {
            lock.unlock();
        }
    }

    /** Notes that the client has all of a group, which then needs no copy. Returns whether that was the last one. */
    public boolean finish(long group) {
        lock.lock();
        try {
            if (!uncopied.isEmpty() && uncopied.first() == group) {
                lastCopiedKey = new byte[0];
            }
            uncopied.remove(group);
            unread.remove(group);
            return unread.isEmpty();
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
                if (!uncopied.isEmpty()) {
                    copyPageOf(uncopied.first());
                }
                if (!uncopied.isEmpty()) {
                    return true;
                }
                state = State.COPIED;
                closeViews();
            } catch (IOException | KvStoreException | RuntimeException | OutOfMemoryError e) {
                state = State.COPY_FAILED;
                copyFailure = ", and the groups could not be copied: " + e;
                LOG.warn(
                        "a backup reads the state file directly, because its groups could not be copied: {}",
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
            long growth = state == State.COPYING || state == State.COPY_FAILED
                    ? store.usage().fileBytes() - initialFileBytes
                    : 0;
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
            closeViews();
            deleteCopy();
        } finally {
            lock.unlock();
        }
    }

    private void abort(String reason) {
        state = State.ABORTED;
        abortReason = reason + copyFailure;
        LOG.warn("a backup was ended because {}", abortReason);
        closeViews();
        deleteCopy();
    }

    private void copyPageOf(long group) throws IOException, KvStoreException {
        if (copy == null) {
            copy = new PageFile(directory);
        }
        KvPage page = scan(group, lastCopiedKey);
        copy.append(group, lastCopiedKey, page);
        lastCopiedKey = page.more() ? page.lastKey() : new byte[0];
        if (!page.more()) {
            uncopied.remove(group);
        }
    }

    private void closeViews() {
        views.values().forEach(KvView::close);
        views.clear();
    }

    private KvPage scan(long group, byte[] after) throws KvStoreException {
        return requireNonNull(views.get(group)).scan(KvQuery.Scan.of(new byte[0], after, Integer.MAX_VALUE));
    }

    private KvPage readCopy(long group, byte[] after) throws KvStoreException {
        try {
            return requireNonNull(copy).read(group, after);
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
