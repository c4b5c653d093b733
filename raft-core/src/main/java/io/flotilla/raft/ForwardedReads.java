package io.flotilla.raft;

import io.flotilla.model.internal.Message.ReadIndexRequest;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Update;
import org.agrona.collections.LongArrayList;

/**
 * Reads for which a follower asks its leader for a read index (thesis §6.4). The reads of one update share a ReadIndex
 * request, whose id is the newest read id. A response also serves all older reads, because the leader confirmed its
 * leadership after they arrived.
 */
final class ForwardedReads {
    /** The limit on pending reads, reached only if the leader does not answer. The oldest reads are then dropped. */
    private static final int MAX_WAITING = 4096;

    /** Much longer than the interval at which the engine retries a read. */
    private static final long TIMEOUT_NS = 2_000_000_000L;

    private final Raft raft;

    /** Ids of the pending reads, ascending. */
    private final LongArrayList waiting = new LongArrayList(2, 0);

    /** The id of the newest read included in a ReadIndex request. */
    private long asked;

    private boolean unsent;

    /** When the newest read arrived. */
    private long newestAtNs;

    ForwardedReads(Raft raft) {
        this.raft = raft;
    }

    /** Adds a read, or drops it at once if no leader is known. */
    void add(long readId) {
        if (raft.leaderId() == 0) {
            raft.update().dropRead(readId);
            return;
        }
        if (waiting.size() == MAX_WAITING) {
            raft.update().dropRead(waiting.getLong(0));
            waiting.removeAt(0);
        }
        waiting.addLong(readId);
        newestAtNs = raft.nowNs();
        unsent = true;
    }

    /** Drops the pending reads once the newest has timed out: the response was lost, and no caller still waits. */
    void dropExpired() {
        if (!waiting.isEmpty() && raft.nowNs() - newestAtNs > TIMEOUT_NS) {
            dropAll();
        }
    }

    /** When {@link #dropExpired} has work; {@code Long.MAX_VALUE} for never. */
    long expiresAtNs() {
        return waiting.isEmpty() ? Long.MAX_VALUE : newestAtNs + TIMEOUT_NS + 1;
    }

    /** The number of pending reads. */
    int pendingCount() {
        return waiting.size();
    }

    boolean hasUnsent() {
        return unsent;
    }

    /** Sends one ReadIndex request for all reads added since the last one. */
    void send() {
        if (unsent) {
            unsent = false;
            asked = waiting.getLong(waiting.size() - 1);
            raft.outbox()
                    .sendAfterPersist(new ReadIndexRequest(
                            raft.groupId(), raft.groupUid(), raft.selfId(), raft.leaderId(), raft.term(), asked));
        }
    }

    /**
     * Serves or drops all reads up to the response's request id. The response may be for a previous run of this
     * replica.
     */
    void onResponse(ReadIndexResponse message) {
        if (message.requestId() > asked) {
            raft.ignore(message, "no matching ReadIndex request");
            return;
        }
        int count = 0;
        while (count < waiting.size() && waiting.getLong(count) <= message.requestId()) {
            long readId = waiting.getLong(count++);
            if (message.index() > 0) {
                raft.update().addRead(new Update.ReadReady(readId, message.index()));
            } else {
                raft.update().dropRead(readId);
            }
        }
        removeFirst(count);
    }

    /** Drops all pending reads. */
    void dropAll() {
        for (int i = 0; i < waiting.size(); i++) {
            raft.update().dropRead(waiting.getLong(i));
        }
        waiting.clear();
        unsent = false;
    }

    private void removeFirst(int count) {
        int left = waiting.size() - count;
        for (int i = 0; i < left; i++) {
            waiting.setLong(i, waiting.getLong(i + count));
        }
        while (waiting.size() > left) {
            waiting.removeAt(waiting.size() - 1);
        }
    }
}
