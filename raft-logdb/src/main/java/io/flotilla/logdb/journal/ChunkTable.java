package io.flotilla.logdb.journal;

import java.util.ArrayList;
import java.util.List;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;

/**
 * All chunks, bucketed by their share of live bytes so that compaction finds the emptiest in constant time. A chunk
 * without live data stays in bucket 0 until a transaction frees it. Owned by the writer thread.
 *
 * <pre>
 *   bucket   0        1 … 15                                   16
 *            dead     live share below (n / 15) of its size    full
 * </pre>
 */
final class ChunkTable {
    private static final int DEAD = 0;
    private static final int FULL = 16;
    private static final int STEPS = 15;

    /**
     * The heap for a block's location, in an array that is at least half full, and for its entry in
     * {@link Chunk#owners}.
     */
    private static final int BLOCK_HEAP_BYTES = 56;

    /** The heap for a {@link Chunk} and its place in {@link #bySequence}. */
    private static final int CHUNK_HEAP_BYTES = 144;

    /** The size of the lookup cache, a power of two. A batch touches few chunks, but looks them up once per group. */
    private static final int RECENT = 8;

    private final @Nullable Chunk[] recent = new Chunk[RECENT];
    private final Long2ObjectHashMap<Chunk> bySequence = new Long2ObjectHashMap<>();
    private final @Nullable Chunk[] heads = new Chunk[FULL + 1];
    private final @Nullable Chunk[] tails = new Chunk[FULL + 1];
    private final List<Chunk> unsettled = new ArrayList<>();

    /** The total size of all chunks on disk. */
    private long diskBytes;

    /** The part of {@link #diskBytes} that belongs to chunks without live data. */
    private long deadBytes;

    /** The live bytes of all chunks. */
    private long liveBytes;

    /** The number of records in all chunks, live or not. */
    private long records;

    /** Adds a chunk. Call {@link #rebucketChangedChunks} once its live data is counted. */
    void add(Chunk chunk) {
        bySequence.put(chunk.sequence, chunk);
        diskBytes += chunk.diskBytes;
        records += chunk.owners.length;
        markChanged(chunk);
    }

    /** The chunk at {@code sequence}, which must exist. */
    Chunk get(long sequence) {
        int slot = (int) sequence & RECENT - 1;
        Chunk chunk = recent[slot];
        if (chunk != null && chunk.sequence == sequence) {
            return chunk;
        }
        chunk = bySequence.get(sequence);
        if (chunk == null) {
            throw new IllegalStateException("no chunk " + sequence);
        }
        recent[slot] = chunk;
        return chunk;
    }

    void remove(Chunk chunk) {
        unlink(chunk);
        bySequence.remove(chunk.sequence);
        int slot = (int) chunk.sequence & RECENT - 1;
        if (recent[slot] == chunk) {
            recent[slot] = null;
        }
        diskBytes -= chunk.diskBytes;
        records -= chunk.owners.length;
        liveBytes -= chunk.liveBytes;
    }

    /** Adjusts a chunk's live bytes. Call {@link #rebucketChangedChunks} afterwards. */
    void addLive(Chunk chunk, int bytes) {
        chunk.liveBytes += bytes;
        liveBytes += bytes;
        markChanged(chunk);
    }

    /** Adjusts a chunk's number of live log summaries. Call {@link #rebucketChangedChunks} afterwards. */
    void addSummary(Chunk chunk, int count) {
        chunk.summaries += count;
        markChanged(chunk);
    }

    /**
     * Moves the changed chunks to their buckets. Called once per batch, because a batch can make thousands of changes.
     */
    void rebucketChangedChunks() {
        for (int i = 0; i < unsettled.size(); i++) {
            Chunk chunk = unsettled.get(i);
            chunk.unsettled = false;
            rebucket(chunk);
        }
        unsettled.clear();
    }

    private void markChanged(Chunk chunk) {
        if (!chunk.unsettled) {
            chunk.unsettled = true;
            unsettled.add(chunk);
        }
    }

    private void rebucket(Chunk chunk) {
        int bucket = bucketOf(chunk);
        if (bucket != chunk.bucket) {
            unlink(chunk);
            link(chunk, bucket);
        }
    }

    /** The dead chunk that has waited longest; the others follow by {@link Chunk#next}. Null if there is none. */
    @Nullable
    Chunk firstDead() {
        return heads[DEAD];
    }

    /** The first chunk of the emptiest bucket, excluding dead and full chunks. Null if there is none. */
    @Nullable
    Chunk emptiest() {
        for (int bucket = DEAD + 1; bucket < FULL; bucket++) {
            Chunk head = heads[bucket];
            if (head != null) {
                return head;
            }
        }
        return null;
    }

    /** The chunk that follows {@code chunk} in the order of {@link #emptiest}. */
    @Nullable
    Chunk nextEmptiest(Chunk chunk) {
        if (chunk.next != null) {
            return chunk.next;
        }
        for (int bucket = chunk.bucket + 1; bucket < FULL; bucket++) {
            Chunk head = heads[bucket];
            if (head != null) {
                return head;
            }
        }
        return null;
    }

    /** Leaves the chunk out of compaction from now on. */
    void markUnreadable(Chunk chunk) {
        chunk.unreadable = true;
        rebucket(chunk);
    }

    long diskBytes() {
        return diskBytes;
    }

    /**
     * The garbage in partly live chunks, which only compaction can free. Dead chunks do not count: compacting more
     * because of them would slow commits and create more dead chunks.
     */
    long wastedBytes() {
        return diskBytes - deadBytes - liveBytes;
    }

    long liveBytes() {
        return liveBytes;
    }

    /** The heap that the index takes per block. It is highest if each commit writes only one block. */
    int heapBytesPerBlock() {
        return BLOCK_HEAP_BYTES + (int) ((long) CHUNK_HEAP_BYTES * count() / Math.max(1, records));
    }

    int count() {
        return bySequence.size();
    }

    private static int bucketOf(Chunk chunk) {
        if (chunk.isDead()) {
            return DEAD;
        }
        if (chunk.unreadable) {
            return FULL;
        }
        return Math.min(FULL, 1 + (int) ((long) chunk.liveBytes * STEPS / chunk.diskBytes));
    }

    private void link(Chunk chunk, int bucket) {
        Chunk tail = tails[bucket];
        chunk.previous = tail;
        chunk.next = null;
        if (tail == null) {
            heads[bucket] = chunk;
        } else {
            tail.next = chunk;
        }
        tails[bucket] = chunk;
        chunk.bucket = bucket;
        if (bucket == DEAD) {
            deadBytes += chunk.diskBytes;
        }
    }

    private void unlink(Chunk chunk) {
        if (chunk.bucket < 0) {
            return;
        }
        if (chunk.bucket == DEAD) {
            deadBytes -= chunk.diskBytes;
        }
        Chunk previous = chunk.previous;
        Chunk next = chunk.next;
        if (previous == null) {
            heads[chunk.bucket] = next;
        } else {
            previous.next = next;
        }
        if (next == null) {
            tails[chunk.bucket] = previous;
        } else {
            next.previous = previous;
        }
        chunk.previous = null;
        chunk.next = null;
        chunk.bucket = -1;
    }
}
