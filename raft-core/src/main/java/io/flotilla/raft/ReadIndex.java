package io.flotilla.raft;

import io.flotilla.model.internal.Update;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * The leader's side of ReadIndex (thesis §6.4): record the commit index, confirm leadership with a quorum, then
 * answer. Reads that arrive together share one confirmation round. Rounds have increasing sequence numbers, and
 * confirming one confirms all earlier ones.
 */
final class ReadIndex {
    /** The limit on pending reads. Further reads are rejected at once. */
    private static final int MAX_WAITING = 4096;

    private final Raft raft;
    private long sequence;
    private int waiting;
    /** The reads that wait for the next round to start. */
    private List<Request> gathered = new ArrayList<>(2);

    private int gatheredCallers;
    /** Rounds without a quorum, oldest first. */
    private final ArrayDeque<Round> rounds = new ArrayDeque<>(2);

    ReadIndex(Raft raft) {
        this.raft = raft;
    }

    /** Adds a read. {@code asker} is the id of the requesting replica, which may be this one. */
    void add(long asker, long readId, int callers) {
        Request request = new Request(asker, readId);
        if (waiting == MAX_WAITING) {
            refuse(request);
            return;
        }
        waiting++;
        gatheredCallers += callers;
        gathered.add(request);
    }

    /** The number of pending reads. */
    int pendingCount() {
        return waiting;
    }

    /** The number of callers that wait for the next round. */
    int gatheredCallers() {
        return gatheredCallers;
    }

    boolean hasGathered() {
        return !gathered.isEmpty();
    }

    /**
     * Starts a round for the gathered reads, and returns its sequence number. The entry at {@code commit} must be of
     * this term.
     */
    long beginRound(long commit) {
        rounds.addLast(new Round(++sequence, commit, raft.nowNs(), gathered));
        gathered = new ArrayList<>(2);
        gatheredCallers = 0;
        return sequence;
    }

    /** The sequence number of the newest round. */
    long sequence() {
        return sequence;
    }

    /** The newest round that waits for a quorum; 0 for none. */
    long pendingSequence() {
        return rounds.isEmpty() ? 0 : sequence;
    }

    /** When the oldest unconfirmed round began; now, if there is none. */
    long waitingSinceNs() {
        Round oldest = rounds.peekFirst();
        return oldest == null ? raft.nowNs() : oldest.begunNs();
    }

    /** Serves the reads of all rounds up to {@code confirmed}. */
    void confirm(long confirmed) {
        Round round = rounds.peekFirst();
        while (round != null && round.sequence() <= confirmed) {
            rounds.removeFirst();
            for (int i = 0; i < round.requests().size(); i++) {
                serve(round.requests().get(i), round.index());
            }
            round = rounds.peekFirst();
        }
    }

    /** Drops the local reads when leadership ends. Other replicas drop theirs when they notice the change. */
    void drop() {
        for (Round round : rounds) {
            dropLocal(round.requests());
        }
        dropLocal(gathered);
        rounds.clear();
        gathered.clear();
        waiting = 0;
    }

    private void dropLocal(List<Request> requests) {
        for (int i = 0; i < requests.size(); i++) {
            if (requests.get(i).asker() == raft.selfId()) {
                raft.update().dropRead(requests.get(i).readId());
            }
        }
    }

    private void serve(Request request, long index) {
        waiting--;
        if (request.asker() == raft.selfId()) {
            raft.update().addRead(new Update.ReadReady(request.readId(), index));
        } else {
            raft.answerRead(request.asker(), request.readId(), index);
        }
    }

    private void refuse(Request request) {
        if (request.asker() == raft.selfId()) {
            raft.update().dropRead(request.readId());
        } else {
            raft.refuseRead(request.asker(), request.readId());
        }
    }

    private record Request(long asker, long readId) {}

    /** One quorum confirmation, with the reads that share its sequence number and read index. */
    private record Round(long sequence, long index, long begunNs, List<Request> requests) {}
}
