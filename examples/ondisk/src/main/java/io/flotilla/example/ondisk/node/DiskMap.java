package io.flotilla.example.ondisk.node;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.internal.ByteViewProxy;
import io.flotilla.logdb.internal.NewEnvironment;
import io.flotilla.logdb.internal.ReaderSlots;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StorageFullException;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbException;
import org.lmdbjava.LmdbNativeException;
import org.lmdbjava.SeekOp;
import org.lmdbjava.Txn;

/**
 * An LMDB map for one state machine, stored with its applied index.
 *
 * <p>Changes are buffered until {@link #sync} commits them and the index in one transaction. After a crash, the map
 * has the state of a sync, and the log has the rest. The state is in one of two databases; a snapshot is loaded into
 * the other, which then replaces it atomically.
 *
 * <p>Any thread may call {@link #get} at any time. The other methods, except {@link #save}, must not run concurrently,
 * which the engine guarantees for a state machine.
 */
public final class DiskMap implements AutoCloseable {
    /** LMDB's limit on the key size. */
    public static final int MAX_KEY_BYTES = 511;

    /** Buffered changes above this size trigger a sync. It also bounds each transaction that loads a snapshot. */
    private static final long MAX_PENDING_BYTES = 16L << 20;

    /** The size of the memory map, which reserves only address space. */
    private static final long MAP_BYTES = 64L << 30;

    private static final int MAX_READERS = 512;
    private static final int MAX_VALUE_BYTES = 1 << 20;
    private static final int END = -1;
    private static final long FULL_BELOW_BYTES = 1L << 20;
    private static final Set<Integer> FULL_CODES = Set.of(28, 122); // ENOSPC, EDQUOT

    private static final ThreadLocal<ByteView> KEY =
            ThreadLocal.withInitial(() -> new ByteView(ByteBuffer.allocateDirect(MAX_KEY_BYTES)));

    private final Path directory;
    private final Env<DirectBuffer> env;

    /** Two databases. One holds the state; the other is empty, or is being filled from a snapshot. */
    private final List<Dbi<DirectBuffer>> slots;

    /**
     * A database with one record: the number of the slot that holds the state (1 byte), and the applied index (8
     * bytes).
     */
    private final Dbi<DirectBuffer> head;

    /** Buffered changes; {@code Optional.empty()} marks a deletion. */
    private final Map<ByteBuffer, Optional<byte[]>> pending = new ConcurrentHashMap<>();

    private final AtomicLong pendingBytes = new AtomicLong();
    private long appliedIndex;
    private long writtenIndex;

    /** Snapshots that are prepared but not written. */
    private final Set<Snapshot> snapshots = ConcurrentHashMap.newKeySet();

    /** Read lock: a lookup in the file. Write lock: closing it. */
    private final ReentrantReadWriteLock closing = new ReentrantReadWriteLock();

    private boolean closed;

    /** A point-in-time view of the map. */
    public static final class Snapshot {
        private final Txn<DirectBuffer> txn;

        private Snapshot(Txn<DirectBuffer> txn) {
            this.txn = txn;
        }
    }

    private record Head(int slot, long appliedIndex) {}

    private DiskMap(Path directory, Env<DirectBuffer> env) {
        this.directory = directory;
        this.env = env;
        slots = List.of(
                env.dbiBuilder()
                        .name("a")
                        .defaultComparator()
                        .flags(DbiFlags.MDB_CREATE)
                        .open(),
                env.dbiBuilder()
                        .name("b")
                        .defaultComparator()
                        .flags(DbiFlags.MDB_CREATE)
                        .open());
        head = env.dbiBuilder()
                .name("head")
                .defaultComparator()
                .flags(DbiFlags.MDB_CREATE)
                .open();
        try (Txn<DirectBuffer> txn = env.txnWrite()) {
            Head found = readHead(txn);
            slots.get(1 - found.slot()).drop(txn); // discards any partly loaded snapshot
            appliedIndex = found.appliedIndex();
            writtenIndex = appliedIndex;
            txn.commit();
        }
        env.sync(true); // a killed process may have left unsynced writes in the page cache
    }

    /** Opens or creates the map in {@code directory}, which no other process may have open. Blocks. */
    public static DiskMap open(Path directory) throws IOException {
        Files.createDirectories(directory);
        try {
            NewEnvironment.makeIfAbsent(directory, "data.mdb", 0600);
            ReaderSlots.prepare(directory, MAX_READERS);
            Env<DirectBuffer> env = Env.builder(ByteViewProxy.INSTANCE)
                    .mapSize(MAP_BYTES)
                    .maxDbs(3)
                    .maxReaders(MAX_READERS)
                    .flags(EnvFlags.MDB_NOTLS)
                    .open(directory);
            try {
                return new DiskMap(directory, env);
            } catch (LmdbException e) {
                env.close();
                throw e;
            }
        } catch (LmdbException e) {
            throw new IOException("the state in " + directory + " cannot be opened: " + e.getMessage(), e);
        }
    }

