package io.flotilla.raft;

import static io.flotilla.raft.Solo.UID;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import org.junit.jupiter.api.Test;

/** Loss detection and retransmission by a leader, driven by one member's responses. */
class FlowControlTest {
    /** One heartbeat round that replica 2 answers. The messages sent meanwhile are kept. */
    private static void round(ProtocolNode leader) {
        leader.step(new LocalInput.HeartbeatDue());
        leader.step(Solo.answer(2, leader.raft().term(), 0));
    }

    private static void assertSends(ProtocolNode leader, Long... previousIndexes) {
        assertThat(Solo.sentTo(2, leader, Replicate.class))
                .extracting(Replicate::previousIndex)
                .containsExactly(previousIndexes);
    }

    /** Leader of term 2 with four entries, whose log begins at 3; replica 2 has rejected a probe with an empty log. */
    private static ProtocolNode leaderWithoutWhatReplica2Needs() {
        ProtocolNode leader = Solo.leader(3, 2, 1, 1, 1);
        leader.step(Solo.ack(3, 2, 4));
        leader.apply(4);
        leader.step(new LocalInput.Compact(2));
        leader.step(Solo.reject(2, 2, 3, 0, 0));
        leader.takeSent();
        assertThat(leader.raft().obstacles(0))
                .anyMatch(each -> each instanceof Obstacle.NeedsSnapshot needs && needs.member() == 2);
        return leader;
    }

    @Test
    void anAcknowledgementThatIsRepeatedIsNoProgress() {
        ProtocolNode leader = Solo.leader(3, 1);
        leader.step(Solo.ack(2, 1, 1));
        leader.step(new LocalInput.HeartbeatDue());
        Solo.propose(leader);
        for (int i = 0; i < 2; i++) {
            leader.step(Solo.ack(2, 1, 1));
            leader.takeSent();
            leader.step(new LocalInput.HeartbeatDue());
        }
        assertSends(leader, 2L);
    }

    @Test
    void roundsWithoutProgressAreResetAfterALoss() {
        ProtocolNode leader = Solo.leader(3, 1);
        leader.step(Solo.ack(2, 1, 1));
        leader.step(new LocalInput.HeartbeatDue());
        Solo.propose(leader);
        round(leader);
        leader.step(new LocalInput.HeartbeatDue());
        leader.step(Solo.reject(2, 1, 2, 1, 1));
        leader.step(Solo.ack(2, 1, 1));
        leader.takeSent();
        round(leader);
        assertSends(leader);
        round(leader);
        assertSends(leader, 2L);
    }

    @Test
    void rejectionOfAcknowledgedIndexIsIgnoredWhileProbing() {
        ProtocolNode leader = Solo.leader(3, 2, 1, 1);
        leader.step(Solo.ack(2, 2, 3));
        leader.step(new LocalInput.Unreachable(2));
        round(leader);
        assertSends(leader, 3L);
        leader.step(Solo.reject(2, 2, 3, 0, 0));
        assertSends(leader);
    }

    @Test
    void unreachableMemberIsProbedAfterAnsweringALaterHeartbeat() {
        ProtocolNode leader = Solo.leader(3, 1);
        leader.step(Solo.ack(2, 1, 1));
        leader.step(new LocalInput.HeartbeatDue());
        leader.step(new LocalInput.Unreachable(2));
        leader.takeSent();
        leader.step(Solo.answer(2, 1, 0));
        assertSends(leader);
        round(leader);
        assertSends(leader, 1L);
    }

    @Test
    void probeOfUnreachableMemberIsRepeatedAtTheSameIndex() {
        ProtocolNode leader = Solo.leader(3, 2, 1, 1, 1);
        leader.step(new LocalInput.Unreachable(2));
        round(leader);
        assertSends(leader, 3L);
    }

    @Test
    void pendingRangeReadIsDiscardedForUnreachableMember() {
        ProtocolNode leader = Solo.leader(3, 2, 1, 1, 1);
        leader.step(Solo.reject(2, 2, 3, 0, 0));
        leader.step(Solo.ack(2, 2, 0));
        leader.step(new LocalInput.Unreachable(2));
        leader.takeSent();
        assertThat(leader.readRange()).isTrue();
        assertSends(leader);
        round(leader);
        assertSends(leader, 0L);
    }

