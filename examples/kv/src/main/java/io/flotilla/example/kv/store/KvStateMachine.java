package io.flotilla.example.kv.store;

import io.flotilla.StateHash;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StorageFullException;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The state machine of one group, backed by the host's {@link KvStore}, which outlives it. Commands are {@link
 * KvCommand}s, {@link KvBatch}es and {@link KvTxn}s; queries are {@link KvQuery}s.
 */
public final class KvStateMachine implements OnDiskStateMachine<KvSnapshot>, TimedStateMachine {
    /** How long expiry waits after a time without a leader, so that clients can renew their keys. */
    private static final long GRACE_MS = 5_000;

    private final KvStore store;
    private final long groupId;

    /**
     * Snapshots that are prepared but not written. They are closed with the state machine, because each keeps LMDB
     * from reusing old pages.
     */
    private final Set<KvSnapshot> prepared = ConcurrentHashMap.newKeySet();

    /** Excludes updates during lookups of several keys, which must see each batch atomically. */
    private final Object updating = new Object();

    private final Deadlines deadlines;
    private volatile Timestamp last = new Timestamp(0, System.nanoTime());
    private volatile long writtenIndex;
    private volatile boolean closed;
    private boolean hasRequestedTime;

    /** The group time of an entry, and the local time at which it was applied. */
    private record Timestamp(long timeMs, long appliedNs) {}

    public KvStateMachine(KvStore store, long groupId) {
        this.store = store;
        this.groupId = groupId;
        this.deadlines = new Deadlines(store, groupId);
    }

    @Override
    public long open(StopSignal stop) throws KvStoreException {
        load();
        return store.appliedIndex(groupId);
    }

    private void load() throws KvStoreException {
        GroupRecord record = store.latestRecord(groupId);
        last = new Timestamp(record.timeMs(), System.nanoTime());
        writtenIndex = record.appliedIndex();
        deadlines.load();
        store.history().ofReplica(groupId).reset(record.changedIndex(), record.appliedIndex());
        hasRequestedTime = false;
        requestTimeOnce();
    }

    /** A timestamp that was loaded or replayed can be of any age, so {@link #nowMs} needs a new one. */
    private void requestTimeOnce() {
        if (!hasRequestedTime && !deadlines.isEmpty()) {
            hasRequestedTime = true;
            store.groupsNeedingTime().add(groupId);
        }
    }

    @Override
    public void update(CommandBatch batch) throws KvStoreException {
        synchronized (updating) {
            CommandRun run = new CommandRun(store, groupId, deadlines);
            last = new Timestamp(run.apply(batch), System.nanoTime());
            if (run.hasChangedKeys()) {
                writtenIndex = batch.lastIndex();
            }
            requestTimeOnce();
        }
    }

    @Override
    public void onTimer(Command timer) throws KvStoreException {
        synchronized (updating) {
            new CommandRun(store, groupId, deadlines).expire(timer);
            last = new Timestamp(timer.timeMs(), System.nanoTime());
        }
    }

    @Override
    public long lastTimeMs() {
        return last.timeMs;
    }

    @Override
    public long nextDeadlineMs() {
        return deadlines.nextMs();
    }

    @Override
    public long timerGraceMs() {
        return GRACE_MS;
    }

    /** A group needs no time until its first TTL or transaction. */
    @Override
    public boolean startsTimeAutomatically() {
        return false;
    }

