package io.flotilla.logdb.journal;

import static io.flotilla.logdb.store.JournalLayout.LE;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.logdb.store.OrderedStore;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.spi.LogDbException;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.agrona.DirectBuffer;

/**
 * Rebuilds the journal's in-memory state from all keys, replica states and chunk headers, without reading blocks.
 *
 * <p>Records are ordered by origin, the sequence of the chunk that first held them. A replica's newest log summary
 * gives the range of its log. Within it, an index belongs to the block with the highest origin. Removed, overwritten
 * and compacted entries therefore cannot reappear, even if their chunk still exists.
 */
final class Recovery {
    /** A stored block, which may or may not be live. */
    private static final class Found {
        private final long origin;
        private final long first;
        private final long sequence;
        private final long term;
        private final int offset;
        private final int length;
        private long last;

        private Found(DirectoryRecord record, long sequence) {
            origin = record.origin;
            first = record.first;
            this.sequence = sequence;
            term = record.term;
            offset = record.offset;
            length = record.length;
            last = record.last;
        }
    }

    /** Oldest first. A relocated copy comes directly after its original. */
    private static final Comparator<Found> BY_ORIGIN = Comparator.<Found>comparingLong(found -> found.origin)
            .thenComparingLong(found -> found.first)
            .thenComparingLong(found -> found.sequence);

    private final OrderedStore store;
    private final GroupIndex index;
    private final ChunkTable chunks;
    private final ChunkReader reader;
    private final ByteView key;

    /** The checksum of the values scanned so far. */
    private final StoreChecksum sum = new StoreChecksum(0);

    private final Map<ReplicaLog, List<Found>> blocks = new HashMap<>();

    /** Log summaries by replica: the newest found so far. */
    private final Map<ReplicaLog, StateRecord> summaries = new HashMap<>();

    private final TreeMap<String, byte[]> records = new TreeMap<>();
    private final DirectoryRecord record = new DirectoryRecord();
    private long nextSequence = 1;

    /** The sequence of the last value visited. */
    private long lastChunkSequence;

    /** The number of continuation values still expected for the last chunk. */
    private int continuations;

    Recovery(OrderedStore store, GroupIndex index, ChunkTable chunks, ByteView key) {
        this.store = store;
        this.index = index;
        this.chunks = chunks;
        this.key = key;
        reader = new ChunkReader(store.name(), key);
    }

    /** Scans the whole store, whose checksum must equal {@code expectedSum}. */
    void run(long expectedSum) throws LogDbException {
        try (OrderedStore.Read txn = store.beginRead()) {
            key.putByte(0, JournalLayout.STATE_KEY);
            txn.scan(key, 1, this::visit);
        }
        if (continuations > 0) {
            throw corrupt(
                    "chunk before sequence " + lastChunkSequence, continuations + " more continuations", "the end");
        }
        List<ReplicaLog> logs = index.all();
        for (ReplicaLog log : logs) {
            rebuildLog(log);
        }
        // LMDB's pages have no checksums, so a damaged or stale page can hide half of a store.
        if (sum.value() != expectedSum) {
            throw corrupt(
                    "the store checksum",
                    Long.toHexString(expectedSum),
                    Long.toHexString(sum.value()) + ": a value is missing or stale");
        }
        chunks.rebucketChangedChunks();
    }

    /** The first sequence above all those in the store. */
    long nextSequence() {
        return nextSequence;
    }

    SortedMap<String, byte[]> records() {
        return records;
    }

    private boolean visit(DirectBuffer found, DirectBuffer value) throws LogDbException {
        switch (found.capacity() == 0 ? 0 : found.getByte(0)) {
            case JournalLayout.STATE_KEY -> {
                checkKey(found, "state", JournalLayout.STATE_KEY_LENGTH);
                readState(found, value);
            }
            case JournalLayout.METADATA_KEY -> readMetadata(found, value);
            case JournalLayout.CHUNK_KEY -> {
                checkKey(found, "chunk", JournalLayout.CHUNK_KEY_LENGTH);
                readChunk(found, value);
            }
            default -> throw corrupt("key", "a key type of format version " + JournalLayout.VERSION, found.getByte(0));
        }
        return true;
    }

    private void checkKey(DirectBuffer found, String what, int length) throws LogDbException {
        if (found.capacity() != length) {
            throw corrupt("key of a " + what, length + " bytes", found.capacity());
        }
    }

    private void readState(DirectBuffer found, DirectBuffer value) throws LogDbException {
        long groupId = found.getLong(1, ByteOrder.BIG_ENDIAN);
        long replicaId = found.getLong(9, ByteOrder.BIG_ENDIAN);
        StateRecord state = new StateRecord();
        String fault = state.decode(value, groupId, replicaId);
        if (!fault.isEmpty() || replicaId < 1) {
            throw corrupt("state of [" + groupId + ":" + replicaId + "]", "a valid record", fault);
        }
        sum.add(JournalLayout.STATE_KEY, value.getInt(JournalLayout.STATE_CRC, LE));
        ReplicaLog log = index.findOrAdd(new ReplicaKey(groupId, replicaId));
        log.term = state.term;
        log.vote = state.vote;
        log.summaryOrigin = state.origin;
        summaries.put(log, state);
        nextSequence = Math.max(nextSequence, state.origin + 1);
    }

    private void readMetadata(DirectBuffer found, DirectBuffer value) throws LogDbException {
        byte[] name = new byte[found.capacity() - 1];
        found.getBytes(1, name);
        byte[] content = MetadataRecords.verifiedContent(name, value, store.name());
        sum.add(JournalLayout.METADATA_KEY, value.getInt(0, LE));
        records.put(new String(name, StandardCharsets.UTF_8), content);
    }

