package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNull;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.internal.LmdbCompaction;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StorageFullException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.UnaryOperator;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.CursorIterable;
import org.lmdbjava.LmdbException;
import org.lmdbjava.Txn;

/**
 * The state of all groups of a host. Different groups may call it concurrently; within a group, the rules of {@link
 * io.flotilla.statemachine.OnDiskStateMachine} apply. The package documentation describes the write path.
 *
 * <p>A failed write fences the store: every later call except {@link #get} throws with the original cause. A full disk
 * does not fence it: the layer stays in memory and is retried. At the memory limit, updates block until there is space
 * or the store is closed.
 */
public final class KvStore implements AutoCloseable {
    /** Above this size, an update blocks until the layer is flushed: 64 MiB, or less with a small heap. */
    static final long MAX_PENDING_BYTES =
            Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 16);

    /** A {@link PendingLayer} is flushed early at this size, because a large flush delays the Raft log's fsyncs. */
    static final long LAYER_BYTES = Math.min(4L << 20, MAX_PENDING_BYTES / 2);

    /** How often a blocked update retries the flush on a full disk. */
    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /** LMDB needs off-heap keys, and only garbage collection frees such buffers, so each thread reuses one. */
    private static final ThreadLocal<ByteView> LOOKUP_KEY =
            ThreadLocal.withInitial(() -> KvEnvironment.allocateDirect(DataKey.MAX_BYTES));

    private final KvEnvironment environment;
    private final Map<Long, GroupRecord> groups = new ConcurrentHashMap<>();

    /**
     * Writes that are not in LMDB yet. Both layers are replaced atomically, so a reader finds every value in a layer
     * or in LMDB.
     */
    private volatile Layers layers = new Layers(new PendingLayer(), null);

    /** Read lock: adding a whole batch to the active layer. Write lock: replacing or capturing that layer. */
    private final ReentrantReadWriteLock rotating = new ReentrantReadWriteLock();

    /** Held while a layer is written. */
    private final ReentrantLock flushing = new ReentrantLock();

    /** Read lock: accessing LMDB. Write lock: closing the environment. */
    private final ReentrantReadWriteLock closing = new ReentrantReadWriteLock();

    private final PageFaults faults = new PageFaults(Path.of("/proc/self/stat"));
    private final LayerFlusher flusher;
    private final ChangeHistory history = new ChangeHistory();
    private final LongAdder expiredKeys = new LongAdder();
    private final Set<Long> groupsNeedingTime = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Throwable failure;
    /** Whether the last write failed for lack of space. */
    private volatile boolean full;

    private volatile boolean closed;

    private record Layers(PendingLayer active, @Nullable PendingLayer writing) {
        /** Returns a group's writes, newest first. Only the active layer can still change, and needs a capture. */
        List<NavigableMap<DataKey, KvValue>> writesOf(
                long groupId, int generation, UnaryOperator<NavigableMap<DataKey, KvValue>> capture) {
            NavigableMap<DataKey, KvValue> newest = capture.apply(active.writesOf(groupId, generation));
            return writing == null ? List.of(newest) : List.of(newest, writing.writesOf(groupId, generation));
        }
    }

    private KvStore(KvEnvironment environment) {
        this.environment = environment;
        this.flusher = new LayerFlusher(this, faults);
    }

    /**
     * Opens or creates the store in {@code directory}. Blocks. The caller must ensure that no other process has it
     * open.
     *
     * @param identity a store that was created with another identity is refused
     */
    public static KvStore open(Path directory, String identity) throws KvStoreException {
        try {
            Files.createDirectories(directory);
        } catch (IOException e) {
            throw new KvStoreException("the directory " + directory + " cannot be created: " + e, e);
        }
        KvEnvironment environment = KvEnvironment.open(directory, identity);
        try {
            KvStore store = new KvStore(environment);
            store.loadGroups();
            store.flusher.start();
            return store;
        } catch (LmdbException e) {
            environment.close();
            throw KvEnvironment.unusable(directory, e);
        } catch (KvStoreException | RuntimeException e) {
            environment.close();
            throw e;
        }
    }

    /** Log index of the last command of a group that this store holds, in memory or on disk; 0 when there is none. */
    public long appliedIndex(long groupId) {
        return latestRecord(groupId).appliedIndex();
    }

    /** The record of a group, including its pending writes. */
    GroupRecord latestRecord(long groupId) {
        Layers now = layers;
        GroupRecord pending = now.active().records().get(groupId);
        if (pending == null && now.writing() != null) {
            pending = now.writing().records().get(groupId);
        }
        return pending != null ? pending : getOrCreateRecord(groupId);
    }

    /** The recent changes of all groups. */
    public ChangeHistory history() {
        return history;
    }

    /** The number of keys that this store's replicas have deleted at the end of their TTL, since it was opened. */
    public LongAdder expiredKeys() {
        return expiredKeys;
    }

    /** The groups whose replica has TTLs, and has not had a fresh timestamp since its state was opened or installed. */
    public Set<Long> groupsNeedingTime() {
        return groupsNeedingTime;
    }

    /** Applies writes atomically with the group's new record. {@link KvValue#ABSENT} deletes a key. */
    void update(long groupId, Map<DataKey, KvValue> writes, GroupRecord record) throws KvStoreException {
        requireUsable();
        awaitCapacity();
        rotating.readLock().lock();
        try {
            PendingLayer active = layers.active();
            writes.forEach(active::put);
            active.setRecord(groupId, record);
        } finally {
            rotating.readLock().unlock();
        }
        flusher.onLayerSize(layers.active().sizeBytes());
    }

    /**
     * Blocks while pending writes exceed the memory limit. Failing instead would quarantine the replica, although free
     * disk space is all it needs.
     */
    private void awaitCapacity() throws KvStoreException {
        while (layers.active().sizeBytes() > MAX_PENDING_BYTES) {
            try {
                flush();
            } catch (KvStoreException e) {
                if (failure != null) {
                    throw e;
                }
                LockSupport.parkNanos(this, RETRY_NS); // the next attempt throws if the store was closed meanwhile
            }
        }
    }

    /**
     * Whether an update may block on the disk. It turns true well before {@link #awaitCapacity} blocks, because other
     * groups keep adding writes. Thread safe.
     */
    boolean updateMayBlock() {
        return layers.active().sizeBytes() > MAX_PENDING_BYTES / 2;
    }

    /** Whether applied writes are held in memory because the disk is full. Thread safe. */
    public boolean isFull() {
        return full;
    }

    /** Whether {@link #get} may have to wait for the disk now. Thread safe. */
    public boolean lookupMayBlock() {
        return faults.areFrequent();
    }

    /**
     * Returns the value of a key. Thread safe.
     *
     * @throws IllegalStateException if the store is closed
     */
    KvValue get(long groupId, byte[] key) throws KvStoreException {
        if (key.length > KvCommand.MAX_KEY_BYTES) {
            return KvValue.ABSENT; // too long to have been stored
        }
        while (true) {
            GroupRecord before = getOrCreateRecord(groupId);
            KvValue value = get(new DataKey(groupId, before.generation(), key));
            if (getOrCreateRecord(groupId).generation() == before.generation()) {
                return value;
            }
        }
    }

    private KvValue get(DataKey key) throws KvStoreException {
        Layers now = layers;
        KvValue pending = now.active().get(key);
        if (pending == null && now.writing() != null) {
            pending = now.writing().get(key);
        }
        if (pending != null) {
            return pending;
        }
        closing.readLock().lock();
        try {
            requireOpen();

            try (Txn<DirectBuffer> txn = environment.beginRead()) {
                return environment.get(txn, encodeKey(key));
            }
        } finally {
            closing.readLock().unlock();
        }
    }

    /** Encodes a key into this thread's buffer, which is valid until the next call. */
    static DirectBuffer encodeKey(DataKey key) {
        ByteView buffer = LOOKUP_KEY.get();
        return new ByteView(buffer, 0, key.encode(buffer));
    }

    /**
     * Returns a point-in-time view of a group, which stays valid until it is closed. No update of the group may run
     * during the call.
     */
    public KvView freeze(long groupId) throws KvStoreException {
        return freeze(groupId, latestRecord(groupId).timeMs());
    }

    /** As {@link #freeze(long)}, with remaining TTLs counted from the group time {@code nowMs}. */
    KvView freeze(long groupId, long nowMs) throws KvStoreException {
        return view(groupId, nowMs, TreeMap::new);
    }

    /**
     * As {@link #freeze(long, long)}, without copying pending writes. No update of the group may run until it is
     * closed.
     */
    KvView liveView(long groupId, long nowMs) throws KvStoreException {
        return view(groupId, nowMs, UnaryOperator.identity());
    }

    private KvView view(long groupId, long nowMs, UnaryOperator<NavigableMap<DataKey, KvValue>> capture)
            throws KvStoreException {
        while (true) {
            int generation = getOrCreateRecord(groupId).generation();
            // The layers are read first, so any layer that was flushed before is visible in the transaction.
            List<NavigableMap<DataKey, KvValue>> pending = layers.writesOf(groupId, generation, capture);
            KvView view = new KvView(
                    this,
                    whileOpen(KvEnvironment::beginRead),
                    groupId,
                    latestRecord(groupId).inGeneration(generation),
                    nowMs,
                    pending);
            if (getOrCreateRecord(groupId).generation() == generation) {
                return view;
            }
            view.close();
        }
    }

    /**
     * Returns views of several groups, while updates may run. They share one read transaction, because LMDB has few. So
     * one thread at a time may use them, and closing one ends all.
     *
     * @param nowMs by group, the group time from which remaining TTLs are counted; not empty
     */
    public NavigableMap<Long, KvView> freezeAll(Map<Long, Long> nowMs) throws KvStoreException {
        NavigableMap<Long, KvView> views = new TreeMap<>();
        Map<Long, GroupRecord> records = new TreeMap<>();
        Txn<DirectBuffer> txn;
        rotating.writeLock().lock();
        try {
            Layers now = layers;
            nowMs.keySet().forEach(groupId -> records.put(groupId, latestRecord(groupId)));
            txn = whileOpen(KvEnvironment::beginRead);
            records.forEach((groupId, record) -> {
                var pending = now.writesOf(groupId, record.generation(), TreeMap::new);
                views.put(groupId, new KvView(this, txn, groupId, record, requireNonNull(nowMs.get(groupId)), pending));
            });
        } finally {
            rotating.writeLock().unlock();
        }
        if (records.entrySet().stream()
                .allMatch(each -> getOrCreateRecord(each.getKey()).generation()
                        == each.getValue().generation())) {
            return views;
        }
        release(txn::close); // a snapshot has replaced a group meanwhile
        return freezeAll(nowMs);
    }

    /** The size of the store's file, and the part of it that is in use, in bytes. */
    public record Usage(long fileBytes, long liveBytes) {}

    /** Measures the store's file, which does not yet include the last few seconds of writes. */
    public Usage usage() throws KvStoreException {
        return whileOpen(KvEnvironment::usage);
    }

    /** Shrinks the file of a store that is closed. The caller must hold the lock of the node's data directory. */
    public static void compact(Path directory) throws IOException {
        LmdbCompaction.rewrite(directory, KvEnvironment.DATABASES);
    }

    interface EnvironmentCall<T> {
        T on(KvEnvironment environment) throws KvStoreException;
    }

    /** Runs a call, and prevents the environment from closing until the call returns. */
    <T> T whileOpen(EnvironmentCall<T> call) throws KvStoreException {
        closing.readLock().lock();
        try {
            requireOpen();
            return call.on(environment);
        } catch (LmdbException e) {
            throw new KvStoreException("the key-value store cannot be read: " + e.getMessage(), e);
        } finally {
            closing.readLock().unlock();
        }
    }

    /** Makes all previously applied writes durable. Blocks, unless none are pending. */
    void flush() throws KvStoreException {
        flushing.lock();
        try {
            requireUsable();
            PendingLayer left = layers.writing();
            if (left != null) {
                write(left);
            }
            if (layers.active().isEmpty()) {
                return;
            }
            PendingLayer cut;
            rotating.writeLock().lock();
            try {
                cut = layers.active();
                layers = new Layers(new PendingLayer(), cut);
            } finally {
                rotating.writeLock().unlock();
            }
            write(cut);
        } finally {
            flushing.unlock();
        }
    }

    /**
     * As {@link #flush}.
     *
     * @throws StorageFullException if the disk is full
     */
    void sync() throws KvStoreException, StorageFullException {
        try {
            flush();
        } catch (KvStoreException e) {
            if (failure == null && !closed) {
                throw new StorageFullException(String.valueOf(e.getMessage()), e);
            }
            throw e;
        }
    }

    /** Returns the size of the active layer. */
    long pendingBytes() {
        return layers.active().sizeBytes();
    }

    /** Whether any applied write is not durable yet. */
    boolean hasPending() {
        Layers now = layers;
        return now.writing() != null || !now.active().isEmpty();
    }

    /** Flushes, and captures a group's current state. No update of the group may run during the call. */
    KvSnapshot prepareSnapshot(long groupId) throws KvStoreException, StorageFullException {
        sync();
        closing.readLock().lock();
        try {
            requireOpen();
            return new KvSnapshot(environment.beginRead(), groupId, getOrCreateRecord(groupId));
        } finally {
            closing.readLock().unlock();
        }
    }

    /**
     * Replaces a group's state durably. No update of the group may run during the call; lookups and other groups
     * continue.
     */
    void recover(long groupId, InputStream in, StopSignal stop) throws Exception {
        flush();
        closing.readLock().lock();
        try {
            requireOpen();
            SnapshotRecovery recovery = new SnapshotRecovery(environment, groupId, getOrCreateRecord(groupId));
            groups.put(groupId, recovery.run(in, stop));
            recovery.removePrevious();
        } catch (LmdbException e) {
            throw writeFailed(e);
        } finally {
            closing.readLock().unlock();
        }
    }

    /** Durably deletes the state of a group whose replica has left this host. */
    public void deleteGroup(long groupId) throws KvStoreException {
        if (appliedIndex(groupId) == 0) {
            return;
        }
        flush();
        closing.readLock().lock();
        try {
            requireOpen();
            SnapshotRecovery recovery = new SnapshotRecovery(environment, groupId, getOrCreateRecord(groupId));
            groups.put(groupId, recovery.installEmptyState());
            recovery.removePrevious();
        } catch (LmdbException e) {
            throw writeFailed(e);
        } finally {
            closing.readLock().unlock();
        }
    }

    /** Writes a prepared snapshot to a stream. */
    void save(KvSnapshot snapshot, OutputStream out, StopSignal stop) throws Exception {
        closing.readLock().lock();
        try {
            requireOpen();
            snapshot.save(environment, out, stop);
        } finally {
            closing.readLock().unlock();
        }
    }

    /** Releases a snapshot's read transaction. Idempotent. */
    void release(KvSnapshot snapshot) {
        release(snapshot::close);
    }

    /** Ends a read transaction, unless the environment is already closed. */
    void release(Runnable close) {
        closing.readLock().lock();
        try {
            if (!closed) {
                close.run();
            }
        } finally {
            closing.readLock().unlock();
        }
    }

    /** Flushes pending writes and closes the environment. Blocks until running lookups finish. Idempotent. */
    @Override
    public void close() throws KvStoreException {
        flusher.close();
        if (closed) {
            return;
        }
        try {
            if (failure == null) {
                flush();
            }
        } finally {
            closing.writeLock().lock();
            try {
                closed = true;
                environment.close();
            } finally {
                closing.writeLock().unlock();
            }
        }
    }

    /** Why the store is fenced; null while it is not. */
    public @Nullable Throwable failure() {
        return failure;
    }

    private void write(PendingLayer layer) throws KvStoreException {
        closing.readLock().lock();
        try {
            requireOpen();
            commit(layer);
        } catch (LmdbException e) {
            throw writeFailed(e);
        } finally {
            closing.readLock().unlock();
        }
        groups.putAll(layer.records());
        layers = new Layers(layers.active(), null);
        full = false;
    }

    private void commit(PendingLayer layer) {
        ByteView key = KvEnvironment.allocateDirect(DataKey.MAX_BYTES);
        ByteView keyView = new ByteView();
        try (Txn<DirectBuffer> txn = environment.beginWrite()) {
            for (Map.Entry<DataKey, KvValue> entry : layer.writes().entrySet()) {
                keyView.wrap(key, 0, entry.getKey().encode(key));
                environment.put(txn, keyView, entry.getValue());
            }
            layer.records().forEach((groupId, record) -> writeRecord(environment, txn, groupId, record));
            txn.commit();
        }
    }

    private KvStoreException writeFailed(LmdbException cause) {
        if (environment.isFull(cause)) {
            full = true;
            return new KvStoreException(
                    "the disk of the key-value store is full; pending writes stay in memory and will be " + "retried",
                    cause);
        }
        failure = cause;
        return fencedError(cause);
    }

    static void writeRecord(KvEnvironment environment, Txn<DirectBuffer> txn, long groupId, GroupRecord record) {
        ByteView key = KvEnvironment.allocateDirect(Long.BYTES);
        key.putLong(0, groupId, ByteOrder.BIG_ENDIAN);
        byte[] bytes = record.encode();
        ByteView value = KvEnvironment.allocateDirect(bytes.length);
        value.putBytes(0, bytes);
        environment.groups.put(txn, key, value);
    }

    private GroupRecord getOrCreateRecord(long groupId) {
        return groups.computeIfAbsent(groupId, id -> GroupRecord.NEW);
    }

    private void loadGroups() throws KvStoreException {
        try (Txn<DirectBuffer> txn = environment.beginRead();
                CursorIterable<DirectBuffer> all = environment.groups.iterate(txn)) {
            for (CursorIterable.KeyVal<DirectBuffer> each : all) {
                long groupId = each.key().getLong(0, ByteOrder.BIG_ENDIAN);
                groups.put(groupId, GroupRecord.decode(groupId, each.val()));
            }
        }
        SnapshotRecovery.removeLeftovers(environment, groups);
    }

    private void requireUsable() throws KvStoreException {
        requireOpen();
        Throwable reason = failure;
        if (reason != null) {
            throw fencedError(reason);
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the key-value store is closed");
        }
    }

    private static KvStoreException fencedError(Throwable reason) {
        return new KvStoreException(
                "the key-value store failed and accepts no more writes: " + reason.getMessage(), reason);
    }
}
