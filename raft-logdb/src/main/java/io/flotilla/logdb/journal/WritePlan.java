package io.flotilla.logdb.journal;

import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.spi.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.IntArrayList;

/**
 * The records that a batch will write, in journal order, and their chunk boundaries. Writes are validated as they are
 * added and have no effect until published. Reused for every batch; owned by the writer thread.
 *
 * <p>Within one chunk a log is only appended to or compacted. A block that overwrites entries of the current chunk, or
 * follows a reset in it, starts a new chunk, so that recovery can order writes by chunk sequence.
 */
final class WritePlan {
    /** The most records that are kept for reuse, about 5 MB. A batch of a host that catches up can have a million. */
    static final int MAX_POOLED_RECORDS = 32_768;

    private final GroupIndex index;
    private final ArrayList<DirectoryRecord> records = new ArrayList<>();
    private final List<StagedLog> stagedPool = new ArrayList<>();
    private final List<ReplicaLog> touched = new ArrayList<>();

    /** For each chunk, the position in the plan after its last record. */
    private final IntArrayList chunkEnds = new IntArrayList();

    private int recordCount;

    /** The number of touched replicas that have a record in this plan. */
    private int replicasWithRecords;

    private boolean changesStates;
    /** An upper bound on the size of the open chunk. */
    private int openChunkBytes;

    private long blockBytes;

    WritePlan(GroupIndex index) {
        this.index = index;
    }

    /**
     * Adds a batch.
     *
     * @throws IllegalArgumentException if a write violates a log invariant; the caller clears the plan
     */
    void add(WriteBatch batch) {
        List<ReplicaKey> removals = batch.removals();
        for (int i = 0; i < removals.size(); i++) {
            remove(removals.get(i));
        }
        List<LogWrite> writes = batch.writes();
        for (int i = 0; i < writes.size(); i++) {
            add(writes.get(i));
        }
    }

    /** Returns a record for relocating a block. The caller fills it and hands it to {@link #addRelocation}. */
    DirectoryRecord draftRelocation(ReplicaLog log) {
        return draftRecord(log, JournalLayout.RELOCATE);
    }

    void addRelocation(DirectoryRecord record) {
        addToChunk(record, false);
    }

    /** Discards the relocations from record {@code count} on. */
    void truncateTo(int count) {
        for (int i = count; i < recordCount; i++) {
            records.get(i).clearReferences();
            blockBytes -= records.get(i).length;
        }
        recordCount = count;
        while (!chunkEnds.isEmpty() && chunkEnds.getInt(chunkEnds.size() - 1) >= count) {
            chunkEnds.removeAt(chunkEnds.size() - 1);
        }
        int start = chunkEnds.isEmpty() ? 0 : chunkEnds.getInt(chunkEnds.size() - 1);
        openChunkBytes = start == count ? 0 : JournalLayout.CHUNK_HEAD_LENGTH;
        for (int i = start; i < count; i++) {
            openChunkBytes += JournalLayout.MAX_RECORD_LENGTH + records.get(i).length;
        }
    }

    /** Closes the open chunk. Later records go into a new one. */
    void closeChunk() {
        if (openChunkBytes > 0) {
            chunkEnds.addInt(recordCount);
            openChunkBytes = 0;
        }
    }

    int recordCount() {
        return recordCount;
    }

    DirectoryRecord record(int i) {
        return records.get(i);
    }

    /** The number of chunks. Call {@link #closeChunk} first. */
    int chunkCount() {
        return chunkEnds.size();
    }

    /** The position in the plan after the chunk's last record. */
    int chunkEnd(int chunk) {
        return chunkEnds.getInt(chunk);
    }

    int touchedCount() {
        return touched.size();
    }

    ReplicaLog touched(int i) {
        return touched.get(i);
    }

    /**
     * Whether the batch touches a replica without changing its log, so that the plan has no record for that replica.
     */
    boolean hasStateOnlyChanges() {
        return replicasWithRecords < touched.size();
    }

    /** True if the state of a replica is written or removed. */
    boolean changesStates() {
        return changesStates;
    }

    /** The total size of all blocks in the plan. */
    long blockBytes() {
        return blockBytes;
    }

    /** Empties the plan, and drops touched replicas that do not exist and have no stored records. */
    void clear() {
        for (int i = 0; i < recordCount; i++) {
            records.get(i).clearReferences();
        }
        for (int i = 0; i < touched.size(); i++) {
            ReplicaLog log = touched.get(i);
            StagedLog staged = log.staged;
            if (staged != null) {
                staged.terms = null;
                stagedPool.add(staged);
                log.staged = null;
            }
            if (!log.alive && log.storedRecords == 0) {
                index.drop(log);
            }
        }
        if (records.size() > MAX_POOLED_RECORDS) {
            records.subList(MAX_POOLED_RECORDS, records.size()).clear();
            records.trimToSize();
        }
        touched.clear();
        chunkEnds.clear();
        recordCount = 0;
        replicasWithRecords = 0;
        changesStates = false;
        openChunkBytes = 0;
        blockBytes = 0;
    }

