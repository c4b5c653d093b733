package io.flotilla.replica;

import io.flotilla.model.LocalInput;
import io.flotilla.raft.RaftNode;

/**
 * Uses ReadIndex to find out when the local log has every entry that was committed before the barrier was created. It
 * does not wait for the state machine. Owned by the step worker.
 */
final class CommitBarrier {
    private static final long RETRY_NS = 100_000_000L;

    /**
     * The id of the barrier's first ReadIndex request; 0 before it is sent. A response with this id or a later id is
     * recent enough.
     */
    private long firstReadId;

    private long sentNs;
    private long index = -1;

    /** Returns whether the barrier is reached, and sends a ReadIndex request if one is due. */
    boolean poll(RaftNode raft, PendingReads reads, long nowNs) {
        if (index >= 0) {
            return raft.commitIndex() >= index;
        }
        if (raft.leaderId() != 0 && (firstReadId == 0 || nowNs - sentNs >= RETRY_NS)) {
            long readId = reads.nextId();
            firstReadId = firstReadId == 0 ? readId : firstReadId;
            sentNs = nowNs;
            raft.step(new LocalInput.Read(readId), nowNs);
        }
        return false;
    }

    void onReadIndex(long readId, long readIndex) {
        if (index < 0 && firstReadId != 0 && readId >= firstReadId) {
            index = readIndex;
        }
    }
}
