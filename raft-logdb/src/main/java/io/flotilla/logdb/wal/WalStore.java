package io.flotilla.logdb.wal;

import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.logdb.store.StoreHeader;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogDbException.Reason;
import io.flotilla.spi.StoreFullException;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Adds a write-ahead log (WAL) to a backing store. A small transaction becomes durable with one write and one fsync of
 * a WAL file. One file is checkpointed into the backing store in the background while the other fills. A large
 * transaction goes directly to the backing store, together with all pending changes.
 *
 * <p>Every transaction writes the header with its commit number ({@link StoreHeader#commit}). The backing store's
 * header therefore tells which WAL records are obsolete.
 *
 * <p>The WAL is created after the first few commits. It is bypassed whenever the backing store cannot reserve space for
 * all of it, so a checkpoint or a replay always has space.
 *
 * <p>Read transactions access only chunks, which are immutable, and metadata records. Other keys are read by the
 * writer, or during recovery when nothing is pending.
 */
public final class WalStore implements OrderedStore {
    /**
     * When what goes where.
     *
     * @param directCommits after which a store gets files: one that is only looked at, or mended, needs none
     * @param fileBytes length of each file
     * @param smallBytes largest transaction that goes into one, by what the journal says at its beginning: its blocks and 64 KiB
     * @param takenBytes what gathers before it is taken in
     */
    public record Limits(int directCommits, int fileBytes, int smallBytes, int takenBytes) {
        public static final Limits DEFAULT = new Limits(16, 4 << 20, 128 << 10, 1 << 20);

        /** Without commit files, unless the store has them. */
        public static final Limits NO_FILES =
                new Limits(Integer.MAX_VALUE, DEFAULT.fileBytes, DEFAULT.smallBytes, DEFAULT.takenBytes);
    }

    private final OrderedStore backingStore;
    private final WalFiles files;
    private final Background background;
    private final Limits limits;
    private final ByteBuffer record;

    /** For keys, in memory that the store behind can take them from; used by whoever writes there. */
    private final UnsafeBuffer scratch = new UnsafeBuffer(ByteBuffer.allocateDirect(JournalLayout.MAX_KEY_LENGTH + 1));

    /** Replaced by the writer, but for the end of what is being taken in: until then nobody else writes to the store behind. */
    private volatile PendingChanges waiting = new PendingChanges(null, new Changes());

    /** Why nothing more is written or read; null while all is well. */
    private volatile @Nullable LogDbException failure;

    /** True if the store behind has room for all that can wait. */
    private volatile boolean hasRoom;

    /** Of the files, once they are made; 0 before. */
    private volatile long madeId;

    /** What headers say of the files: whether they are in use shows after a commit behind. */
    private long fileId;

    /** True once a commit of this process behind names the files: before that nothing in them would be looked for. */
    private boolean inUse;

    /** Where the next record goes. */
    private int file;

    private int position;

    /** True from the beginning of a transaction behind to its commit: if it found no space, the next one has to make some there. */
    private boolean refused;

    private int directCommits;

    /** How many of them bring the files, the next time that they are tried. */
    private int makesFilesAt;

    private long fileCommits;

    /** What readers of figures see of it. */
    private volatile long commitsInFiles;

    private WalStore(OrderedStore backingStore, WalFiles files, Background background, Limits limits) {
        this.backingStore = backingStore;
        this.files = files;
        this.background = background;
        this.limits = limits;
        makesFilesAt = limits.directCommits;
        record = ByteBuffer.allocateDirect(limits.smallBytes);
    }

    /**
     * Opens a store that belongs to this one from now on, as the files do; takes in what was in the files alone. The first commit goes behind: a record that was
     * torn when power failed may have its number, and is old from then on, whatever the disk makes of it later.
     */
    public static WalStore open(OrderedStore behind, WalFiles files, Background background, Limits limits)
            throws LogDbException {
        WalStore store = new WalStore(behind, files, background, limits);
        long fileId = new CommitRecovery(behind, files, store.scratch).run();
        store.madeId = fileId;
        store.fileId = fileId;
        return store;
    }

    @Override
    public String name() {
        return backingStore.name();
    }

    @Override
    public Read beginRead() throws LogDbException {
        checkUsable();
        PendingChanges now = waiting; // before the view behind, which then has at least what is missing here
        Read view = backingStore.beginRead();
        return now.isEmpty() ? view : new OverlayView(now, view);
    }

    @Override
    public Write beginWrite(long bytes, boolean makesSpace) throws LogDbException {
        checkUsable();
        if (inUse && !refused && bytes <= limits.smallBytes) {
            if (!hasRoom && waiting.isEmpty()) {
                hasRoom = backingStore.reserve(roomNeeded(), false);
            }
            if (hasRoom) {
                return new Small(makesSpace);
            }
        }
        return beginBehind(bytes, makesSpace);
    }

    @Override
    public boolean reserve(long bytes, boolean grows) throws LogDbException {
        return backingStore.reserve(bytes, grows);
    }

    @Override
    public long commitFileId() {
        return fileId;
    }

    @Override
    public long flushes(long commits) {
        long inFiles = Math.min(commits, commitsInFiles);
        return inFiles + backingStore.flushes(commits - inFiles);
    }

    @Override
    public int room(int keyLength, int valueLength) {
        return backingStore.room(keyLength, valueLength);
    }

    @Override
    public long fileBytes() {
        return backingStore.fileBytes() + (madeId == 0 ? 0 : (long) WalFiles.COUNT * files.fileBytes());
    }

    @Override
    public void close() {
        try {
            background.close();
        } finally {
            backingStore.close();
            files.close();
        }
    }

    /** Begins a transaction of the store behind, with all that waits. */
    private Write beginBehind(long bytes, boolean makesSpace) throws LogDbException {
        awaitCheckpoint();
        hasRoom = false;
        refused = true;
        fileId = madeId;
        PendingChanges now = waiting;
        Write txn = backingStore.beginWrite(bytes + now.cost(), makesSpace);
        if (now.isEmpty()) {
            return new Direct(txn);
        }
        try {
            now.applyTo(txn, scratch);
            return new Direct(txn);
        } catch (LogDbException | RuntimeException e) {
            txn.close();
            throw e;
        }
    }

    /** A transaction of the store behind is durable: nothing waits. */
    private void onCommittedBehind() {
        waiting = new PendingChanges(null, new Changes());
        position = 0;
        inUse = fileId != 0;
        refused = false;
        directCommits++;
        if (madeId == 0 && directCommits == makesFilesAt) {
            makesFilesAt *= 2;
            background.start(this::makeFiles);
        }
    }

    private void makeFiles() {
        if (madeId != 0) {
            return; // by the try before this one, which took long
        }
        try {
            madeId = files.make();
        } catch (IOException e) {
            // the disk is full, perhaps: the store works without, and tries again
        }
    }

    /** Makes a transaction durable in the file; false if the disk has no room for it there. */
    private boolean append(Changes changes) throws LogDbException {
        DirectBuffer header = changes.get(new byte[] {JournalLayout.HEADER_KEY});
        if (header == null) {
            throw new IllegalStateException("the transaction did not write the header with its commit number");
        }
        long number = StoreHeader.check(header, name()).commit();
        CommitRecord.encode(changes, fileId, number, record);
        int length = record.remaining();
        try {
            files.write(file, position, record);
            files.flush(file);
        } catch (WalFiles.Full e) {
            return false;
        } catch (IOException e) {
            LogDbException fenced = new LogDbException(
                    Reason.FENCED,
                    files.name(file) + ": a write or flush failed, so the store accepts no more writes: "
                            + e.getMessage(),
                    e);
            failure = fenced;
            throw fenced;
        }
        position += length;
        commitsInFiles = ++fileCommits;
        waiting.newer().addAll(changes);
        if (waiting.newer().cost() >= limits.takenBytes && waiting.older() == null) {
            checkpoint();
        }
        return true;
    }

    /** Makes room for a record; false if what is older cannot be taken in, for want of space. */
    private boolean makeRoom(long bytes) throws LogDbException {
        if (position + bytes <= files.fileBytes()) {
            return true;
        }
        awaitCheckpoint();
        if (waiting.older() != null) {
            return false;
        }
        checkpoint();
        return true;
    }

    /** Lets the store behind take in what has gathered, while the other file fills: all in that one is taken in. */
    private void checkpoint() {
        Changes older = waiting.newer();
        waiting = new PendingChanges(older, new Changes());
        file = 1 - file;
        position = 0;
        background.start(() -> checkpoint(older));
    }

    private void checkpoint(Changes older) {
        try {
            try (Write txn = backingStore.beginWrite(older.cost(), true)) {
                older.applyTo(txn, scratch);
                txn.commit();
            }
            hasRoom = backingStore.reserve(roomNeeded(), true);
            waiting = new PendingChanges(null, waiting.newer()); // last: from here on the writer may write behind
        } catch (StoreFullException e) {
            hasRoom = false; // it stays where it is, and the next transaction goes behind with it
        } catch (LogDbException e) {
            failure = e;
        } catch (RuntimeException e) {
            failure = new LogDbException(Reason.FENCED, name() + ": checkpointing the write-ahead log failed: " + e, e);
        }
    }

    /** Returns when nobody else writes to the store behind. */
    private void awaitCheckpoint() throws LogDbException {
        if (waiting.older() != null) {
            background.await();
        }
        checkUsable();
    }

    private void checkUsable() throws LogDbException {
        LogDbException why = failure;
        if (why != null) {
            throw new LogDbException(why.reason(), String.valueOf(why.getMessage()), why);
        }
    }

    /** For all that fits the files, and a quarter more for the pages that lead there. */
    private long roomNeeded() {
        return (long) WalFiles.COUNT * files.fileBytes() * 5 / 4;
    }

    /** A transaction for a file: kept in memory until its commit, which finds out whether it is as small as was said. */
    private final class Small implements Write {
        private final boolean makesSpace;
        private final Changes changes = new Changes();
        private final PendingChanges before = waiting;

        /** Begun when it is asked for something that is neither changed nor waits. */
        private @Nullable Read view;

        private Small(boolean makesSpace) {
            this.makesSpace = makesSpace;
        }

        @Override
        public @Nullable DirectBuffer get(DirectBuffer key, int keyLength) throws LogDbException {
            byte[] bytes = Changes.copy(key, keyLength);
            if (changes.touches(bytes)) {
                return changes.get(bytes);
            }
            Changes last = before.lastToTouch(bytes);
            if (last != null) {
                return last.get(bytes);
            }
            Read present = view;
            if (present == null) {
                present = backingStore.beginRead();
                view = present;
            }
            return present.get(key, keyLength);
        }

        @Override
        public void prefetch(DirectBuffer value, int offset, int length) {
            if (view != null) {
                view.prefetch(value, offset, length);
            }
        }

        @Override
        public void scan(DirectBuffer from, int keyLength, Visitor visitor) {
            throw OverlayView.scansNothing();
        }

        @Override
        public MutableDirectBuffer put(DirectBuffer key, int keyLength, int length) {
            return changes.put(Changes.copy(key, keyLength), length);
        }

        @Override
        public MutableDirectBuffer append(DirectBuffer key, int keyLength, int length) {
            return put(key, keyLength, length);
        }

        @Override
        public void delete(DirectBuffer key, int keyLength) {
            changes.delete(Changes.copy(key, keyLength));
        }

        @Override
        public void commit() throws LogDbException {
            close();
            long bytes = CommitRecord.room(changes);
            boolean fits = bytes <= Math.min(record.capacity(), files.fileBytes());
            if (fits && makeRoom(bytes) && WalStore.this.append(changes)) {
                return;
            }
            try (Write txn = beginBehind(changes.cost(), makesSpace)) {
                changes.applyTo(txn, scratch);
                txn.commit();
            }
        }

        @Override
        public void close() {
            Read present = view;
            view = null;
            if (present != null) {
                present.close();
            }
        }
    }

    /** A transaction of the store behind. */
    private final class Direct implements Write {
        private final Write txn;

        private Direct(Write txn) {
            this.txn = txn;
        }

        @Override
        public @Nullable DirectBuffer get(DirectBuffer key, int keyLength) throws LogDbException {
            return txn.get(key, keyLength);
        }

        @Override
        public void prefetch(DirectBuffer value, int offset, int length) {
            txn.prefetch(value, offset, length);
        }

        @Override
        public void scan(DirectBuffer from, int keyLength, Visitor visitor) throws LogDbException {
            txn.scan(from, keyLength, visitor);
        }

        @Override
        public MutableDirectBuffer put(DirectBuffer key, int keyLength, int length) throws LogDbException {
            return txn.put(key, keyLength, length);
        }

        @Override
        public MutableDirectBuffer append(DirectBuffer key, int keyLength, int length) throws LogDbException {
            return txn.append(key, keyLength, length);
        }

        @Override
        public void delete(DirectBuffer key, int keyLength) throws LogDbException {
            txn.delete(key, keyLength);
        }

        @Override
        public void commit() throws LogDbException {
            txn.commit();
            onCommittedBehind();
        }

        @Override
        public void close() {
            txn.close();
        }
    }
}
