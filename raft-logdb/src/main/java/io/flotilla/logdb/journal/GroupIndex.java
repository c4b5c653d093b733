package io.flotilla.logdb.journal;

import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.RecoveredLog;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The location of every block of every replica, shared by the writer and the readers. Its lock is never held during a
 * write or an fsync.
 *
 * <p>A reader locates its blocks and starts its read transaction under the lock. The writer publishes only committed
 * locations and frees only unreferenced chunks, so the transaction contains every located block.
 */
final class GroupIndex {
    private final Object lock = new Object();

    /** The first replica of each group. The others are linked through {@link ReplicaLog#sibling}. */
    private final Long2ObjectHashMap<ReplicaLog> byGroup = new Long2ObjectHashMap<>();

    /** The number of indexed replicas that are removed or not yet written. */
    private int notAlive;

    /** The replica, or null. Writer thread only. */
    @Nullable
    ReplicaLog find(long groupId, long replicaId) {
        ReplicaLog log = byGroup.get(groupId);
        while (log != null && log.replicaId != replicaId) {
            log = log.sibling;
        }
        return log;
    }

    /** Finds or adds the replica. Writer thread only. */
    ReplicaLog findOrAdd(ReplicaKey key) {
        ReplicaLog log = find(key.groupId(), key.replicaId());
        if (log == null) {
            log = new ReplicaLog(key);
            notAlive++;
            synchronized (lock) {
                log.sibling = byGroup.get(key.groupId());
                byGroup.put(key.groupId(), log);
            }
        }
        return log;
    }

    /** Drops a removed replica to which no chunk refers. Writer thread only. */
    void drop(ReplicaLog dropped) {
        notAlive--;
        synchronized (lock) {
            ReplicaLog first = byGroup.get(dropped.groupId);
            if (first == dropped) {
                ReplicaLog second = dropped.sibling;
                if (second == null) {
                    byGroup.remove(dropped.groupId);
                } else {
                    byGroup.put(dropped.groupId, second);
                }
                return;
            }
            for (ReplicaLog log = first; log != null; log = log.sibling) {
                if (log.sibling == dropped) {
                    log.sibling = dropped.sibling;
                }
            }
        }
    }

    /** Sets whether the replica exists. Writer thread only. */
    void setAlive(ReplicaLog log, boolean alive) {
        if (log.alive != alive) {
            log.alive = alive;
            notAlive += alive ? -1 : 1;
        }
    }

    /**
     * The number of tombstones. A new replica counts as a tombstone until its first batch is written. Writer
     * thread only.
     */
    int tombstones() {
        return notAlive;
    }

    /** Every replica, in no order. Writer thread only. */
    List<ReplicaLog> all() {
        List<ReplicaLog> result = new ArrayList<>();
        for (ReplicaLog first : byGroup.values()) {
            for (ReplicaLog log = first; log != null; log = log.sibling) {
                result.add(log);
            }
        }
        return result;
    }

    /**
     * Publishes a committed plan. Each replica is updated along with its newest record, while both are in the CPU
     * cache. Writer thread only.
     *
     * @param written the plan's chunks
     */
    void publish(WritePlan plan, List<Chunk> written, ChunkTable chunks) {
        synchronized (lock) {
            int from = 0;
            for (int i = 0; i < written.size(); i++) {
                int to = plan.chunkEnd(i);
                publish(plan, from, to, written.get(i), chunks);
                from = to;
            }
            for (int i = 0; plan.hasStateOnlyChanges() && i < plan.touchedCount(); i++) {
                StagedLog staged = staged(plan.touched(i));
                if (staged.newest < 0) {
                    publish(plan.touched(i), staged, chunks);
                }
            }
        }
    }

    private void publish(WritePlan plan, int from, int to, Chunk chunk, ChunkTable chunks) {
        for (int i = from; i < to; i++) {
            DirectoryRecord record = plan.record(i);
            ReplicaLog log = record.log();
            publish(record, log, chunk, chunks);
            StagedLog staged = log.staged;
            if (staged != null && staged.newest == i) {
                if (!staged.stateChanged) {
                    staged.summarySequence = chunk.sequence;
                    staged.summaryOrigin = chunk.sequence;
                }
                publish(log, staged, chunks);
            }
        }
    }

    /**
     * Locates the blocks of a read, and begins a read transaction that contains them.
     *
     * @return the transaction, which the caller closes; null if {@code low} is not in the log
     */
    OrderedStore.@Nullable Read locate(ReadRange range, OrderedStore store) throws LogDbException {
        synchronized (lock) {
            ReplicaLog log = find(range.key.groupId(), range.key.replicaId());
            if (log == null || !range.collect(log)) {
                return null;
            }
            return store.beginRead();
        }
    }

