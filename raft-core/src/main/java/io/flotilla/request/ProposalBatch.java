package io.flotilla.request;

import io.flotilla.ProposalResult;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The proposals of one appended block: slot i holds the proposal at {@code firstIndex + i}, so a run fills
 * several. The step worker creates it,
 * and an apply task completes its proposals.
 */
public final class ProposalBatch {
    private final long firstIndex;
    private final long term;
    private final Proposal[] proposals;
    private long payloadBytes;
    private final long earliestDeadlineNs;
    private final long appendedNs;
    /** The append time, as given by {@link Measurements#now}. Used only by the step worker. */
    private long measuredNs;

    /** @param proposals retained, not copied */
    public ProposalBatch(
            long firstIndex,
            long term,
            Proposal[] proposals,
            long payloadBytes,
            long earliestDeadlineNs,
            long appendedNs) {
        this.firstIndex = firstIndex;
        this.term = term;
        this.proposals = proposals;
        this.payloadBytes = payloadBytes;
        this.earliestDeadlineNs = earliestDeadlineNs;
        this.appendedNs = appendedNs;
    }

    public long firstIndex() {
        return firstIndex;
    }

    public long term() {
        return term;
    }

    public long lastIndex() {
        return firstIndex + proposals.length - 1;
    }

    public int count() {
        return proposals.length;
    }

    public Proposal proposal(int slot) {
        return proposals[slot];
    }

    /** The position of a slot's command in its run, which must not be done. */
    public int positionInRun(int slot) {
        int first = slot;
        while (first > 0 && proposals[first - 1].equals(proposals[slot])) {
            first--;
        }
        return slot - first;
    }

    /** Replaces a proposal that has timed out with its retry. No apply task may have this batch yet. */
    public void replace(int slot, Proposal retry) {
        proposals[slot] = retry;
    }

    /** Bytes that count against the group's limit until the batch is done. */
    public long payloadBytes() {
        return payloadBytes;
    }

    /** Hands the permit to the apply task that owns this whole batch, and returns its bytes. */
    public long takePayloadBytes() {
        long bytes = payloadBytes;
        payloadBytes = 0;
        return bytes;
    }

    /** When the block was appended, in protocol time. */
    public long appendedNs() {
        return appendedNs;
    }

    /** Whether the deadline of some proposal has passed. */
    public boolean hasLate(long nowNs) {
        return earliestDeadlineNs - nowNs <= 0;
    }

    /** The earliest deadline that has not passed; {@code Long.MAX_VALUE} for none. */
    public long nextDeadlineNs(long nowNs) {
        if (!hasLate(nowNs)) {
            return earliestDeadlineNs;
        }
        long next = Long.MAX_VALUE;
        for (Proposal proposal : proposals) {
            if (proposal.deadlineNs() - nowNs > 0) {
                next = Math.min(next, proposal.deadlineNs());
            }
        }
        return next;
    }

    /** Adds the proposals whose deadline has passed and that are not done. */
    public void collectLate(long nowNs, List<Proposal> into) {
        if (!hasLate(nowNs)) {
            return;
        }
        Proposal previous = null;
        for (Proposal proposal : proposals) {
            if (!proposal.equals(previous) && proposal.deadlineNs() - nowNs <= 0 && !proposal.isDone()) {
                into.add(proposal);
            }
            previous = proposal;
        }
    }

    /** Completes the proposal of the applied entry at {@code index}, which must be in this batch. */
    public void complete(long index, long value, byte @Nullable [] data) {
        proposals[(int) (index - firstIndex)].answer(new ProposalResult(index, term, value, data));
    }

    public long measuredNs() {
        return measuredNs;
    }

    public void setMeasuredNs(long nowNs) {
        measuredNs = nowNs;
    }
}
