package io.flotilla.replica;

import io.flotilla.model.internal.LocalInput;
import io.flotilla.raft.RaftNode;

/**
 * Uses ReadIndex to find out when the local log has every entry that was committed before the barrier was created. It
 * does not wait for the state machine. Owned by the step worker.
 */
final class CommitBarrier {
    private static final long FIRST_RETRY_NS = 100_000_000L;
    private static final long MAX_RETRY_NS = 800_000_000L;

    /**
     * The id of the barrier's first ReadIndex request; 0 before it is sent. A response with this id or a later id is
     * recent enough.
     */
    private long firstReadId;

    private long sentNs;
    private long retryNs;
    private long index = -1;

    /** Returns whether the barrier is reached, and sends a ReadIndex request if one is due. */
    boolean poll(RaftNode raft, PendingReads reads, long nowNs) {
        if (index >= 0) {
            return raft.commitIndex() >= index;
        }
        if (raft.leaderId() != 0 && (firstReadId == 0 || nowNs - sentNs >= retryNs)) {
            long readId = reads.nextId();
            firstReadId = firstReadId == 0 ? readId : firstReadId;
            sentNs = nowNs;
            retryNs = Math.max(FIRST_RETRY_NS, Math.min(2 * retryNs, MAX_RETRY_NS));
            raft.step(new LocalInput.Read(readId), nowNs);
        }
        return false;
    }

    /** When {@link #poll}, which has just run, repeats its request; {@code Long.MAX_VALUE} if it awaits an event. */
    long retryAtNs(RaftNode raft) {
        return index < 0 && firstReadId != 0 && raft.leaderId() != 0 ? sentNs + retryNs : Long.MAX_VALUE;
    }

    void onReadIndex(long readId, long readIndex) {
        if (index < 0 && firstReadId != 0 && readId >= firstReadId) {
            index = readIndex;
        }
    }
}
