package io.flotilla.example.kv.store;

import io.flotilla.StateHash;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StorageFullException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The state machine of one group, backed by the host's {@link KvStore}, which outlives it. Commands are {@link
 * KvCommand}s and {@link KvBatch}es; queries are {@link KvQuery}s.
 */
public final class KvStateMachine implements OnDiskStateMachine<KvSnapshot> {
    private final KvStore store;
    private final long groupId;

    /**
     * Snapshots that are prepared but not written. They are closed with the state machine, because each keeps LMDB
     * from reusing old pages.
     */
    private final Set<KvSnapshot> prepared = ConcurrentHashMap.newKeySet();

    /** Excludes updates during lookups of several keys, which must see each batch atomically. */
    private final Object updating = new Object();

    private volatile boolean closed;

    public KvStateMachine(KvStore store, long groupId) {
        this.store = store;
        this.groupId = groupId;
    }

    @Override
    public long open(StopSignal stop) {
        return store.appliedIndex(groupId);
    }

    @Override
    public void update(CommandBatch batch) throws KvStoreException {
        synchronized (updating) {
            store.update(groupId, batch);
        }
    }

    @Override
    public boolean updateMayBlock() {
        return store.updateMayBlock() || store.lookupMayBlock(); // conditions and batches read the store
    }

    @Override
    public boolean lookupMayBlock(Object query) {
        boolean oneKey =
                query instanceof KvQuery.Get || (query instanceof byte[] bytes && bytes.length > 0 && bytes[0] == 'G');
        return oneKey ? store.lookupMayBlock() : !(query instanceof KvQuery.Applied);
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
            return decoded instanceof KvQuery.Get get
                    ? new KvPage(List.of(new KvPage.Item(new byte[0], store.get(groupId, get.key()))), false).encode()
                    : lookup(decoded);
        }
        if (!(query instanceof KvQuery known)) {
            throw new IllegalArgumentException("the query must be a KvQuery, not " + query.getClass());
        }
        if (known instanceof KvQuery.Get get) {
            return store.get(groupId, get.key());
        }
        if (known instanceof KvQuery.Gets gets) {
            return read(gets).encode();
        }
        if (known instanceof KvQuery.Scan scan) {
            synchronized (updating) {
                return store.scan(groupId, scan).encode();
            }
        }
        return known instanceof KvQuery.Freeze ? freeze() : store.appliedIndex(groupId);
    }

    private KvPage read(KvQuery.Gets gets) throws KvStoreException {
        List<KvPage.Item> found = new ArrayList<>();
        long bytes = 0;
        synchronized (updating) {
            for (byte[] key : gets.keys()) {
                KvPage.Item item = new KvPage.Item(new byte[0], store.get(groupId, key));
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
            return store.freeze(groupId);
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
    }

    @Override
    public void close() {
        closed = true;
        prepared.forEach(store::release);
        prepared.clear();
    }
}