    /** As {@code LogDb.sizeOf}. */
    LogSize sizeOf(ReplicaKey key, long lastIndex) {
        synchronized (lock) {
            ReplicaLog log = find(key.groupId(), key.replicaId());
            long bytes = 0;
            int blocks = 0;
            while (log != null && blocks < log.blockCount() && log.end(blocks) - 1 <= lastIndex) {
                bytes += log.length(blocks++);
            }
            return new LogSize(bytes, blocks);
        }
    }

    /** A replica's state as of the last commit; null if it has none. */
    @Nullable
    RecoveredLog recover(ReplicaKey key) {
        synchronized (lock) {
            ReplicaLog log = find(key.groupId(), key.replicaId());
            return log == null || !log.alive ? null : log.toRecoveredLog();
        }
    }

    private static void publish(DirectoryRecord record, ReplicaLog log, Chunk chunk, ChunkTable chunks) {
        log.storedRecords++;
        switch (record.type) {
            case JournalLayout.APPEND -> append(log, record, chunk, chunks);
            case JournalLayout.RELOCATE -> relocate(log, record, chunk, chunks);
            case JournalLayout.RESET -> dropBlocks(log, chunks);
            case JournalLayout.REMOVE -> {
                dropBlocks(log, chunks);
                log.reset();
            }
            default -> {
                // nothing to do: the log's new base index is published along with its terms
            }
        }
    }

    private static void append(ReplicaLog log, DirectoryRecord record, Chunk chunk, ChunkTable chunks) {
        while (log.lastFirst() >= record.first) {
            markBlockDead(log, log.blockCount() - 1, chunks);
            log.dropLast();
        }
        log.add(record.first, record.sequence, record.offset, record.length);
        chunks.addLive(chunk, record.length + JournalLayout.ESTIMATED_RECORD_BYTES);
        StagedLog staged = log.staged;
        if (staged != null && staged.terms == null) {
            log.terms.append(record.first, record.last, record.term);
        }
    }

    private static void relocate(ReplicaLog log, DirectoryRecord record, Chunk chunk, ChunkTable chunks) {
        int i = log.blockAt(record.first, record.fromSequence, record.fromOffset);
        if (i >= 0) {
            markBlockDead(log, i, chunks);
            log.move(i, record.sequence, record.offset);
            chunks.addLive(chunk, record.length + JournalLayout.ESTIMATED_RECORD_BYTES);
        }
    }

    private static void dropBlocks(ReplicaLog log, ChunkTable chunks) {
        while (log.blockCount() > 0) {
            markBlockDead(log, log.blockCount() - 1, chunks);
            log.dropLast();
        }
    }

    private void publish(ReplicaLog log, StagedLog staged, ChunkTable chunks) {
        // An append alone frees no block, and the oldest block of a long log is outside the CPU cache.
        boolean mayFreeBlocks = staged.terms != null || staged.base >= log.terms.firstIndex();
        if (staged.terms != null) {
            log.terms = staged.terms;
        } else {
            log.terms.compactTo(staged.base);
        }
        setAlive(log, staged.alive);
        log.groupUid = staged.groupUid;
        log.term = staged.term;
        log.vote = staged.vote;
        log.commit = staged.commit;
        log.writeId = staged.writeId;
        while (mayFreeBlocks && log.blockCount() > 0 && log.end(0) <= log.terms.firstIndex()) {
            markBlockDead(log, 0, chunks);
            log.dropFirst();
        }
        log.releaseUnused(Math.max(1, byGroup.size()));
        moveSummary(log, staged.summarySequence, staged.summaryOrigin, chunks);
    }

    /**
     * Records that a replica's newest log summary is now in chunk {@code sequence}; 0 means under the replica's state
     * key.
     */
    static void moveSummary(ReplicaLog log, long sequence, long origin, ChunkTable chunks) {
        if (log.summarySequence != 0) {
            chunks.addSummary(chunks.get(log.summarySequence), -1);
        }
        log.summarySequence = sequence;
        log.summaryOrigin = origin;
        if (sequence != 0) {
            chunks.addSummary(chunks.get(sequence), 1);
        }
    }

    /**
     * Lets the chunk with a replica's {@code REMOVE} record be freed, once no other record of the replica is stored.
     * Otherwise the replica would stay in memory until compaction, which such small records rarely trigger.
     */
    static void releaseTombstone(ReplicaLog log, ChunkTable chunks) {
        if (!log.alive && log.storedRecords == 1) {
            moveSummary(log, 0, log.summaryOrigin, chunks);
        }
    }

    private static void markBlockDead(ReplicaLog log, int block, ChunkTable chunks) {
        chunks.addLive(chunks.get(log.sequence(block)), -(log.length(block) + JournalLayout.ESTIMATED_RECORD_BYTES));
    }

    /** The staged state of a replica that the batch touches. Writer thread only. */
    static StagedLog staged(ReplicaLog log) {
        StagedLog staged = log.staged;
        if (staged == null) {
            throw new IllegalStateException(log.key() + " was touched and not staged");
        }
        return staged;
    }
}
