package io.flotilla.example.kv.store;

import static java.util.Objects.requireNonNull;

import io.flotilla.statemachine.StopSignal;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Cursor;
import org.lmdbjava.GetOp;
import org.lmdbjava.Txn;

/**
 * One group's state at one log index: an LMDB read transaction, and the pending writes on top of it. It keeps LMDB from
 * reusing pages until it is closed. Thread safe. Its methods may wait for the disk.
 */
public final class KvView implements AutoCloseable {
    /** Receives keys in order, and returns whether to continue. */
    interface Visitor {
        boolean visit(KvPage.Item item);
    }

    private final KvStore store;
    private final Txn<DirectBuffer> txn;
    private final long groupId;
    private final GroupRecord record;

    /** The group time from which scans count the remaining TTLs. */
    private final long nowMs;
    /** The layers of unflushed writes, newest first. */
    private final List<NavigableMap<DataKey, KvValue>> pending;

    private boolean closed;

    KvView(
            KvStore store,
            Txn<DirectBuffer> txn,
            long groupId,
            GroupRecord record,
            long nowMs,
            List<NavigableMap<DataKey, KvValue>> pending) {
        this.store = store;
        this.txn = txn;
        this.groupId = groupId;
        this.record = record;
        this.nowMs = nowMs;
        this.pending = pending;
    }

    /** Returns the log index of the last command in this state. */
    public long appliedIndex() {
        return record.appliedIndex();
    }

    /** Returns a revision that no write up to this state has exceeded. */
    long highestRevision() {
        return record.appliedIndex() + record.revisionOffset();
    }

    /**
     * Returns the first items of a range, up to {@link KvPage#MAX_BYTES}. Returns at least one item unless the range is
     * empty.
     */
    public KvPage scan(KvQuery.Scan scan) throws KvStoreException {
        return scan(scan, KvPage.MAX_BYTES);
    }

    KvPage scan(KvQuery.SmallScan small) throws KvStoreException {
        KvPage page = scan(small.scan(), small.maxBytes());
        boolean complete = !page.more() || page.items().size() == small.scan().limit();
        return complete && page.items().stream().mapToLong(KvPage.Item::bytes).sum() <= small.maxBytes()
                ? page
                : new KvPage(List.of(), true);
    }

    private KvPage scan(KvQuery.Scan scan, int maxBytes) throws KvStoreException {
        // The smallest key greater than K is K followed by a zero byte.
        byte[] next = Arrays.copyOf(scan.after(), scan.after().length + 1);
        List<KvPage.Item> items = new ArrayList<>();
        int[] bytes = {0};
        boolean[] more = {false};
        visit(Arrays.compareUnsigned(next, scan.prefix()) > 0 ? next : scan.prefix(), item -> {
            int mismatch = Arrays.mismatch(item.key(), scan.prefix());
            if ((mismatch >= 0 && mismatch < scan.prefix().length)
                    || Arrays.compareUnsigned(item.key(), scan.before()) >= 0) {
                return false;
            }
            bytes[0] += item.bytes();
            more[0] = items.size() >= scan.limit() || (bytes[0] > maxBytes && !items.isEmpty());
            return !more[0]
                    && items.add(new KvPage.Item(item.key(), item.value().relativeTo(nowMs)));
        });
        return new KvPage(
                items,
                more[0],
                scan.wantsPosition() ? store.history().positionOf(groupId, appliedIndex()) : KvPage.NO_POSITION);
    }

    /** Returns the SHA-256 of all keys, revisions and values. Reading them verifies their checksums. */
    public byte[] hash(StopSignal stop) throws KvStoreException {
        MessageDigest digest = Sha256.create();
        visit(new byte[0], item -> {
            digest.update(new KvPage(List.of(item), false).encode());
            return !stop.isStopped();
        });
        if (stop.isStopped()) {
            throw new KvStoreException("hashing group " + groupId + " was stopped");
        }
        return digest.digest();
    }

    /** Visits the stored items from the key {@code first} on. */
    synchronized void visit(byte[] first, Visitor visitor) throws KvStoreException {
        if (closed) {
            throw new KvStoreException("the view of group " + groupId + " is closed");
        }
        store.whileOpen(environment -> {
            try (Cursor<DirectBuffer> cursor = environment.data.openCursor(txn)) {
                merge(cursor, new DataKey(groupId, record.generation(), first), visitor);
            }
            return true;
        });
    }

    private void merge(Cursor<DirectBuffer> cursor, DataKey first, Visitor visitor) throws KvStoreException {
        DirectBuffer encoded =
                KvStore.encodeKey(first); // the cursor points into this buffer; a thread local keeps it alive
        DataKey stored = keyAt(cursor, cursor.get(encoded, GetOp.MDB_SET_RANGE));
        Map.Entry<DataKey, KvValue> newer = nextPending(first, true);
        while (stored != null || newer != null) {
            KvPage.Item item;
            if (newer != null && (stored == null || newer.getKey().compareTo(stored) <= 0)) {
                item = new KvPage.Item(newer.getKey().key(), newer.getValue());
                stored = newer.getKey().equals(stored) ? keyAt(cursor, cursor.next()) : stored;
                newer = nextPending(newer.getKey(), false);
            } else {
                item = new KvPage.Item(requireNonNull(stored).key(), StoredValue.decode(cursor.key(), cursor.val()));
                stored = keyAt(cursor, cursor.next());
            }
            if (item.value().value() != null && !visitor.visit(item)) {
                return;
            }
        }
    }

    private @Nullable DataKey keyAt(Cursor<DirectBuffer> cursor, boolean found) {
        return found
                        && DataKey.groupOf(cursor.key()) == groupId
                        && DataKey.generationOf(cursor.key()) == record.generation()
                ? new DataKey(groupId, record.generation(), DataKey.keyOf(cursor.key()))
                : null;
    }

    private Map.@Nullable Entry<DataKey, KvValue> nextPending(DataKey from, boolean inclusive) {
        Map.Entry<DataKey, KvValue> least = null;
        for (NavigableMap<DataKey, KvValue> layer : pending) {
            Map.Entry<DataKey, KvValue> next = inclusive ? layer.ceilingEntry(from) : layer.higherEntry(from);
            if (next != null && (least == null || next.getKey().compareTo(least.getKey()) < 0)) {
                least = next;
            }
        }
        return least;
    }

    /** Releases the read transaction. Idempotent. */
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            store.release(txn::close);
        }
    }
}