    private void readChunk(DirectBuffer found, DirectBuffer value) throws LogDbException {
        long sequence = JournalLayout.sequenceOf(found.getLong(0, ByteOrder.BIG_ENDIAN));
        if (continuations > 0) {
            if (sequence != lastChunkSequence + 1) {
                throw corrupt("chunk", "continuation at sequence " + (lastChunkSequence + 1), "sequence " + sequence);
            }
            continuations--;
            onSequenceFound(sequence);
            return;
        }
        reader.parseHead(value, sequence);
        sum.add(JournalLayout.CHUNK_KEY, sequence);
        int values = reader.values();
        continuations = values - 1;
        onSequenceFound(sequence);
        ReplicaLog[] owners = new ReplicaLog[reader.recordCount()];
        for (int i = 0; reader.next(record); i++) {
            owners[i] = acceptRecord(sequence);
        }
        Chunk chunk = new Chunk(sequence, values, ChunkWriter.diskBytesOf(store, reader.length(), values), owners);
        chunks.add(chunk);
    }

    private void onSequenceFound(long sequence) {
        lastChunkSequence = sequence;
        nextSequence = Math.max(nextSequence, sequence + 1);
    }

    private ReplicaLog acceptRecord(long sequence) {
        ReplicaLog log = index.findOrAdd(new ReplicaKey(record.groupId, record.replicaId));
        log.storedRecords++;
        if (record.hasReplicaState()) {
            adoptSummaryIfNewer(log, sequence);
        }
        if (record.hasBlock()) {
            blocks.computeIfAbsent(log, any -> new ArrayList<>()).add(new Found(record, sequence));
        }
        return log;
    }

    /**
     * Adopts the current record's log summary unless a newer one is known. If both have the same origin, the summary
     * under the replica's state key wins.
     */
    private void adoptSummaryIfNewer(ReplicaLog log, long sequence) {
        StateRecord known = summaries.get(log);
        if (known != null
                && (known.origin > record.origin || (known.origin == record.origin && log.summarySequence == 0))) {
            return;
        }
        StateRecord newest = known == null ? new StateRecord() : known;
        newest.removed = record.type == JournalLayout.REMOVE;
        newest.groupUid = record.groupUid;
        newest.commit = record.commit;
        newest.origin = record.origin;
        newest.writeId = record.writeId;
        newest.base = record.base;
        newest.baseTerm = record.baseTerm;
        newest.last = record.last;
        summaries.put(log, newest);
        log.summarySequence = sequence;
        log.summaryOrigin = record.origin;
    }

    private void rebuildLog(ReplicaLog log) throws LogDbException {
        StateRecord summary = summaries.get(log);
        if (summary == null) {
            throw corrupt("log of " + log.key(), "a log summary", "only relocated blocks");
        }
        long sequence = log.summarySequence;
        log.summarySequence = 0;
        GroupIndex.moveSummary(log, sequence, summary.origin, chunks);
        index.setAlive(log, !summary.removed);
        if (summary.removed) {
            log.reset();
            GroupIndex.releaseTombstone(log, chunks);
            return;
        }
        if (summary.base < 0) {
            throw corrupt("log of " + log.key(), "a base index of at least 0", summary.base);
        }
        log.groupUid = summary.groupUid;
        log.commit = summary.commit;
        log.writeId = summary.writeId;
        log.terms = new TermRuns(summary.base, summary.baseTerm);
        List<Found> live = liveBlocks(blocks.getOrDefault(log, new ArrayList<>()), summary);
        long end = summary.base + 1;
        for (Found block : live) {
            if (block.last < end) {
                continue;
            }
            if (block.first > end) {
                break;
            }
            addTo(log, block, Math.max(block.first, end));
            end = block.last + 1;
        }
        if (end != summary.last + 1) {
            throw corrupt("log of " + log.key(), "entries up to " + summary.last, "none at index " + end);
        }
    }

    /** Returns the blocks that no later block has overwritten, truncated at the log's last index. */
    private static List<Found> liveBlocks(List<Found> found, StateRecord summary) {
        List<Found> live = new ArrayList<>(found.size());
        found.sort(BY_ORIGIN);
        for (Found block : found) {
            while (!live.isEmpty() && live.get(live.size() - 1).first >= block.first) {
                live.remove(live.size() - 1);
            }
            if (!live.isEmpty()) {
                Found before = live.get(live.size() - 1);
                before.last = Math.min(before.last, block.first - 1);
            }
            live.add(block);
        }
        live.removeIf(block -> block.first > summary.last);
        if (!live.isEmpty()) {
            Found end = live.get(live.size() - 1);
            end.last = Math.min(end.last, summary.last);
        }
        return live;
    }

    private void addTo(ReplicaLog log, Found block, long from) throws LogDbException {
        try {
            log.terms.append(from, block.last, block.term);
        } catch (IllegalArgumentException e) {
            throw corrupt("log of " + log.key(), "non-decreasing terms", String.valueOf(e.getMessage()));
        }
        log.add(block.first, block.sequence, block.offset, block.length);
        chunks.addLive(chunks.get(block.sequence), block.length + JournalLayout.ESTIMATED_RECORD_BYTES);
    }

    private LogDbException corrupt(String what, String expected, Object found) {
        return corrupt(store.name(), what, expected, found);
    }

    static LogDbException corrupt(String storeName, String what, String expected, Object found) {
        return new LogDbException(
                LogDbException.Reason.CORRUPT,
                storeName + ": " + what + " is corrupt: expected " + expected + ", found " + found
                        + ". Nothing was changed; rebuild this host's replicas from their groups");
    }
}
