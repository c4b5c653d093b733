package io.flotilla.example.benchmark;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.spi.WriteBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Generates a log writer's batches. Each has {@code entries} entries, spread round-robin over the groups in one block
 * per group. Entries older than {@code kept} batches are compacted. Not thread safe.
 */
public final class SaveLoad {
    private static final long GROUP_UID = 0x5eed;
    private static final long TERM = 1;
    private static final int REPLICA = 1;

    /** The last index of each group in a written batch. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record WrittenBatch(int firstGroup, long[] lastIndexes) {}

    private final int groups;
    private final int entries;
    private final int kept;
    private final byte[] payload;
    private final long[] nextIndex;

    /** The index up to which each group is compacted. */
    private final long[] compactedTo;

    private final ArrayDeque<WrittenBatch> written = new ArrayDeque<>();
    private final EntryBlockBuilder builder = new EntryBlockBuilder();
    private final WriteBatch batch = new WriteBatch();
    private int turn;
    private long writeId;

    /**
     * @param groups number of active groups
     * @param entries entries per batch, over all groups
     * @param payloadBytes size of an entry
     * @param kept batches that stay in the store; 0 to keep everything
     */
    public SaveLoad(int groups, int entries, int payloadBytes, int kept) {
        this.groups = groups;
        this.entries = entries;
        this.kept = kept;
        payload = new byte[payloadBytes];
        for (int i = 0; i < payloadBytes; i++) {
            payload[i] = (byte) (i * 31);
        }
        nextIndex = new long[groups];
        compactedTo = new long[groups];
        Arrays.fill(nextIndex, 1);
    }

    /** The next batch, valid until the next call. */
    public WriteBatch next() {
        batch.clear();
        writeId++;
        int active = Math.min(groups, entries);
        compactOldest();
        long[] lastIndexes = new long[active];
        List<LogWrite> writes = new ArrayList<>(active);
        int firstGroup = turn;
        for (int i = 0; i < active; i++) {
            int group = (firstGroup + i) % groups;
            int count = entries / active + (i < entries % active ? 1 : 0);
            writes.add(write(group, count));
            lastIndexes[i] = nextIndex[group] - 1;
        }
        turn = (firstGroup + active) % groups;
        if (kept > 0) {
            written.add(new WrittenBatch(firstGroup, lastIndexes));
        }
        batch.writes().addAll(writes);
        return batch;
    }

    /** Bytes of payload in every batch. */
    long payloadBytes() {
        return (long) entries * payload.length;
    }

    private void compactOldest() {
        if (kept == 0 || written.size() < kept) {
            return;
        }
        WrittenBatch oldest = written.remove();
        for (int i = 0; i < oldest.lastIndexes.length; i++) {
            compactedTo[(oldest.firstGroup + i) % groups] = oldest.lastIndexes[i];
        }
    }

    private LogWrite write(int group, int count) {
        for (int i = 0; i < count; i++) {
            builder.add(EntryKind.COMMAND, payload);
        }
        EntryBlock block = builder.build(nextIndex[group], TERM, GROUP_UID);
        long commit = nextIndex[group] - 1;
        nextIndex[group] += count;
        ReplicaKey key = new ReplicaKey(group + 1L, REPLICA);
        return new LogWrite(key, GROUP_UID, writeId, null, commit, List.of(block), compactedTo[group]);
    }
}
