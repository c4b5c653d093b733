package io.flotilla.logdb.journal;

import org.jspecify.annotations.Nullable;

/** In-memory accounting for one journal chunk. Owned by the writer thread, through {@link ChunkTable}. */
final class Chunk {
    final long sequence;

    /** The number of store values that hold the chunk, under consecutive sequence numbers. */
    final int values;

    /** The chunk's size on disk. */
    final int diskBytes;

    /** The replica of each record in the chunk, live or not. */
    final ReplicaLog[] owners;

    /** The total size of the chunk's live blocks and their records. */
    int liveBytes;

    /** The number of replicas whose newest record is in this chunk. */
    int summaries;

    /** Whether compaction found the chunk corrupt, and so skips it. */
    boolean unreadable;

    /** Whether the chunk has changed since it was last assigned to a bucket. */
    boolean unsettled;

    /** The chunk's bucket in the {@link ChunkTable}; -1 for none. */
    int bucket = -1;

    @Nullable
    Chunk previous;

    @Nullable
    Chunk next;

    Chunk(long sequence, int values, int diskBytes, ReplicaLog[] owners) {
        this.sequence = sequence;
        this.values = values;
        this.diskBytes = diskBytes;
        this.owners = owners;
    }

    /** Whether the chunk holds no live data. */
    boolean isDead() {
        return liveBytes == 0 && summaries == 0;
    }
}
