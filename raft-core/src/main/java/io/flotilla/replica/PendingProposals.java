package io.flotilla.replica;

import io.flotilla.raft.RaftNode;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The proposals of one replica: those that wait to be appended, and those that were appended by this leader and wait to be applied, in log order.
 * Owned by the step worker.
 */
final class PendingProposals {
    /** What waits needs so many times what a proposal takes: for its place in the log, for itself, and for the way of its answer to another host. */
    private static final int SHEDDING_LATENCY_FACTOR = 3;

    /** Waiting for a block; in order of arrival. */
    private final ArrayDeque<Proposal> waiting = new ArrayDeque<>(2);
    /** Appended in the present term of leadership, by rising index. */
    private final ArrayDeque<ProposalBatch> appended = new ArrayDeque<>(2);
    /** How long the batch that was applied last had taken since it was appended. */
    private long lastTookNs;
    /** What is appended now is not done before then, as of the last look at deadlines. */
    private long doneAtNs;

    ArrayDeque<Proposal> waiting() {
        return waiting;
    }

    boolean isEmpty() {
        return waiting.isEmpty() && appended.isEmpty();
    }

    /** Whether the only proposals are one appended batch that is not late. Refreshes the latency estimate. */
    boolean isOnSchedule(long nowNs, long protocolNowNs) {
        doneAtNs = nowNs + expectedNs(protocolNowNs);
        return waiting.isEmpty() && appended.size() == 1 && !appended.getFirst().hasLate(nowNs);
    }

    /** The earliest deadline that has not passed; {@code Long.MAX_VALUE} for none. */
    long nextDeadlineNs(long nowNs) {
        long next = Long.MAX_VALUE;
        for (Proposal proposal : waiting) {
            next = Math.min(next, proposal.deadlineNs());
        }
        for (ProposalBatch batch : appended) {
            next = Math.min(next, batch.nextDeadlineNs(nowNs));
        }
        return next;
    }

    /** How long the oldest appended batch has waited; 0 if there is none. */
    long oldestAgeNs(long protocolNowNs) {
        ProposalBatch oldest = appended.peekFirst();
        return oldest == null ? 0 : protocolNowNs - oldest.appendedNs();
    }

    /** True if a proposal waits that can be done in time. With nothing under way nobody knows how long that takes. */
    boolean isWorthAppending() {
        Proposal first = waiting.peekFirst();
        return first != null && (appended.isEmpty() || first.deadlineNs() - doneAtNs > 0);
    }

    void onAppended(ProposalBatch batch) {
        appended.addLast(batch);
    }

    /** A batch was applied. @return the bytes that it held */
    long onApplied(ProposalBatch batch, long nowNs) {
        lastTookNs = nowNs - batch.appendedNs();
        return batch.payloadBytes();
    }

    /** Takes the batches that have entries in {@code [low, high)}; one that goes on beyond is also kept. */
    void take(long low, long high, List<ProposalBatch> into) {
        ProposalBatch batch = appended.peekFirst();
        while (batch != null && batch.firstIndex() < high) {
            if (batch.lastIndex() >= low) {
                into.add(batch);
            }
            if (batch.lastIndex() >= high) {
                return;
            }
            appended.removeFirst();
            batch = appended.peekFirst();
        }
    }

    /** Takes everything appended: leadership was lost, or the replica stops. */
    List<ProposalBatch> takeAppended() {
        List<ProposalBatch> all = new ArrayList<>(appended);
        appended.clear();
        return all;
    }

    /** Removes and returns the newest batch if another leader has overwritten its last entry; otherwise null. */
    @Nullable
    ProposalBatch takeOverwritten(RaftNode raft) {
        ProposalBatch last = appended.peekLast();
        return last != null && raft.termAt(last.lastIndex()) != last.term() ? appended.removeLast() : null;
    }

    /** Takes everything that waits. */
    List<Proposal> takeWaiting() {
        List<Proposal> all = new ArrayList<>(waiting);
        waiting.clear();
        return all;
    }

    /**
     * Collects proposals whose deadline has passed; those that wait are removed, appended ones stay in their slots. Of those that wait also the hopeless ones: under overload
     * whoever has waited longest has hardly any time left, and to append that is to do nothing but work for callers who have gone, and ask again.
     */
    void expire(long nowNs, long protocolNowNs, List<Proposal> neverAppended, List<Proposal> appendedLate) {
        long expectedNs = expectedNs(protocolNowNs);
        doneAtNs = nowNs + expectedNs;
        long hopelessUntilNs = nowNs + SHEDDING_LATENCY_FACTOR * expectedNs;
        if (!waiting.isEmpty()) {
            waiting.removeIf(proposal -> {
                boolean late = proposal.deadlineNs() - hopelessUntilNs <= 0;
                if (late) {
                    neverAppended.add(proposal);
                }
                return late;
            });
        }
        for (ProposalBatch batch : appended) {
            batch.collectLate(nowNs, appendedLate);
        }
    }

    /** How long a proposal takes at present: as long as the last one, unless that was a stall that is over, and what is under way now is younger. */
    private long expectedNs(long protocolNowNs) {
        return Math.min(lastTookNs, oldestAgeNs(protocolNowNs));
    }
}