    /** The index of the last command applied to this map; 0 if there is none. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /** Whether enough is pending that {@link #applied} may soon write to disk. Thread safe. */
    public boolean isNearlyFull() {
        return pendingBytes.get() > MAX_PENDING_BYTES / 2;
    }

    /**
     * Returns the value of a key, or null.
     *
     * @throws IllegalStateException if the map is closed
     */
    public byte @Nullable [] get(byte[] key) {
        requireKey(key);
        Optional<byte[]> waiting = pending.get(ByteBuffer.wrap(key));
        closing.readLock().lock();
        try {
            if (closed) {
                throw new IllegalStateException("the state in " + directory + " is closed");
            }
            if (waiting != null) {
                return waiting.orElse(null);
            }
            try (Txn<DirectBuffer> txn = env.txnRead()) {
                DirectBuffer found = slots.get(readHead(txn).slot()).get(txn, toDirectBuffer(key));
                return found == null ? null : bytes(found);
            }
        } finally {
            closing.readLock().unlock();
        }
    }

    /**
     * Stores a value.
     *
     * @throws IllegalArgumentException if the key is empty or too long
     */
    public void put(byte[] key, byte[] value) {
        change(key, Optional.of(value));
    }

    /** Deletes a key if it exists. Throws as {@link #put} does. */
    public void remove(byte[] key) {
        change(key, Optional.empty());
    }

    private void change(byte[] key, Optional<byte[]> value) {
        requireKey(key);
        pending.put(ByteBuffer.wrap(key), value);
        pendingBytes.addAndGet(key.length + value.map(bytes -> bytes.length).orElse(0));
    }

    /** Records that all commands up to {@code index} are applied. */
    public void applied(long index) {
        appliedIndex = index;
        if (pendingBytes.get() > MAX_PENDING_BYTES) {
            try {
                sync();
            } catch (StorageFullException e) {
                // The buffer cannot keep growing: the log is on the same full disk, and accepts no more commands. The
                // engine retries the sync.
                return;
            }
        }
    }

    /**
     * Makes all applied changes durable.
     *
     * @throws StorageFullException if the disk is full; the changes stay buffered
     */
    public void sync() throws StorageFullException {
        if (appliedIndex == writtenIndex) {
            return;
        }
        try (Txn<DirectBuffer> txn = env.txnWrite()) {
            Head now = new Head(readHead(txn).slot(), appliedIndex);
            pending.forEach(
                    (key, value) -> write(txn, slots.get(now.slot()), bytes(new ByteView(key)), value.orElse(null)));
            write(txn, now);
            txn.commit();
        } catch (LmdbException e) {
            if (isFull(e)) {
                throw new StorageFullException("no space for the state in " + directory, e);
            }
            throw e;
        }
        writtenIndex = appliedIndex;
        pendingBytes.set(0);
        pending.clear(); // after the commit, so that a reader finds every value here or in LMDB
    }

    /** Captures the current state for {@link #save}. */
    public Snapshot snapshot() throws StorageFullException {
        sync();
        Snapshot snapshot = new Snapshot(env.txnRead());
        snapshots.add(snapshot);
        return snapshot;
    }

    /**
     * Writes a snapshot, once. Changes may be made meanwhile.
     *
     * <pre>
     *   applied index i64, then for each key its length i32, the key, the value's length i32, the value;
     *   -1 as i32 at the end
     * </pre>
     */
    public void save(Snapshot snapshot, OutputStream out, StopSignal stop) throws Exception {
        DataOutputStream data = new DataOutputStream(new BufferedOutputStream(out));
        try (Txn<DirectBuffer> txn = snapshot.txn) {
            Head then = readHead(txn);
            data.writeLong(then.appliedIndex());
            try (Cursor<DirectBuffer> cursor = slots.get(then.slot()).openCursor(txn)) {
                for (boolean more = cursor.seek(SeekOp.MDB_FIRST); more; more = cursor.seek(SeekOp.MDB_NEXT)) {
                    stop.throwIfStopped();
                    writeBytes(data, bytes(cursor.key()));
                    writeBytes(data, bytes(cursor.val()));
                }
            }
            data.writeInt(END);
            data.flush();
        } finally {
            snapshots.remove(snapshot);
        }
    }

