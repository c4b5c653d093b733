package io.flotilla.logdb.journal;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.logdb.store.StoreHeader;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.StoreFullException;
import io.flotilla.spi.StoredReplica;
import io.flotilla.spi.WriteBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.ArrayBlockingQueue;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Stores write batches in an {@link OrderedStore} and reads them back. Each batch is one transaction, which frees dead
 * chunks and then writes metadata records, new blocks, relocated blocks, replica states and the header.
 *
 * <p>The in-memory index changes only after the commit, so a failed save leaves it unchanged. One thread calls
 * {@link #save}; any thread may call {@link #read}.
 */
final class Journal {
    /**
     * A transaction frees at most this many chunks, plus one per BYTES_PER_FREED_CHUNK written. That bounds the pages
     * it touches.
     */
    private static final int MAX_FREED_CHUNKS = 64;

    private static final int BYTES_PER_FREED_CHUNK = 16 * 1024;

    /** The maximum bytes that one transaction frees. Freeing has a cost: LMDB writes the number of every freed page. */
    private static final int MAX_FREED_BYTES = 8 << 20;

    /**
     * Raises {@link #MAX_FREED_BYTES} by this multiple of the bytes written, so that freeing keeps up and the store
     * does not grow without bound.
     */
    private static final int FREED_PER_WRITTEN = 3;

    /** A transaction's overhead beyond its blocks: tree pages and replica states. */
    private static final int TRANSACTION_BYTES = 64 * 1024;

    private static final int MAX_IDLE_READERS = 16;

    private final OrderedStore store;
    private final ByteView key = newKey();
    private final GroupIndex index = new GroupIndex();
    private final ChunkTable chunks = new ChunkTable();
    private final WritePlan plan = new WritePlan(index);
    private final ChunkWriter writer;
    private final Compactor compactor;

    /** A pool of idle readers. If it is full, a returned reader is discarded. */
    private final ArrayBlockingQueue<ChunkReader> idleReaders = new ArrayBlockingQueue<>(MAX_IDLE_READERS);

    private final StateRecord state = new StateRecord();
    private final StoreChecksum sum;
    private final List<Chunk> freed = new ArrayList<>();
    private final List<Chunk> written = new ArrayList<>();
    private final List<ReplicaLog> freedOwners = new ArrayList<>();
    /** The logs found at open time. {@link #releaseRecovered} sets this field and {@link #records} to null. */
    private volatile @Nullable List<RecoveredLog> recovered;

    private volatile @Nullable SortedMap<String, byte[]> records;
    private long nextSequence;
    private long commitCount;

    /** The number of the last commit, as stored in the header. */
    private long commitNumber;

    /** Volatile, so that other threads can read the statistics. */
    private volatile long commits;

    private volatile long liveBytes;

    /** Opens the journal in {@code store}, or creates it if the store is empty. */
    Journal(OrderedStore store, Compactor.Effort effort) throws LogDbException {
        this.store = store;
        writer = new ChunkWriter(store, key);
        compactor = new Compactor(index, chunks, new ChunkReader(store.name(), key), effort);
        StoreHeader header = checkHeader();
        sum = new StoreChecksum(header.sum());
        commitNumber = header.commit();
        Recovery recovery = new Recovery(store, index, chunks, key);
        recovery.run(sum.value());
        nextSequence = recovery.nextSequence();
        records = recovery.records();
        recovered = index.all().stream()
                .filter(log -> log.alive)
                .map(ReplicaLog::toRecoveredLog)
                .sorted(Comparator.<RecoveredLog>comparingLong(log -> log.key().groupId())
                        .thenComparingLong(log -> log.key().replicaId()))
                .toList();
        liveBytes = chunks.liveBytes();
    }

    List<RecoveredLog> recovered() {
        return requireUnreleased(recovered);
    }

    SortedMap<String, byte[]> records() {
        return requireUnreleased(records);
    }

    private static <T> T requireUnreleased(@Nullable T value) {
        if (value == null) {
            throw new IllegalStateException("the recovered state was released; reopen the store to read it again");
        }
        return value;
    }

    void releaseRecovered() {
        recovered = null;
        records = null;
    }

    /**
     * As {@code LogDb.save}.
     *
     * @throws IllegalArgumentException if the batch violates a log invariant; nothing was written
     */
    void save(WriteBatch batch) throws LogDbException {
        if (batch.isEmpty()) {
            return;
        }
        try {
            commit(batch);
        } catch (StoreFullException e) {
            makeSpace();
            throw e;
        }
    }

    /** As {@code LogDb.read}. */
    List<EntryBlock> read(ReplicaKey replica, long low, long high, int maxBytes) throws LogDbException {
        ReadRange range = new ReadRange(replica, low, high, maxBytes);
        OrderedStore.Read txn = index.locate(range, store);
        if (txn == null) {
            return List.of();
        }
        try (txn) {
            ChunkReader idle = idleReaders.poll();
            ChunkReader used = idle == null ? new ChunkReader(store.name(), newKey()) : idle;
            List<EntryBlock> blocks = range.fetch(txn, used, store.name());
            idleReaders.offer(used);
            return blocks;
        }
    }

    /** As {@code LogDb.recover}. The index holds only committed state, so it matches what recovery would find. */
    StoredReplica recover(ReplicaKey replica, List<String> recordKeys) throws LogDbException {
        try (OrderedStore.Read txn = store.beginRead()) {
            return new StoredReplica(
                    index.recover(replica), MetadataRecords.read(txn, newKey(), recordKeys, store.name()));
        }
    }

    /** As {@code LogDb.sizeOf}. */
    LogSize sizeOf(ReplicaKey replica, long lastIndex) {
        return index.sizeOf(replica, lastIndex);
    }

    /** Writer thread only. */
    int heapBytesPerBlock() {
        return chunks.heapBytesPerBlock();
    }

    /** The number of commits since the journal was opened. */
    long commits() {
        return commits;
    }

    /** The bytes of live blocks and their records, as of the last commit. */
    long liveBytes() {
        return liveBytes;
    }

    /** On a full disk, commits an empty batch to free space. The caller's retry shows whether that was enough. */
    private void makeSpace() throws LogDbException {
        if (chunks.firstDead() == null && !compactor.isDue()) {
            return;
        }
        try {
            commit(new WriteBatch());
        } catch (StoreFullException e) {
            // even the reserve is used up; the caller rethrows its own failure
        }
    }

    /** Commits empty batches until that frees nothing more. */
    void reclaim() throws LogDbException {
        long before = Long.MAX_VALUE;
        while (chunks.firstDead() != null || (compactor.isDue() && chunks.diskBytes() < before)) {
            if (chunks.firstDead() == null) {
                before = chunks.diskBytes();
            }
            commit(new WriteBatch());
        }
    }

    private void commit(WriteBatch batch) throws LogDbException {
        try {
            MetadataRecords.checkKeyLengths(key, batch.records());
            plan.add(batch);
            plan.closeChunk();
        } catch (IllegalArgumentException e) {
            clear();
            throw e;
        }
        try {
            try (OrderedStore.Write txn = begin()) {
                sum.begin();
                compactor.planRelocations(txn, plan);
                freeDeadChunks(txn);
                MetadataRecords.write(txn, key, batch.records(), sum);
                writeChunks(txn);
                writeStates(txn);
                writeHeader(txn, sum.value());
                txn.commit();
            }
            publish();
        } catch (RuntimeException e) {
            throw new LogDbException(
                    LogDbException.Reason.FENCED, store.name() + ": a journal invariant was violated: " + e, e);
        } finally {
            clear();
        }
    }

    /**
     * Begins a transaction for the batch and its relocations. If there is no space for both, it relocates only a
     * minimum, which fits in the store's reserved space.
     */
    private OrderedStore.Write begin() throws LogDbException {
        boolean makesSpace = plan.blockBytes() == 0;
        long bytes = plan.blockBytes() + TRANSACTION_BYTES;
        long moved = compactor.chooseChunks(plan.blockBytes());
        if (moved > 0 && !makesSpace) {
            try {
                return store.beginWrite(bytes + moved, false);
            } catch (StoreFullException e) {
                compactor.chooseChunks(0);
            }
        }
        return store.beginWrite(bytes, makesSpace);
    }

    /** Deletes dead chunks, to which no published location refers. */
    private void freeDeadChunks(OrderedStore.Write txn) throws LogDbException {
        long written = plan.blockBytes();
        long maxChunks = MAX_FREED_CHUNKS + written / BYTES_PER_FREED_CHUNK;
        long maxBytes = MAX_FREED_BYTES + written * FREED_PER_WRITTEN;
        long bytes = 0;
        Chunk chunk = chunks.firstDead();
        while (chunk != null && freed.size() < maxChunks && bytes < maxBytes) {
            if (index.tombstones() > 0) {
                countFreedRecords(chunk);
            }
            for (int i = 0; i < chunk.values; i++) {
                JournalLayout.chunkKey(key, chunk.sequence + i);
                txn.delete(key, JournalLayout.CHUNK_KEY_LENGTH);
            }
            sum.remove(JournalLayout.CHUNK_KEY, chunk.sequence);
            freed.add(chunk);
            bytes += chunk.diskBytes;
            chunk = chunk.next;
        }
        for (int i = 0; i < freedOwners.size(); i++) {
            ReplicaLog log = freedOwners.get(i);
            if (!log.alive && log.storedRecords == log.freedRecords && log.staged == null) {
                deleteState(txn, log);
            }
        }
    }

    /** Counts the chunk's records per replica. A tombstone is kept until the replica's last record is freed. */
    private void countFreedRecords(Chunk chunk) {
        for (ReplicaLog log : chunk.owners) {
            if (log.freedRecords == 0) {
                freedOwners.add(log);
            }
            log.freedRecords++;
        }
    }

    private void writeChunks(OrderedStore.Write txn) throws LogDbException {
        int from = 0;
        for (int i = 0; i < plan.chunkCount(); i++) {
            int to = plan.chunkEnd(i);
            Chunk chunk = writer.write(txn, plan, from, to, nextSequence);
            written.add(chunk);
            sum.add(JournalLayout.CHUNK_KEY, nextSequence);
            nextSequence += chunk.values;
            from = to;
        }
    }

    private void writeStates(OrderedStore.Write txn) throws LogDbException {
        for (int i = 0; plan.changesStates() && i < plan.touchedCount(); i++) {
            ReplicaLog log = plan.touched(i);
            StagedLog staged = GroupIndex.staged(log);
            if (staged.stateChanged) {
                staged.summarySequence = 0;
                staged.summaryOrigin = nextSequence++;
                state.copyFrom(log, staged);
                putState(txn, log);
            } else if (staged.removed) {
                deleteState(txn, log);
            }
        }
        List<ReplicaLog> logs = compactor.movedSummaries();
        for (int i = 0; i < logs.size(); i++) {
            ReplicaLog log = logs.get(i);
            if (log.staged == null) {
                state.copyFrom(log);
                putState(txn, log);
            }
        }
    }

    private void putState(OrderedStore.Write txn, ReplicaLog log) throws LogDbException {
        JournalLayout.stateKey(key, log.groupId, log.replicaId);
        sum.removeValue(txn, key, JournalLayout.STATE_KEY_LENGTH, JournalLayout.STATE_CRC);
        int crc = state.encode(txn.put(key, JournalLayout.STATE_KEY_LENGTH, JournalLayout.STATE_LENGTH));
        sum.add(JournalLayout.STATE_KEY, crc);
    }

    private void deleteState(OrderedStore.Write txn, ReplicaLog log) throws LogDbException {
        JournalLayout.stateKey(key, log.groupId, log.replicaId);
        sum.removeValue(txn, key, JournalLayout.STATE_KEY_LENGTH, JournalLayout.STATE_CRC);
        txn.delete(key, JournalLayout.STATE_KEY_LENGTH);
    }

    private void writeHeader(OrderedStore.Write txn, long valuesSum) throws LogDbException {
        key.putByte(0, JournalLayout.HEADER_KEY);
        StoreHeader header = new StoreHeader(valuesSum, store.walFileId(), commitNumber + 1);
        header.encode(txn.put(key, JournalLayout.HEADER_KEY_LENGTH, header.length()));
    }

    private void publish() {
        sum.commit();
        for (int i = 0; i < freed.size(); i++) {
            Chunk chunk = freed.get(i);
            chunks.remove(chunk);
            for (ReplicaLog log : chunk.owners) {
                log.storedRecords--;
            }
        }
        for (int i = 0; i < written.size(); i++) {
            chunks.add(written.get(i));
        }
        index.publish(plan, written, chunks);
        List<ReplicaLog> moved = compactor.movedSummaries();
        for (int i = 0; i < moved.size(); i++) {
            ReplicaLog log = moved.get(i);
            if (log.staged == null) {
                GroupIndex.moveSummary(log, 0, log.summaryOrigin, chunks);
            }
        }
        for (int i = 0; plan.changesStates() && i < plan.touchedCount(); i++) {
            GroupIndex.releaseTombstone(plan.touched(i), chunks);
        }
        for (int i = 0; i < freedOwners.size(); i++) {
            ReplicaLog log = freedOwners.get(i);
            GroupIndex.releaseTombstone(log, chunks);
            if (!log.alive && log.storedRecords == 0 && log.staged == null) {
                index.drop(log);
            }
        }
        chunks.rebucketChangedChunks();
        commits = ++commitCount;
        commitNumber++;
        liveBytes = chunks.liveBytes();
    }

    private void clear() {
        for (int i = 0; i < freedOwners.size(); i++) {
            freedOwners.get(i).freedRecords = 0;
        }
        freedOwners.clear();
        freed.clear();
        written.clear();
        compactor.clear();
        plan.clear();
    }

    /** Checks the header, or writes it into an empty store. */
    private StoreHeader checkHeader() throws LogDbException {
        key.putByte(0, JournalLayout.HEADER_KEY);
        try (OrderedStore.Read txn = store.beginRead()) {
            DirectBuffer value = txn.get(key, JournalLayout.HEADER_KEY_LENGTH);
            if (value != null) {
                return StoreHeader.check(value, store.name());
            }
            key.putByte(0, (byte) 0);
            txn.scan(key, 1, (found, any) -> {
                throw StoreHeader.foreignStoreError(store.name(), "another application's LMDB database");
            });
        }
        try (OrderedStore.Write txn = store.beginWrite(TRANSACTION_BYTES, true)) {
            writeHeader(txn, 0);
            txn.commit();
        }
        return new StoreHeader(0, 0, 0);
    }

    /** A scratch buffer for keys, in direct memory as LMDB requires. */
    private static ByteView newKey() {
        return new ByteView(ByteBuffer.allocateDirect(JournalLayout.MAX_KEY_LENGTH + 1));
    }
}
