package io.flotilla.raft;

import io.flotilla.model.EntryBlock;
import java.util.Arrays;
import java.util.List;

/**
 * The in-memory tail of the log: consecutive blocks, each with the write that carries it.
 *
 * <pre>
 *      idle (not waited for)      durable          written         unwritten
 *   |-----------------------|---------------|----------------|---------------|
 *   firstIndex()                            durableIndex()                   lastIndex
 * </pre>
 *
 * <p>A write replaces everything from its first index on, so writeIds never decrease along the log, and the durable
 * blocks are always a prefix. Idle blocks are kept only for followers that lag slightly.
 */
final class InMemoryLog {
    private static final int INITIAL_BLOCKS = 2;
    private static final EntryBlock[] NO_BLOCKS = {};
    private static final long[] NO_WRITES = {};

    private final long groupUid;
    private EntryBlock[] blocks = NO_BLOCKS;
    /** The id of the write that carries the block at the same position. Undefined for unwritten blocks. */
    private long[] writeIds = NO_WRITES;

    /** The blocks are at positions [head, end). */
    private int head;

    private int end;
    /** Blocks in [head, idle) are durable, and are either applied or will be read back from the store to be applied. */
    private int idle;

    private long idleBytes;
    /** The total size of all blocks, in bytes. */
    private long bytes;

    /** Blocks in [head, durable) are durable. */
    private int durable;
    /** Blocks in [written, end) belong to no write yet. */
    private int written;

    /** The applied index for which {@link #idle} was last advanced, so that an unchanged index reads no block. */
    private long idleForIndex;

    private long nextIndex;
    private long durableIndex;

    /** Creates an empty tail for a durable log that ends at {@code lastIndex}. */
    InMemoryLog(long lastIndex, long groupUid) {
        this.groupUid = groupUid;
        nextIndex = lastIndex + 1;
        durableIndex = lastIndex;
    }

    /** The lowest index in memory; {@code lastIndex + 1} if no entry is in memory. */
    long firstIndex() {
        return head == end ? nextIndex : blocks[head].firstIndex();
    }

    /** The last index that is durable on this replica. */
    long durableIndex() {
        return durableIndex;
    }

    /** The total size of the blocks that still have to be persisted, committed or applied. */
    long neededBytes() {
        return bytes - idleBytes;
    }

    long bytes() {
        return bytes;
    }

    boolean hasUnwritten() {
        return written < end;
    }

    /** Number of blocks that hold an index above {@code index}. */
    int blocksAbove(long index) {
        return index + 1 >= nextIndex || head == end ? 0 : end - positionOf(Math.max(index + 1, firstIndex()));
    }

    /** The size of the blocks that hold an index above {@code index}. */
    long bytesAbove(long index) {
        long sum = 0;
        for (int i = end - blocksAbove(index); i < end; i++) {
            sum += blocks[i].length();
        }
        return sum;
    }

    /** Adds a block at exactly the next index. */
    void append(EntryBlock block) {
        Invariants.check(
                block.firstIndex() == nextIndex, "block does not follow the log", block.firstIndex(), nextIndex);
        if (end == blocks.length) {
            ensureCapacity();
        }
        blocks[end++] = block;
        bytes += block.length();
        nextIndex = block.lastIndex() + 1;
    }

    /** Removes everything from {@code index} on. A block that is cut keeps its writeId. */
    void truncateFrom(long index) {
        int kept = index < nextIndex && index > firstIndex()
                ? positionOf(index - 1) + 1
                : index <= firstIndex() ? head : end;
        for (int i = kept; i < end; i++) {
            bytes -= blocks[i].length();
            blocks[i] = null;
        }
        end = kept;
        if (kept > head && blocks[kept - 1].lastIndex() >= index) {
            EntryBlock cut = blocks[kept - 1];
            EntryBlock left = cut.slice(cut.firstIndex(), index, groupUid);
            blocks[kept - 1] = left;
            bytes += left.length() - cut.length();
        }
        written = Math.min(written, end);
        durable = Math.min(durable, end);
        nextIndex = index;
        idleForIndex = 0;
        durableIndex = Math.min(durableIndex, index - 1);
        Invariants.check(idle <= end, "applied entries were truncated at", index, idle);
    }

    /** Returns the unwritten blocks, and assigns them to {@code writeId}. */
    List<EntryBlock> takeUnwritten(long writeId) {
        List<EntryBlock> taken = written == end
                ? List.of()
                : end - written == 1
                        ? List.of(blocks[written])
                        : Arrays.asList(Arrays.copyOfRange(blocks, written, end));
        markWritten(writeId);
        return taken;
    }

