package io.flotilla.logdb.journal;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import io.flotilla.spi.LogDbException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reclaims space as part of each save. It adds the live blocks of the emptiest chunks to the write plan as
 * {@code RELOCATE} records, and moves their log summaries to the replicas' state keys. Later transactions free the
 * unreferenced chunks. Owned by the writer thread.
 */
public final class Compactor {
    /**
     * Compaction settings.
     *
     * @param spareBytes garbage that is tolerated even in the smallest store, unless many replicas were removed
     * @param budgetBytes the live bytes that compaction may move per transaction; a large write batch raises this limit
     */
    public record Effort(long spareBytes, int budgetBytes) {
        public static final Effort DEFAULT = new Effort(24 << 20, 128 * 1024);
    }

    /** The minimum cost of processing a chunk, in bytes of the budget. */
    private static final int COST_OF_A_CHUNK = 1024;

    /** What a removed replica counts against the tolerated garbage. It takes heap until all its chunks are freed. */
    private static final long COST_OF_A_TOMBSTONE = 8192;

    /** This many take too little heap to count. */
    private static final int FREE_TOMBSTONES = 256;

    private final GroupIndex index;
    private final ChunkTable chunks;
    private final ChunkReader reader;
    private final Effort effort;
    private final ByteView scratch = new ByteView();
    private final DirectoryRecord record = new DirectoryRecord();
    private final List<Chunk> chosen = new ArrayList<>();
    private final List<ReplicaLog> movedSummaries = new ArrayList<>();
    private int scratchUsed;

    Compactor(GroupIndex index, ChunkTable chunks, ChunkReader reader, Effort effort) {
        this.effort = effort;
        this.index = index;
        this.chunks = chunks;
        this.reader = reader;
    }

    /**
     * Whether the garbage in partly live chunks exceeds half of the live bytes, plus {@link Effort#spareBytes}. Dead
     * chunks are freed without compaction.
     */
    boolean isDue() {
        return excessBytes() > 0;
    }

    private long excessBytes() {
        long tolerated = chunks.liveBytes() / 2 + effort.spareBytes();
        long cost = Math.max(0, index.tombstones() - FREE_TOMBSTONES) * COST_OF_A_TOMBSTONE;
        return chunks.wastedBytes() - Math.max(tolerated / 16, tolerated - cost);
    }

    /**
     * Chooses the chunks that the next {@link #planRelocations} empties, if compaction is due.
     *
     * @param batchBytes the size of the batch in the same transaction. The budget grows with it, but only up to the
     *     excess garbage: most chunks soon die anyway, so relocating their blocks would be wasted
     * @return the bytes that the relocation will write
     */
    long chooseChunks(long batchBytes) {
        chosen.clear();
        if (!isDue()) {
            return 0;
        }
        long budget = effort.budgetBytes() + Math.min(batchBytes * 2, excessBytes());
        long bytes = 0;
        Chunk chunk = chunks.emptiest();
        while (chunk != null && budget > 0) {
            chosen.add(chunk);
            bytes += chunk.liveBytes + (long) chunk.summaries * JournalLayout.STATE_LENGTH;
            budget -= Math.max(chunk.liveBytes, COST_OF_A_CHUNK);
            chunk = chunks.nextEmptiest(chunk);
        }
        return bytes;
    }

    /** Adds the live blocks of the chosen chunks to the plan, in separate chunks. Only reads the store. */
    void planRelocations(OrderedStore.Read txn, WritePlan plan) throws LogDbException {
        plan.closeChunk();
        for (int i = 0; i < chosen.size(); i++) {
            relocateChunk(txn, plan, chosen.get(i));
        }
        plan.closeChunk();
    }

    /** The replicas whose log summary moves from a chunk to the replica's state key. */
    List<ReplicaLog> movedSummaries() {
        return movedSummaries;
    }

    /** Resets the state, whether the plan was committed or not. */
    void clear() {
        for (int i = 0; i < movedSummaries.size(); i++) {
            movedSummaries.get(i).summaryMoves = false;
        }
        movedSummaries.clear();
        chosen.clear();
        scratchUsed = 0;
    }

    private void relocateChunk(OrderedStore.Read txn, WritePlan plan, Chunk chunk) throws LogDbException {
        int before = plan.recordCount();
        try {
            reader.readHead(txn, chunk.sequence);
            while (reader.next(record)) {
                ReplicaLog log = index.find(record.groupId, record.replicaId);
                if (log != null) {
                    moveSummary(log, chunk);
                    moveBlock(txn, plan, log, chunk);
                }
            }
        } catch (CorruptBlockException e) {
            plan.truncateTo(before);
            chunks.markUnreadable(chunk);
        } catch (LogDbException e) {
            if (e.reason() != LogDbException.Reason.CORRUPT) {
                throw e;
            }
            plan.truncateTo(before);
            chunks.markUnreadable(chunk);
        }
    }

    private void moveSummary(ReplicaLog log, Chunk chunk) {
        if (log.summarySequence == chunk.sequence && !log.summaryMoves) {
            log.summaryMoves = true;
            movedSummaries.add(log);
        }
    }

    private void moveBlock(OrderedStore.Read txn, WritePlan plan, ReplicaLog log, Chunk chunk) throws LogDbException {
        int block = record.hasBlock() ? log.blockAt(record.first, chunk.sequence, record.offset) : -1;
        if (block < 0) {
            return;
        }
        int at = allocateScratch(record.length);
        byte @Nullable [] bytes = scratch.byteArray();
        reader.copy(txn, chunk.sequence, record.offset, record.length, bytes, at);
        EntryBlock.parse(bytes, at, record.length, log.groupUid);
        DirectoryRecord moved = plan.draftRelocation(log);
        moved.origin = record.origin;
        moved.first = record.first;
        moved.last = log.end(block) - 1;
        moved.term = record.term;
        moved.length = record.length;
        moved.bytes = bytes;
        moved.bytesOffset = at;
        moved.fromSequence = chunk.sequence;
        moved.fromOffset = record.offset;
        plan.addRelocation(moved);
    }

    /** Allocates {@code length} bytes of scratch space, valid until {@link #clear}. */
    private int allocateScratch(int length) {
        if (scratchUsed + length > scratch.capacity()) {
            scratch.wrap(new byte[Math.max(effort.budgetBytes() * 2, length)]);
            scratchUsed = 0;
        }
        int at = scratchUsed;
        scratchUsed += length;
        return at;
    }
}
