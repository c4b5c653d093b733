package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.ProtocolNode;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.LocalInput;
import io.flotilla.model.Message;
import org.junit.jupiter.api.Test;

/** Which voters count towards a leader lease. */
class LeaseTest {
    private static final GroupFeatures LEASE = new GroupFeatures(GroupFeatures.LEASES, 5_000, false);

    /** After its matching prefix, such a voter may hold an older leader's entry that turns the lease off. */
    @Test
    void voterCountsOnlyOnceItHasAnEntryOfTheLeadersTerm() {
        ProtocolNode leader = Solo.leader(3, 2, 1);
        leader.step(Solo.ack(2, 2, leader.raft().lastIndex()));
        leader.step(new LocalInput.SetFeatures(LEASE));
        long leaseIndex = leader.raft().lastIndex();
        leader.sync();
        leader.step(Solo.ack(2, 2, leaseIndex));
        reelect(leader, 3);
        leader.step(Solo.ack(2, 3, leaseIndex + 1));

        leader.step(Solo.ack(3, 3, leaseIndex));
        assertThat(renewWith(leader, 3, 0)).isFalse();

        leader.step(Solo.ack(3, 3, leaseIndex + 1));
        assertThat(renewWith(leader, 3, 3_000_000_000L)).isTrue();
    }

    private static void reelect(ProtocolNode node, long term) {
        node.step(new LocalInput.StepDown());
        node.raft().observeClock(-10_000_000_000L);
        node.raft().observeClock(0);
        node.step(new LocalInput.Campaign());
        node.sync();
        node.step(new Message.VoteResponse(Solo.GROUP, Solo.UID, 2, 1, term, true));
        node.sync();
    }

    /** Starts a renewal that only {@code voter} answers, and returns whether the leader then holds a lease. */
    private static boolean renewWith(ProtocolNode leader, long voter, long nowNs) {
        leader.takeSent();
        assertThat(leader.raft().useLease(nowNs)).isFalse();
        leader.step(new LocalInput.Tick());
        long round = Solo.sentTo(voter, leader, Message.Heartbeat.class).get(0).readSequence();
        leader.step(Solo.answer(voter, leader.raft().term(), round));
        return leader.raft().useLease(nowNs);
    }
}
