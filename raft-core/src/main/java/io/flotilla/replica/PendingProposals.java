package io.flotilla.replica;

import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.PreparedProposal;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The proposals of one replica that wait to be appended, and those that this leader has appended and not yet applied.
 * Owned by the step worker.
 */
final class PendingProposals {
    /**
     * A waiting proposal is rejected if its remaining time is less than this factor times the commit latency. The
     * factor allows one latency each for earlier blocks, the proposal's own block, and the response.
     */
    private static final int SHEDDING_LATENCY_FACTOR = 3;

    /** The proposals that an apply task is preparing, and those behind them. */
    private record Unprepared(ArrayDeque<Proposal> running, ArrayDeque<Proposal> queued) {}

    /** The proposals that are not appended yet, in order of arrival. */
    private final ArrayDeque<Proposal> waiting = new ArrayDeque<>(2);
    /** The proposals that follow {@link #waiting}; null unless the group prepares its commands. */
    private @Nullable Unprepared unprepared;
    /** The batches that were appended in the current term, in log order. */
    private final ArrayDeque<ProposalBatch> appended = new ArrayDeque<>(2);
    /** The sum over {@link #appended}. */
    private long appendedBytes;
    /** The time from append to apply of the last batch. */
    private long lastLatencyNs;
    /** The shorter of the last two times that a batch took to be prepared, so that one slow call sheds nothing. */
    private long preparingNs;

    private long lastPreparingNs;
    /** When a proposal that is appended now is expected to finish, as of the last deadline check. */
    private long doneAtNs;

    /** Whether the waiting proposals are held back only to form a larger block. */
    private boolean lingering;

    /** The uncompressed size of the last block divided by its stored size, rounded down. */
    private int compressionRatio = 1;

    /** Null until an appended proposal times out. */
    private @Nullable TimedOutCommands timedOut;

    /** Lets the retry of a session command wait for the entry of its earlier attempt; false if there is none. */
    boolean tryJoinEarlierAttempt(Proposal retry, RaftNode raft) {
        return timedOut != null && raft.role() == RoleKind.LEADER && timedOut.tryReplace(retry, raft.commitIndex());
    }

    private ProposalBatch forget(ProposalBatch batch) {
        appendedBytes -= batch.payloadBytes();
        if (timedOut != null) {
            timedOut.remove(batch);
        }
        return batch;
    }

    int compressionRatio() {
        return compressionRatio;
    }

    void setCompressionRatio(int value) {
        compressionRatio = value;
    }

    boolean isLingering() {
        return lingering;
    }

    void setLingering(boolean value) {
        lingering = value;
    }

    /** How long the newest appended batch has waited; 0 if there is none. */
    long newestAgeNs(long protocolNowNs) {
        ProposalBatch newest = appended.peekLast();
        return newest == null ? 0 : protocolNowNs - newest.appendedNs();
    }

    ArrayDeque<Proposal> waiting() {
        return waiting;
    }

    /** Whether a proposal is not appended yet, be it prepared or not. */
    boolean hasWaiting() {
        return !waiting.isEmpty()
                || (unprepared != null && !(unprepared.running.isEmpty() && unprepared.queued.isEmpty()));
    }

    boolean isEmpty() {
        return !hasWaiting() && appended.isEmpty();
    }

    void addUnprepared(Proposal proposal) {
        unprepared().queued.addLast(proposal);
    }

    /** As {@link #isWorthAppending}, so that load is shed before it is prepared. */
    boolean isWorthPreparing() {
        return unprepared != null && canFinish(unprepared.queued.peekFirst());
    }

    Proposal beginPreparing() {
        Proposal next = unprepared().queued.removeFirst();
        unprepared().running.addLast(next);
        return next;
    }

    /** Removes a proposal of {@link #beginPreparing}, in their order. Returns false if it has left meanwhile. */
    boolean tryEndPreparing(Proposal proposal) {
        return proposal.equals(unprepared().running.peekFirst())
                && unprepared().running.remove(proposal);
    }

