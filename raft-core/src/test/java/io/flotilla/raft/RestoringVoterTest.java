package io.flotilla.raft;

import static io.flotilla.schedules.ProtocolCluster.stores;
import static io.flotilla.schedules.ProtocolCluster.voters;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.schedules.ProtocolNode;
import org.junit.jupiter.api.Test;

/** Leader 1 leaves the group to voters 2 and 3, which may be restoring a snapshot. */
class RestoringVoterTest {
    private static final long TERM = 2;

    private final ProtocolNode leader = Solo.lead(Solo.config(false, false), 3, 0, TERM, 1);

    RestoringVoterTest() {
        acknowledge(2, false);
        leader.step(new LocalInput.Reconfigure(voters(2, 3), stores(1, 2, 3)));
        leader.sync();
        leader.step(new LocalInput.HeartbeatDue());
        acknowledge(2, false);
    }

    private void acknowledge(long from, boolean restoring) {
        Message.ReplicateAck ack = Solo.ack(from, TERM, leader.raft().lastIndex());
        leader.step(restoring ? ack.whileRestoring() : ack);
        leader.sync();
    }

    @Test
    void jointEntryWaitsForARestoredMajorityDespiteReorderedAcks() {
        acknowledge(3, true);
        leader.step(Solo.ack(3, TERM, 1)); // sent before the snapshot was installed
        assertThat(leader.raft().membership().isJoint()).isFalse();

        leader.takeSent();
        leader.step(new LocalInput.HeartbeatDue());
        assertThat(Solo.sentTo(3, leader, Message.Replicate.class)).hasSize(1);
        acknowledge(3, false);
        assertThat(leader.raft().membership().isJoint()).isTrue();
    }

    @Test
    void leavingLeaderStaysWhileNewVotersRestoreAndHandsOverToOneThatHasFinished() {
        acknowledge(3, false);
        acknowledge(2, true);
        acknowledge(3, true);
        leader.advanceTo(10 * Solo.TIMEOUT);
        leader.step(new LocalInput.HeartbeatDue());
        assertThat(leader.raft().commitIndex()).isEqualTo(leader.raft().membershipIndex());
        assertThat(leader.raft().membership().isJoint()).isTrue();
        assertThat(Solo.sent(leader, Message.TimeoutNow.class)).isEmpty();

        leader.advanceTo(20 * Solo.TIMEOUT);
        acknowledge(3, false);
        assertThat(Solo.sent(leader, Message.TimeoutNow.class)).singleElement().returns(3L, Message::to);
    }

    @Test
    void stayingLeaderKeepsTheOldVotersWhileItRestores() {
        ProtocolNode restoring = Solo.lead(Solo.config(false, false), 3, 0, TERM, 1);
        restoring.raft().serving().deferElections();
        restoring.step(Solo.ack(2, TERM, restoring.raft().lastIndex()));
        restoring.sync();
        restoring.step(new LocalInput.Reconfigure(voters(1), stores(1, 2, 3)));
        for (int round = 0; round < 5; round++) {
            restoring.sync();
            restoring.step(new LocalInput.HeartbeatDue());
            restoring.step(Solo.ack(2, TERM, restoring.raft().lastIndex()));
        }

        assertThat(restoring.raft().commitIndex()).isEqualTo(restoring.raft().membershipIndex());
        assertThat(restoring.raft().membership().isJoint()).isTrue();
    }
}
