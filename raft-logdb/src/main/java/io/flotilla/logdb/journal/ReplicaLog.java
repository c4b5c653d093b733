package io.flotilla.logdb.journal;

import io.flotilla.model.HardState;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.spi.RecoveredLog;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory index of one replica: its terms and block locations, ordered by first index. A block's live range ends
 * where the next begins. Written by the writer thread and read by others under the lock of {@link GroupIndex}. Takes
 * about 300 bytes, plus 24 per block.
 */
final class ReplicaLog {
    private static final long[] NONE = {};
    private static final int INITIAL_BLOCKS = 2;

    /** An array for at most this many blocks never shrinks. */
    private static final int SMALL_BLOCKS = 16;

    /**
     * The capacity that all logs of a store may keep after their compactions: 36 MB. A busy log soon needs it again,
     * and each replaced array would be garbage in the old generation.
     */
    private static final int SPARE_BLOCKS = 1_500_000;

    private static final int MAX_SPARE_BLOCKS = 256;

    private static final int STRIDE = 3;
    private static final int SEQUENCE = 1;
    private static final int PLACE = 2;

    final long groupId;

    final long replicaId;

    /** Another replica of the same group in this store. */
    @Nullable
    ReplicaLog sibling;

    TermRuns terms = new TermRuns(0, 0);
    long groupUid;
    long term;
    long vote;
    long commit;
    long writeId;

    /** False before the first write and after a removal; set by {@link GroupIndex#setAlive}. */
    boolean alive;

    /**
     * The sequence number of the chunk that holds the newest log summary; 0 if that summary is under the replica's
     * state key, or does not exist.
     */
    long summarySequence;

    /** The {@link DirectoryRecord#origin} of the newest log summary. */
    long summaryOrigin;

    /** The number of this replica's records in stored chunks, live or not. */
    int storedRecords;

    /** The replica's state after the batch that is being planned; null between batches. */
    @Nullable
    StagedLog staged;

    /** Whether the current transaction moves the log summary to the replica's state key. */
    boolean summaryMoves;

    /** The number of this replica's records in the chunks that the current transaction frees. */
    int freedRecords;

    /**
     * For each block: first index, chunk sequence, offset and length. They are packed for locality, because a batch
     * can touch thousands of logs.
     */
    private long[] blocks = NONE;

    private int head;
    private int tail;

    /** The first index of the last block; 0 if there are no blocks. */
    private long lastFirst;

    ReplicaLog(ReplicaKey key) {
        groupId = key.groupId();
        replicaId = key.replicaId();
    }

    ReplicaKey key() {
        return new ReplicaKey(groupId, replicaId);
    }

    RecoveredLog toRecoveredLog() {
        return new RecoveredLog(key(), groupUid, new HardState(term, vote, commit), terms.copy(), writeId);
    }

    int blockCount() {
        return tail - head;
    }

    /** The first index of block {@code i}, where {@code 0 <= i < blockCount}. That index may already be compacted. */
    long first(int i) {
        return blocks[(head + i) * STRIDE];
    }

    /** The last live index of block {@code i}, plus one. */
    long end(int i) {
        return head + i + 1 < tail ? first(i + 1) : terms.lastIndex() + 1;
    }

    /** The first index of the last block; 0 if there are no blocks. */
    long lastFirst() {
        return lastFirst;
    }

    long sequence(int i) {
        return blocks[(head + i) * STRIDE + SEQUENCE];
    }

    int offset(int i) {
        return (int) (blocks[(head + i) * STRIDE + PLACE] >>> Integer.SIZE);
    }

    int length(int i) {
        return (int) blocks[(head + i) * STRIDE + PLACE];
    }

    /** The block that holds {@code index}; -1 if it is not in the log. */
    int blockOf(long index) {
        if (index < terms.firstIndex() || index > terms.lastIndex()) {
            return -1;
        }
        return floorPosition(index) - head;
    }

    /** The block that begins at {@code first} and is stored at this location; -1 if no live block does. */
    int blockAt(long first, long sequence, int offset) {
        int i = floorPosition(first) - head;
        boolean same = i >= 0 && first(i) == first && sequence(i) == sequence && offset(i) == offset;
        return same ? i : -1;
    }

    /** Appends a block. */
    void add(long first, long sequence, int offset, int length) {
        if (tail * STRIDE == blocks.length) {
            ensureCapacity();
        }
        int at = tail++ * STRIDE;
        blocks[at] = first;
        lastFirst = first;
        blocks[at + SEQUENCE] = sequence;
        blocks[at + PLACE] = (long) offset << Integer.SIZE | length;
    }

    /** Updates the location of block {@code i}. */
    void move(int i, long sequence, int offset) {
        int at = (head + i) * STRIDE;
        blocks[at + SEQUENCE] = sequence;
        blocks[at + PLACE] = (long) offset << Integer.SIZE | length(i);
    }

    void dropFirst() {
        head++;
        releaseIfEmpty();
    }

    void dropLast() {
        tail--;
        releaseIfEmpty();
        if (head < tail) {
            lastFirst = first(blockCount() - 1);
        }
    }

    /** Resets a log without blocks to that of a new replica. The count of stored records stays. */
    void reset() {
        blocks = NONE;
        terms = new TermRuns(0, 0);
        groupUid = 0;
        term = 0;
        vote = 0;
        commit = 0;
        writeId = 0;
    }

    private void releaseIfEmpty() {
        if (head == tail) {
            lastFirst = 0;
            head = 0;
            tail = 0;
            if (blocks.length > SMALL_BLOCKS * STRIDE) {
                blocks = NONE;
            }
        }
    }

    /**
     * Shrinks the array if less than half of it is in use, and it exceeds its share of {@link #SPARE_BLOCKS}. Call
     * after a series of {@link #dropFirst}.
     *
     * @param groups the number of groups in the store
     */
    void releaseUnused(int groups) {
        if (blocks.length > Math.max(SMALL_BLOCKS, 2 * blockCount()) * STRIDE
                && blocks.length / STRIDE > Math.min(MAX_SPARE_BLOCKS, SPARE_BLOCKS / groups)) {
            moveTo(newArrayAbove(blockCount()));
        }
    }

    private void ensureCapacity() {
        moveTo(head > blockCount() / 4 ? blocks : newArrayAbove(tail));
    }

    private static long[] newArrayAbove(int count) {
        return new long[(count + Math.max(INITIAL_BLOCKS, count / 2)) * STRIDE];
    }

    private void moveTo(long[] target) {
        System.arraycopy(blocks, head * STRIDE, target, 0, (tail - head) * STRIDE);
        blocks = target;
        tail -= head;
        head = 0;
    }

    /** Position of the last block that begins at or before {@code index}; {@code head - 1} if all begin later. */
    private int floorPosition(long index) {
        int low = head;
        int high = tail;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (blocks[middle * STRIDE] <= index) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low - 1;
    }
}
