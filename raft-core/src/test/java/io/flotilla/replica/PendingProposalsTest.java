package io.flotilla.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.request.Proposal;
import io.flotilla.request.ProposalBatch;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Appended batches wait until all of their entries are applied. */
class PendingProposalsTest {
    private final PendingProposals pending = new PendingProposals();

    @Test
    void partlyAppliedBatchStaysPending() {
        ProposalBatch first = batch(1, 3);
        ProposalBatch second = batch(4, 2);
        pending.onAppended(first);
        pending.onAppended(second);

        assertThat(taken(1, 3)).containsExactly(first);
        assertThat(taken(3, 5)).containsExactly(first, second);
        assertThat(taken(5, 6)).containsExactly(second);
        assertThat(pending.isEmpty()).isTrue();
    }

    @Test
    void takesOnlyBatchesInTheAppliedRange() {
        ProposalBatch first = batch(1, 2);
        ProposalBatch second = batch(3, 2);
        pending.onAppended(first);
        pending.onAppended(second);

        assertThat(taken(3, 5)).containsExactly(second);
        ProposalBatch third = batch(8, 1);
        pending.onAppended(third);
        assertThat(taken(5, 8)).isEmpty();
        assertThat(pending.takeAppended()).containsExactly(third);
    }

    @Test
    void expiredProposalIsRemovedOnce() {
        Proposal late = proposal(5);
        Proposal inTime = proposal(6);
        pending.waiting().add(late);
        pending.waiting().add(inTime);
        List<Proposal> neverAppended = new ArrayList<>();
        List<Proposal> appendedLate = new ArrayList<>();

        pending.expire(5, 5, neverAppended, appendedLate);
        pending.expire(5, 5, neverAppended, appendedLate);

        assertThat(neverAppended).containsExactly(late);
        assertThat(appendedLate).isEmpty();
        assertThat(pending.takeWaiting()).as("is appended still").containsExactly(inTime);
    }

    /** The last batch took 100, and the one in flight has taken as long. */
    @Test
    void proposalThatWouldMissItsDeadlineIsShed() {
        pending.onApplied(batchOf(0), 100);
        pending.onAppended(batchOf(1_000));
        Proposal hopeless = proposal(1_400);
        Proposal inTime = proposal(1_401);
        pending.waiting().addAll(List.of(hopeless, inTime));

        assertThat(neverAppended(1_100)).containsExactly(hopeless);
        assertThat(pending.isWorthAppending()).isTrue();
        pending.waiting().addFirst(proposal(1_200));
        assertThat(pending.isWorthAppending()).isFalse();
        pending.takeAppended();
        assertThat(pending.isWorthAppending()).as("with nothing under way").isTrue();
    }

    @Test
    void pastStallShedsNoWaitingProposal() {
        pending.onApplied(batchOf(0), 5_000);
        pending.onAppended(batchOf(5_000));
        pending.waiting().add(proposal(5_041));

        assertThat(neverAppended(5_010)).isEmpty();
        assertThat(pending.isWorthAppending()).isTrue();
    }

    private List<Proposal> neverAppended(long nowNs) {
        List<Proposal> neverAppended = new ArrayList<>();
        pending.expire(nowNs, nowNs, neverAppended, new ArrayList<>());
        return neverAppended;
    }

    private static ProposalBatch batchOf(long appendedNs) {
        return new ProposalBatch(1, 1, new Proposal[] {proposal(Long.MAX_VALUE)}, 1, Long.MAX_VALUE, appendedNs);
    }

    private List<ProposalBatch> taken(long low, long high) {
        List<ProposalBatch> into = new ArrayList<>();
        pending.take(low, high, into);
        return into;
    }

    private static Proposal proposal(long deadlineNs) {
        return new Proposal(1, EntryKind.COMMAND, new byte[1], deadlineNs, Routing.FORWARD, 0);
    }

    private static ProposalBatch batch(long firstIndex, int count) {
        Proposal[] slots = new Proposal[count];
        for (int i = 0; i < count; i++) {
            slots[i] = new Proposal(1, EntryKind.COMMAND, new byte[] {(byte) i}, 1_000_000_000L, Routing.FORWARD, 0);
        }
        return new ProposalBatch(firstIndex, 1, slots, count, Long.MAX_VALUE, 0);
    }
}