    /** Estimates the group time. An entry is applied after it got its timestamp, so the estimate does not run ahead. */
    private long nowMs() {
        Timestamp anchor = last;
        return anchor.timeMs + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - anchor.appliedNs);
    }

    private KvValue get(byte[] key) throws KvStoreException {
        KvValue value = store.get(groupId, key);
        return value.hasTtl() ? value.relativeTo(nowMs()) : value;
    }

    @Override
    public boolean updateMayBlock() {
        return store.updateMayBlock() || store.lookupMayBlock(); // conditions and batches read the store
    }

    @Override
    public boolean lookupMayBlock(Object query) {
        boolean oneKey = query instanceof KvQuery.Get
                || query instanceof KvQuery.SmallGet
                || (query instanceof byte[] bytes && bytes.length > 0 && (bytes[0] == 'G' || bytes[0] == 'g'));
        return oneKey
                ? store.lookupMayBlock()
                : !(query instanceof KvQuery.Applied || query instanceof KvQuery.ReadProgress);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // as StateHash.QUERY specifies
    public Object lookup(Object query) throws KvStoreException {
        if (closed) {
            throw new IllegalStateException("the state machine of group " + groupId + " is closed");
        }
        if (query == StateHash.QUERY) {
            KvView view = freeze();
            return (StateHash) stop -> {
                try (view) {
                    return view.hash(stop);
                }
            };
        }
        if (query instanceof byte[] bytes) {
            KvQuery decoded = KvQuery.decode(bytes);
            if (decoded instanceof KvQuery.Applied) {
                return new KvPage(List.of(), false, position()).encode();
            }
            if (decoded instanceof KvQuery.SmallGet small) {
                KvValue found = get(small.key());
                return new KvPage(
                                small.accepts(found) ? List.of(new KvPage.Item(new byte[0], found)) : List.of(), false)
                        .encode();
            }
            return decoded instanceof KvQuery.Get get
                    ? new KvPage(List.of(new KvPage.Item(new byte[0], get(get.key()))), false).encode()
                    : lookup(decoded);
        }
        if (!(query instanceof KvQuery known)) {
            throw new IllegalArgumentException("the query must be a KvQuery, not " + query.getClass());
        }
        if (known instanceof KvQuery.Get get) {
            return get(get.key());
        }
        if (known instanceof KvQuery.SmallGet small) {
            return Optional.of(get(small.key())).filter(small::accepts);
        }
        if (known instanceof KvQuery.Gets gets) {
            return read(gets).encode();
        }
        if (known instanceof KvQuery.Scan || known instanceof KvQuery.SmallScan) {
            synchronized (updating) {
                try (KvView view = store.liveView(groupId, nowMs())) {
                    return (known instanceof KvQuery.Scan scan ? view.scan(scan) : view.scan((KvQuery.SmallScan) known))
                            .encode();
                }
            }
        }
        if (known instanceof KvQuery.Offset) {
            GroupRecord record = store.latestRecord(groupId);
            return ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(record.appliedIndex())
                    .putLong(record.revisionOffset())
                    .array();
        }
        return known instanceof KvQuery.ReadProgress ? new KvQuery.Progress(writtenIndex, nowMs()) : position();
    }

    private long position() {
        return store.history().positionOf(groupId, store.appliedIndex(groupId));
    }

    private KvPage read(KvQuery.Gets gets) throws KvStoreException {
        List<KvPage.Item> found = new ArrayList<>();
        long bytes = 0;
        synchronized (updating) {
            for (byte[] key : gets.keys()) {
                KvPage.Item item = new KvPage.Item(new byte[0], get(key));
                bytes += item.bytes();
                if (bytes > gets.maxResultBytes()) {
                    return new KvPage(List.of(), true);
                }
                found.add(item);
            }
        }
        return new KvPage(found, false);
    }

    private KvView freeze() throws KvStoreException {
        synchronized (updating) {
            return store.freeze(groupId, nowMs());
        }
    }

    @Override
    public void sync() throws KvStoreException, StorageFullException {
        store.sync();
    }

    @Override
    public KvSnapshot prepareSnapshot() throws KvStoreException, StorageFullException {
        KvSnapshot snapshot = store.prepareSnapshot(groupId);
        prepared.add(snapshot);
        return snapshot;
    }

    @Override
    public void saveSnapshot(KvSnapshot context, OutputStream out, StopSignal stop) throws Exception {
        try {
            store.save(context, out, stop);
        } finally {
            prepared.remove(context);
            store.release(context);
        }
    }

    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) throws Exception {
        store.recover(groupId, in, stop);
        load();
    }

    @Override
    public void close() {
        closed = true;
        store.groupsNeedingTime().remove(groupId);
        store.history().ofReplica(groupId).clear();
        prepared.forEach(store::release);
        prepared.clear();
    }
}