    private void remove(ReplicaKey key) {
        ReplicaLog log = index.find(key.groupId(), key.replicaId());
        if (log == null || !stage(log).alive) {
            return;
        }
        StagedLog staged = stage(log);
        staged.remove();
        changesStates = true;
        DirectoryRecord record = draftRecord(log, JournalLayout.REMOVE);
        record.clearBlock();
        addWithSummary(record, staged, false);
    }

    private void add(LogWrite write) {
        ReplicaLog log = index.findOrAdd(write.key());
        StagedLog staged = stage(log);
        staged.accept(write);
        changesStates |= staged.stateChanged;
        LogStart start = write.start();
        if (start != null) {
            staged.resetTo(start);
        }
        List<EntryBlock> blocks = write.blocks();
        int last = blocks.size() - 1;
        for (int i = 0; i < last; i++) {
            append(log, staged, blocks.get(i), i, 0);
        }
        if (last >= 0) {
            append(log, staged, blocks.get(last), last, write.compactTo());
            return;
        }
        compact(log, staged, write.compactTo());
        if (!staged.stateChanged || start != null) {
            boolean empty = staged.base == staged.last;
            DirectoryRecord record = draftRecord(log, empty ? JournalLayout.RESET : JournalLayout.COMPACT_PREFIX);
            record.clearBlock();
            addWithSummary(record, staged, false);
        }
    }

    private void append(ReplicaLog log, StagedLog staged, EntryBlock block, int number, long compactTo) {
        boolean grows = staged.extendsLog(block);
        if (number > 0 && block.firstIndex() != staged.last + 1) {
            throw new IllegalArgumentException(log.key() + " " + block + " does not follow index " + staged.last);
        }
        if (!grows || compactTo > log.terms.lastIndex()) {
            // Copy the terms as they are before this block, which has no record in the plan yet.
            materializeTerms(log, staged);
        }
        staged.append(block);
        compact(log, staged, compactTo);
        boolean conflicts = staged.chunk == chunkEnds.size() && (!grows || staged.emptiedHere);
        staged.emptiedHere = false;
        DirectoryRecord record = draftRecord(log, JournalLayout.APPEND);
        record.setBlock(block);
        addWithSummary(record, staged, conflicts);
    }

    private void compact(ReplicaLog log, StagedLog staged, long compactTo) {
        if (compactTo <= staged.base) {
            return;
        }
        if (staged.terms == null && compactTo <= log.terms.lastIndex()) {
            staged.compactTo(compactTo, log.terms.termAt(compactTo));
        } else {
            TermRuns terms = materializeTerms(log, staged);
            terms.compactTo(compactTo);
            staged.compactTo(compactTo, terms.termAt(compactTo));
        }
    }

    /** Returns the staged copy of the log's terms, including all entries that the batch has added so far. */
    private TermRuns materializeTerms(ReplicaLog log, StagedLog staged) {
        TermRuns terms = staged.terms;
        if (terms == null) {
            terms = log.terms.copy();
            for (int i = 0; i < recordCount; i++) {
                DirectoryRecord record = records.get(i);
                if (record.log == log && record.type == JournalLayout.APPEND) {
                    terms.append(record.first, record.last, record.term);
                }
            }
            terms.compactTo(staged.base);
            staged.terms = terms;
        }
        return terms;
    }

    private StagedLog stage(ReplicaLog log) {
        StagedLog staged = log.staged;
        if (staged == null) {
            staged = stagedPool.isEmpty() ? new StagedLog() : stagedPool.remove(stagedPool.size() - 1);
            staged.begin(log);
            log.staged = staged;
            touched.add(log);
        }
        return staged;
    }

    /** Returns the next unused record. It becomes part of the plan only in {@link #addToChunk}. */
    private DirectoryRecord draftRecord(ReplicaLog log, byte type) {
        if (recordCount == records.size()) {
            records.add(new DirectoryRecord());
        }
        DirectoryRecord record = records.get(recordCount);
        record.type = type;
        record.log = log;
        record.groupId = log.groupId;
        record.replicaId = log.replicaId;
        return record;
    }

    private void addWithSummary(DirectoryRecord record, StagedLog staged, boolean ownChunk) {
        record.groupUid = staged.groupUid;
        record.writeId = staged.writeId;
        record.last = staged.last;
        record.base = staged.base;
        record.baseTerm = staged.baseTerm;
        record.commit = staged.commit;
        if (staged.newest < 0) {
            replicasWithRecords++;
        }
        staged.newest = recordCount;
        addToChunk(record, ownChunk);
        staged.chunk = chunkEnds.size();
    }

    /** Puts the draft into the open chunk, or into a new one. */
    private void addToChunk(DirectoryRecord record, boolean ownChunk) {
        int needed = JournalLayout.MAX_RECORD_LENGTH + record.length;
        if (ownChunk || openChunkBytes + needed > JournalLayout.MAX_VALUE_LENGTH) {
            closeChunk();
        }
        if (openChunkBytes == 0) {
            openChunkBytes = JournalLayout.CHUNK_HEAD_LENGTH;
        }
        openChunkBytes += needed;
        blockBytes += record.length;
        recordCount++;
    }
}