    /** Replaces the state with a snapshot from {@link #save}, atomically and durably. */
    public void recover(InputStream in, StopSignal stop) throws Exception {
        DataInputStream data = new DataInputStream(new BufferedInputStream(in));
        long index = data.readLong();
        int previous;
        try (Txn<DirectBuffer> txn = env.txnWrite()) {
            previous = readHead(txn).slot();
            slots.get(1 - previous).drop(txn);
            txn.commit();
        }
        boolean more = true;
        while (more) {
            try (Txn<DirectBuffer> txn = env.txnWrite()) {
                more = copyBatch(data, txn, slots.get(1 - previous), stop);
                txn.commit();
            }
        }
        try (Txn<DirectBuffer> txn = env.txnWrite()) {
            write(txn, new Head(1 - previous, index));
            slots.get(previous).drop(txn);
            txn.commit();
        }
        appliedIndex = index;
        writtenIndex = index;
        pendingBytes.set(0);
        pending.clear();
    }

    /** Copies pairs in one transaction. Returns false at the end of the stream. */
    private static boolean copyBatch(
            DataInputStream data, Txn<DirectBuffer> txn, Dbi<DirectBuffer> slot, StopSignal stop) throws Exception {
        for (long copied = 0; copied < MAX_PENDING_BYTES; ) {
            stop.throwIfStopped();
            int keyLength = data.readInt();
            if (keyLength == END) {
                return false;
            }
            byte[] key = readBytes(data, keyLength, 1, MAX_KEY_BYTES);
            byte[] value = readBytes(data, data.readInt(), 0, MAX_VALUE_BYTES);
            write(txn, slot, key, value);
            copied += key.length + value.length;
        }
        return true;
    }

    /** Closes the map, after which lookups throw. Unsynced changes are dropped, because the log has them. */
    @Override
    public void close() {
        closing.writeLock().lock();
        try {
            if (!closed) {
                closed = true;
                snapshots.forEach(snapshot -> snapshot.txn.close());
                env.close();
                ReaderSlots.release(directory);
            }
        } finally {
            closing.writeLock().unlock();
        }
    }

    private Head readHead(Txn<DirectBuffer> txn) {
        DirectBuffer found = head.get(txn, toDirectBuffer(new byte[1]));
        if (found == null) {
            return new Head(0, 0);
        }
        ByteBuffer record = ByteBuffer.wrap(bytes(found));
        return new Head(record.get(), record.getLong());
    }

    private void write(Txn<DirectBuffer> txn, Head now) {
        ByteBuffer record = ByteBuffer.allocate(1 + Long.BYTES);
        record.put((byte) now.slot()).putLong(now.appliedIndex());
        write(txn, head, new byte[1], record.array());
    }

    private static void write(Txn<DirectBuffer> txn, Dbi<DirectBuffer> slot, byte[] key, byte @Nullable [] value) {
        if (value == null) {
            slot.delete(txn, toDirectBuffer(key));
        } else {
            ((ByteView) slot.reserve(txn, toDirectBuffer(key), value.length)).putBytes(0, value);
        }
    }

    private boolean isFull(LmdbException failure) {
        return failure instanceof Env.MapFullException
                || (failure instanceof LmdbNativeException e && FULL_CODES.contains(e.resultCode()))
                || directory.toFile().getUsableSpace() < FULL_BELOW_BYTES; // a full disk can cause a short write
    }

    private static void requireKey(byte[] key) {
        if (key.length < 1 || key.length > MAX_KEY_BYTES) {
            throw new IllegalArgumentException("a key must have 1 to " + MAX_KEY_BYTES + " bytes, not " + key.length);
        }
    }

    private static DirectBuffer toDirectBuffer(byte[] key) {
        ByteView direct = KEY.get();
        direct.putBytes(0, key);
        return new ByteView(direct, 0, key.length);
    }

    private static byte[] bytes(DirectBuffer buffer) {
        byte[] bytes = new byte[buffer.capacity()];
        buffer.getBytes(0, bytes);
        return bytes;
    }

    private static void writeBytes(DataOutputStream data, byte[] bytes) throws IOException {
        data.writeInt(bytes.length);
        data.write(bytes);
    }

    private static byte[] readBytes(DataInputStream data, int length, int lowest, int highest) throws IOException {
        if (length < lowest || length > highest) {
            throw new IOException("the snapshot has a field of " + length + " bytes; expected " + lowest + " to "
                    + highest + " bytes");
        }
        byte[] bytes = new byte[length];
        data.readFully(bytes);
        return bytes;
    }
}