    @Test
    void unreachableMemberStillNeedsItsSnapshot() {
        ProtocolNode leader = leaderWithoutWhatReplica2Needs();
        leader.step(new LocalInput.Unreachable(2));
        assertThat(leader.raft().obstacles(0))
                .anyMatch(each -> each instanceof Obstacle.NeedsSnapshot needs && needs.member() == 2);
    }

    @Test
    void memberNeedingASnapshotIsProbedOncePerHeartbeatRound() {
        ProtocolNode leader = leaderWithoutWhatReplica2Needs();
        round(leader);
        assertSends(leader, 2L);
        leader.step(Solo.answer(2, 2, 0));
        Solo.propose(leader);
        assertSends(leader);
        round(leader);
        assertSends(leader, 2L);
    }

    @Test
    void memberMatchingTheLastCompactedEntryNeedsNoSnapshot() {
        ProtocolNode leader = Solo.leader(3, 2, 1, 1, 1);
        leader.step(Solo.ack(3, 2, 4));
        leader.apply(4);
        leader.step(new LocalInput.Compact(2));
        leader.takeSent();
        leader.step(Solo.reject(2, 2, 3, 2, 1));
        assertSends(leader, 2L);
        ProtocolNode whole = Solo.leader(3, 2, 1, 1, 1);
        whole.step(Solo.reject(2, 2, 3, 0, 0));
        assertSends(whole, 0L);
    }

    /** The window is full at the start of a block that is then partly compacted, so the preceding term is unknown. */
    @Test
    void memberNeedsSnapshotIfItsNextBlockIsPartlyCompacted() {
        ProtocolNode leader = leaderWithAFullWindow();
        leader.step(new LocalInput.Compact(4));
        leader.step(Solo.ack(2, 1, 2));
        assertSends(leader);
        assertThat(leader.raft().obstacles(0)).contains(new Obstacle.NeedsSnapshot(2, 2, 5));
    }

    @Test
    void aBlockAtTheLogsBeginningIsSentFromMemory() {
        ProtocolNode leader = leaderWithAFullWindow();
        leader.step(new LocalInput.Compact(2));
        leader.step(Solo.ack(2, 1, 2));
        assertSends(leader, 2L);
    }

    /** Entry 2 is in flight to replica 2, so the block of 3, 4 and 5 does not fit; all are committed and applied. */
    private static ProtocolNode leaderWithAFullWindow() {
        RaftConfig narrow =
                new RaftConfig(ProtocolCluster.config(1).key(), UID, Solo.TIMEOUT, false, true, 1 << 20, 1, 1, 1 << 16);
        ProtocolNode leader = Solo.lead(narrow, 3, 0, 1);
        leader.step(Solo.ack(2, 1, 1));
        Solo.propose(leader);
        EntryBlockBuilder three = new EntryBlockBuilder();
        for (int i = 0; i < 3; i++) {
            three.add(EntryKind.COMMAND, new byte[1]);
        }
        leader.step(new LocalInput.Propose(three.build(3, 1, UID)));
        leader.sync();
        leader.sync();
        assertSends(leader, 1L);
        leader.step(Solo.ack(3, 1, 5));
        leader.apply(5);
        return leader;
    }

    @Test
    void entriesThatHaveArrivedAreNotResentWhenARejectionOvertakesTheirAcknowledgements() {
        ProtocolNode leader = Solo.leader(3, 1);
        leader.step(Solo.ack(2, 1, 1));
        for (int i = 0; i < 4; i++) {
            Solo.propose(leader);
        }
        leader.takeSent();

        leader.step(Solo.reject(2, 1, 5, 3, 1));
        leader.step(Solo.ack(2, 1, 2));

        assertSends(leader, 3L);
    }

    @Test
    void memberWithoutCreditIsSentNoEntriesUntilCreditArrives() {
        ProtocolNode leader = Solo.leader(3, 1);
        leader.step(Solo.ack(2, 1, 1));
        leader.takeSent();
        leader.raft().setPeers((member, bytes, lags) -> false);
        Solo.propose(leader);
        leader.raft().setPeers(PeerView.UNLIMITED);
        for (int i = 0; i < 4; i++) {
            round(leader);
        }
        assertSends(leader);

        leader.step(new LocalInput.CreditAvailable(2));

        assertSends(leader, 1L);
    }
}