    /** Assigns the unwritten blocks to {@code writeId}. */
    void markWritten(long writeId) {
        Arrays.fill(writeIds, written, end, writeId);
        written = end;
    }

    /** Records that every write up to {@code writeId} is durable. */
    void markDurable(long writeId) {
        int before = durable;
        while (durable < written && writeIds[durable] <= writeId) {
            durable++;
        }
        if (durable > before) {
            durableIndex = blocks[durable - 1].lastIndex();
        }
    }

    /**
     * Evicts idle blocks that no member needs, and the oldest ones beyond {@code keepBytes}.
     *
     * @param appliedIndex blocks up to here are applied
     * @param neededFrom the lowest index that a member may still need
     * @param keepBytes how many bytes of idle blocks may stay
     * @param applyTo blocks up to here are durable and committed. If unapplied blocks exceed {@code waitingBytes}, the
     *     oldest of these become idle, and can be read from the store to be applied
     */
    void trim(long appliedIndex, long neededFrom, long keepBytes, long applyTo, long waitingBytes) {
        while (appliedIndex != idleForIndex && idle < durable && blocks[idle].lastIndex() <= appliedIndex) {
            idleBytes += blocks[idle].length();
            idle++;
        }
        idleForIndex = appliedIndex;
        while (bytes - idleBytes > waitingBytes && idle < durable && blocks[idle].lastIndex() <= applyTo) {
            idleBytes += blocks[idle].length();
            idle++;
        }
        trimIdle(neededFrom, keepBytes);
    }

    /** Frees the arrays if no block is left. */
    void shrink() {
        if (end == 0) {
            blocks = NO_BLOCKS;
            writeIds = NO_WRITES;
        }
    }

    private void trimIdle(long neededFrom, long keepBytes) {
        while (head < idle && (idleBytes > keepBytes || blocks[head].lastIndex() < neededFrom)) {
            idleBytes -= blocks[head].length();
            bytes -= blocks[head].length();
            blocks[head++] = null;
        }
        if (head == end) {
            reset();
        }
    }

    /**
     * Collects the blocks that cover {@code [low, high)}.
     *
     * @return false if part of the range is not in memory; nothing is added then
     */
    boolean collect(long low, long high, List<EntryBlock> into) {
        if (low >= high) {
            return true;
        }
        if (low < firstIndex() || high > nextIndex) {
            return false;
        }
        for (int i = positionOf(low); i < end && blocks[i].firstIndex() < high; i++) {
            into.add(blocks[i]);
        }
        return true;
    }

    /**
     * Returns blocks starting exactly at {@code low}, which must be in memory. Only the first block may be a slice.
     * Returns at least one block, and more while they fit in {@code maxBytes}.
     */
    List<EntryBlock> blocksFrom(long low, int maxBytes) {
        int position = positionOf(low);
        EntryBlock first = blocks[position];
        if (first.firstIndex() != low) {
            first = first.slice(low, first.lastIndex() + 1, groupUid);
        }
        long bytes = first.uncompressedLength();
        int stop = position + 1;
        while (stop < end && bytes + blocks[stop].uncompressedLength() <= maxBytes) {
            bytes += blocks[stop++].uncompressedLength();
        }
        if (stop == position + 1) {
            return List.of(first);
        }
        EntryBlock[] found = Arrays.copyOfRange(blocks, position, stop);
        found[0] = first;
        return Arrays.asList(found);
    }

    /** The array position of the block that holds {@code index}. The index must be in memory. */
    private int positionOf(long index) {
        int low = head;
        int high = end - 1;
        if (blocks[high].firstIndex() <= index) {
            return high; // the usual case, which reads no older block
        }
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (blocks[middle].firstIndex() <= index) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Moves the blocks to the front when half of the array is free, else doubles it. */
    private void ensureCapacity() {
        int live = end - head;
        if (blocks.length == 0 || live > blocks.length / 2) {
            int capacity = Math.max(INITIAL_BLOCKS, blocks.length * 2);
            blocks = Arrays.copyOfRange(blocks, head, head + capacity);
            writeIds = Arrays.copyOfRange(writeIds, head, head + capacity);
        } else {
            System.arraycopy(blocks, head, blocks, 0, live);
            System.arraycopy(writeIds, head, writeIds, 0, live);
            Arrays.fill(blocks, live, end, null);
        }
        idle -= head;
        durable -= head;
        written -= head;
        end = live;
        head = 0;
    }

    private void reset() {
        head = 0;
        end = 0;
        idle = 0;
        durable = 0;
        written = 0;
        idleBytes = 0;
        bytes = 0;
    }
}