    void onPrepared(long tookNs) {
        preparingNs = Math.min(tookNs, lastPreparingNs);
        lastPreparingNs = tookNs;
    }

    /** Returns the other proposals of {@link #beginPreparing} to their queue. */
    void cancelPreparing() {
        while (unprepared != null && !unprepared.running.isEmpty()) {
            unprepared.queued.addFirst(unprepared.running.removeLast());
        }
    }

    /** Discards the prepared payloads, so that their proposals are prepared again. */
    void unprepareAll() {
        cancelPreparing();
        for (Iterator<Proposal> newest = waiting.descendingIterator(); newest.hasNext(); ) {
            if (newest.next() instanceof PreparedProposal prepared) {
                newest.remove();
                unprepared().queued.addFirst(PreparedProposal.discard(prepared));
            }
        }
    }

    private Unprepared unprepared() {
        if (unprepared == null) {
            unprepared = new Unprepared(new ArrayDeque<>(2), new ArrayDeque<>(2));
        }
        return unprepared;
    }

    /**
     * Whether all proposals are in a single appended batch and none has passed its deadline. Refreshes the latency
     * estimate.
     */
    boolean isOnSchedule(long nowNs, long protocolNowNs) {
        doneAtNs = nowNs + expectedLatencyNs(protocolNowNs);
        return !hasWaiting() && appended.size() == 1 && !appended.getFirst().hasLate(nowNs);
    }

    /** The earliest deadline that has not passed; {@code Long.MAX_VALUE} for none. */
    long nextDeadlineNs(long nowNs) {
        long next = earliestDeadlineNs(waiting, nowNs);
        if (unprepared != null) {
            next = Math.min(next, earliestDeadlineNs(unprepared.running, nowNs));
            next = Math.min(next, earliestDeadlineNs(unprepared.queued, nowNs));
        }
        for (ProposalBatch batch : appended) {
            next = Math.min(next, batch.nextDeadlineNs(nowNs));
        }
        return next;
    }

    private static long earliestDeadlineNs(ArrayDeque<Proposal> queue, long nowNs) {
        long next = Long.MAX_VALUE;
        for (Proposal proposal : queue) {
            long callerNs = callerOf(proposal).deadlineNs();
            long ownNs = callerNs - nowNs > 0 ? callerNs : proposal.deadlineNs();
            next = ownNs - nowNs > 0 ? Math.min(next, ownNs) : next;
        }
        return next;
    }

    private static Proposal callerOf(Proposal queued) {
        return queued instanceof PreparedProposal prepared ? prepared.original() : queued;
    }

    /** How long the oldest appended batch has waited; 0 if there is none. */
    long oldestAgeNs(long protocolNowNs) {
        ProposalBatch oldest = appended.peekFirst();
        return oldest == null ? 0 : protocolNowNs - oldest.appendedNs();
    }

    /**
     * Whether the next proposal can finish before its deadline. With nothing in flight there is no estimate, so the
     * result is true.
     */
    boolean isWorthAppending() {
        Proposal first = waiting.peekFirst();
        return first instanceof PreparedProposal || canFinish(first); // later ones may build on a prepared proposal
    }

    private boolean canFinish(@Nullable Proposal proposal) {
        return proposal != null && (appended.isEmpty() || proposal.deadlineNs() - doneAtNs > 0);
    }

    void onAppended(ProposalBatch batch) {
        appended.addLast(batch);
        appendedBytes += batch.payloadBytes();
    }

    long appendedBytes() {
        return appendedBytes;
    }

    /** Records the latency of an applied batch, and returns the bytes that it held. */
    long onApplied(ProposalBatch batch, long nowNs) {
        lastLatencyNs = nowNs - batch.appendedNs();
        return batch.payloadBytes();
    }

    /**
     * Takes the batches that have entries in {@code [low, high)}. A batch that continues beyond {@code high} is
     * returned, but also stays queued.
     */
    void take(long low, long high, List<ProposalBatch> into) {
        ProposalBatch batch = appended.peekFirst();
        while (batch != null && batch.firstIndex() < high) {
            if (batch.lastIndex() >= low) {
                into.add(batch);
            }
            if (batch.lastIndex() >= high) {
                return;
            }
            forget(appended.removeFirst());
            batch = appended.peekFirst();
        }
    }

