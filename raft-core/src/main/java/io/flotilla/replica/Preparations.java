package io.flotilla.replica;

import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RoleKind;
import io.flotilla.request.PreparedProposal;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalLimit;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.statemachine.managed.Preparation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes a leader's proposals to its state machine before they are appended, in order, with one {@link PrepareBatch} in
 * flight. Only the groups that prepare their commands have an instance. Owned by the step worker.
 */
final class Preparations {
    /** Further proposals wait while those that are prepared and not applied hold this much memory. */
    private static final long MAX_PENDING_BYTES = 16 << 20;

    /**
     * Further proposals also wait while this many wait to be appended, because only an unprepared proposal can be shed.
     */
    private static final int MAX_WAITING_PROPOSALS = 1_024;

    private static final long APPEND_WITHIN_NS = 5_000_000_000L;
    private static final int MAX_BATCH_PROPOSALS = 256;

    /** A session's command, which all its attempts share. */
    private record Attempt(long session, long sequence) {}

    /** The replacements of one batch, until they are applied or discarded. */
    private static final class Pending {
        final List<Attempt> attempts = new ArrayList<>();
        long firstTicket = Preparation.NO_TICKET;
        long lastTicket;
        /** No replacement has a later index; the maximum while one still waits to be appended. */
        long lastIndex = Long.MAX_VALUE;
    }

    private final RaftNode raft;
    private final PendingProposals proposals;
    private final ReplicaMachine machine;
    private final ProposalLimit limit;
    private final LongSupplier clockNs;
    private final LongSupplier groupTimeMs;
    private final ArrayDeque<Pending> pending = new ArrayDeque<>(2);
    private final Set<Attempt> attempts = new LinkedHashSet<>();
    private long term;
    private long takenNs;
    /** About what one batch can finish. The rest stays queued, where it can be shed. */
    private int batchProposals = MAX_BATCH_PROPOSALS;

    /** @param groupTimeMs gives a negative number while the leader's clock has yet to start */
    Preparations(
            RaftNode raft,
            PendingProposals proposals,
            ReplicaMachine machine,
            ProposalLimit limit,
            LongSupplier clockNs,
            LongSupplier groupTimeMs) {
        this.raft = raft;
        this.proposals = proposals;
        this.machine = machine;
        this.limit = limit;
        this.clockNs = clockNs;
        this.groupTimeMs = groupTimeMs;
    }

    /** Forgets what was prepared in an earlier term. Call it before the leader appends or prepares. */
    void observeTerm() {
        if (term != raft.term()) {
            term = raft.term();
            pending.clear();
            attempts.clear();
            proposals.unprepareAll();
        }
    }

    /** Whether the next apply task should prepare proposals. */
    boolean isDue(long appliedIndex) {
        if (raft.role() != RoleKind.LEADER) {
            return false;
        }
        observeTerm();
        if (!proposals.isWorthPreparing()
                || proposals.waiting().size() >= MAX_WAITING_PROPOSALS
                || !raft.canPropose()
                || raft.termAt(appliedIndex) != term
                || groupTimeMs.getAsLong() < 0) {
            return false;
        }
        long pendingBytes = proposals.appendedBytes();
        for (Proposal each : proposals.waiting()) {
            pendingBytes += each instanceof PreparedProposal prepared ? prepared.heldBytes() : 0;
        }
        return pendingBytes == 0 || (pendingBytes < MAX_PENDING_BYTES && !limit.isHostOverdrawn());
    }

    /** Returns the next batch, which runs once the entries up to {@code appliedIndex} are applied. */
    PrepareBatch take(long appliedIndex) {
        forgetSettled(appliedIndex);
        takenNs = clockNs.getAsLong();
        Pending oldest = pending.peekFirst();
        PrepareBatch batch = new PrepareBatch(
                machine,
                clockNs,
                term,
                groupTimeMs.getAsLong(),
                oldest == null ? Preparation.NO_TICKET : oldest.firstTicket);
        while (batch.slots.size() < batchProposals && proposals.isWorthPreparing()) {
            Proposal proposal = proposals.beginPreparing();
            Attempt attempt = attemptOf(proposal);
            batch.slots.add(new PrepareBatch.Slot(
                    proposal, attempt != null ? attempts.add(attempt) : EntryKind.isCommand(proposal.kind())));
        }
        return batch;
    }

    /**
     * Ends a batch. Proposals that were forwarded meanwhile are left out. One that has timed out is still appended, or
     * its caller would repeat a slow call without end.
     *
     * @param next gets the proposals to append, or those to fail if the batch has failed
     */
    void onDone(PrepareBatch batch, long nowNs, Consumer<Proposal> next) {
        Pending added = new Pending();
        for (int i = 0; i < batch.slots.size(); i++) {
            PrepareBatch.Slot slot = batch.slots.get(i);
            boolean ends = i < batch.reached && batch.term() == term && proposals.tryEndPreparing(slot.proposal);
            byte[] payload = ends && batch.failure == null ? slot.payload : null;
            Attempt attempt = slot.isNewCommand ? attemptOf(slot.proposal) : null;
            if (payload != null) {
                added.firstTicket = Math.min(added.firstTicket, slot.ticket);
                added.lastTicket = slot.ticket;
                long deadlineNs = Math.max(slot.proposal.deadlineNs(), nowNs + APPEND_WITHIN_NS);
                next.accept(
                        new PreparedProposal(slot.proposal, payload, slot.ticket, slot.heldBytes, limit, deadlineNs));
            } else if (ends) {
                next.accept(slot.proposal);
            }
            if (attempt != null && payload != null) {
                added.attempts.add(attempt);
            } else if (attempt != null) {
                attempts.remove(attempt);
            }
        }
        proposals.cancelPreparing();
        proposals.onPrepared(clockNs.getAsLong() - takenNs);
        batchProposals = batch.reached < batch.slots.size()
                ? Math.max(1, batch.reached)
                : Math.min(MAX_BATCH_PROPOSALS, Math.max(batchProposals, 2 * batch.reached));
        if (added.firstTicket != Preparation.NO_TICKET) {
            pending.addLast(added);
        }
    }

    private void forgetSettled(long appliedIndex) {
        long waitingTicket = Preparation.NO_TICKET;
        for (Proposal each : proposals.waiting()) {
            if (each instanceof PreparedProposal prepared) {
                waitingTicket = prepared.ticket();
                break;
            }
        }
        for (Iterator<Pending> newest = pending.descendingIterator(); newest.hasNext(); ) {
            Pending each = newest.next();
            if (each.lastIndex != Long.MAX_VALUE) {
                break;
            } else if (each.lastTicket < waitingTicket) {
                each.lastIndex = raft.lastIndex();
            }
        }
        while (!pending.isEmpty() && pending.element().lastIndex <= appliedIndex) {
            pending.remove().attempts.forEach(attempts::remove);
        }
    }

    private static @Nullable Attempt attemptOf(Proposal proposal) {
        byte[] payload = proposal.payload();
        int offset = proposal.offset();
        return proposal.sessionOperation() == SessionEntry.COMMAND
                ? new Attempt(SessionEntry.sessionId(payload, offset), SessionEntry.sequence(payload, offset))
                : null;
    }
}