    /** Adds the unanswered proposals of the appended batches whose deadline is not after {@code untilNs}. */
    void collectAppended(long untilNs, List<Proposal> into) {
        appended.forEach(batch -> batch.collectLate(untilNs, into));
    }

    /** Removes all appended batches, after a loss of leadership or a stop. */
    List<ProposalBatch> takeAppended() {
        List<ProposalBatch> all = new ArrayList<>(appended);
        appended.clear();
        appendedBytes = 0;
        timedOut = null;
        return all;
    }

    /** Removes and returns the newest batch if another leader has overwritten its last entry; otherwise null. */
    @Nullable
    ProposalBatch takeOverwritten(RaftNode raft) {
        ProposalBatch last = appended.peekLast();
        return last != null && raft.termAt(last.lastIndex()) != last.term() ? forget(appended.removeLast()) : null;
    }

    /** Removes all proposals that are not appended. */
    List<Proposal> takeWaiting() {
        List<Proposal> all = new ArrayList<>(waiting);
        waiting.clear();
        if (unprepared != null) {
            all.replaceAll(PreparedProposal::discard);
            all.addAll(unprepared.running);
            all.addAll(unprepared.queued);
            unprepared = null;
        }
        return all;
    }

    /**
     * Collects the proposals whose deadline has passed. Appended proposals stay in their batches. Waiting proposals are
     * removed, and so are those that would miss their deadline: under overload, a leader would otherwise append only
     * proposals that time out.
     */
    void expire(long nowNs, long protocolNowNs, List<Proposal> neverAppended, List<Proposal> appendedLate) {
        long expectedNs = expectedLatencyNs(protocolNowNs);
        doneAtNs = nowNs + expectedNs;
        long hopelessUntilNs = nowNs + SHEDDING_LATENCY_FACTOR * expectedNs;
        expire(waiting, nowNs, hopelessUntilNs, neverAppended);
        if (unprepared != null) {
            collectLate(unprepared.running, nowNs, appendedLate);
            collectLate(waiting, nowNs, appendedLate);
            // Behind a running batch, a proposal waits for that batch and for its own.
            long queueNs = unprepared.running.isEmpty() ? 0 : 2 * SHEDDING_LATENCY_FACTOR * preparingNs;
            expire(unprepared.queued, nowNs, hopelessUntilNs + queueNs, neverAppended);
        }
        for (ProposalBatch batch : appended) {
            int before = appendedLate.size();
            batch.collectLate(nowNs, appendedLate);
            if (appendedLate.size() > before) {
                timedOut = timedOut == null ? new TimedOutCommands() : timedOut;
                timedOut.add(batch, nowNs);
            }
        }
    }

    /** A proposal that is prepared, or being prepared, stays after its caller's deadline, as an appended one does. */
    private static void collectLate(ArrayDeque<Proposal> queue, long nowNs, List<Proposal> into) {
        for (Proposal each : queue) {
            if (callerOf(each).deadlineNs() - nowNs <= 0 && !callerOf(each).isDone()) {
                into.add(callerOf(each));
            }
        }
    }

    private static void expire(ArrayDeque<Proposal> queue, long nowNs, long hopelessUntilNs, List<Proposal> into) {
        if (!queue.isEmpty()) {
            queue.removeIf(proposal ->
                    proposal.deadlineNs() - (proposal instanceof PreparedProposal ? nowNs : hopelessUntilNs) <= 0
                            && into.add(PreparedProposal.discard(proposal)));
        }
    }

    /**
     * The expected commit latency. It is the last batch's latency, capped at the age of the oldest batch in flight so
     * that a past stall does not count.
     */
    private long expectedLatencyNs(long protocolNowNs) {
        return Math.min(lastLatencyNs, oldestAgeNs(protocolNowNs));
    }
}
