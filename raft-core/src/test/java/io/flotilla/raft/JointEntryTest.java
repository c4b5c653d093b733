package io.flotilla.raft;

import static io.flotilla.schedules.ProtocolCluster.stores;
import static io.flotilla.schedules.ProtocolCluster.voters;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.internal.LocalInput;
import io.flotilla.schedules.ProtocolNode;
import org.junit.jupiter.api.Test;

class JointEntryTest {
    private static final long TERM = 2;
    private final ProtocolNode leader = Solo.lead(Solo.config(false, false), 3, 0, TERM, 1);

    @Test
    void lateAcknowledgementFromBeforeTheChangeDoesNotCount() {
        long before = leader.raft().lastIndex();
        leader.step(Solo.ack(2, TERM, before));
        leader.sync();
        leader.step(new LocalInput.HeartbeatDue());
        leader.step(new LocalInput.Reconfigure(voters(1, 3), stores(1, 2, 3)));
        leader.sync();
        leader.step(Solo.ack(2, TERM, before + 1));

        leader.step(Solo.ack(3, TERM, before));
        assertThat(leader.raft().membership().isJoint()).isFalse();

        leader.step(Solo.ack(3, TERM, before + 1));
        assertThat(leader.raft().membership().isJoint()).isTrue();
    }

    @Test
    void oldEntryIsFollowedByOneEmptyEntryThatTheNewVotersMustStore() {
        long first = beginChange();
        waitAndAcknowledge(2 * Solo.TIMEOUT, 3);
        assertThat(leader.raft().lastIndex()).isEqualTo(first + 1);

        leader.step(Solo.ack(3, TERM, first + 1));
        assertThat(leader.raft().membership().isJoint()).isFalse();
        leader.sync();
        assertThat(leader.raft().membership().isJoint()).isTrue();
    }

    @Test
    void logDoesNotGrowWhileANewVoterIsStalled() {
        long first = beginChange();
        for (int i = 0; i < 20; i++) {
            waitAndAcknowledge(2 * Solo.TIMEOUT, 2);
            leader.step(Solo.ack(3, TERM, first));
        }
        assertThat(leader.raft().lastIndex()).isEqualTo(first + 1);
        assertThat(leader.raft().membership().isJoint()).isFalse();
    }

    @Test
    void voterWhoseWritesTakeSeveralElectionTimeoutsIsAccepted() {
        beginChange();
        for (int i = 0; i < 3; i++) {
            assertThat(leader.raft().membership().isJoint()).isFalse();
            waitAndAcknowledge(3 * Solo.TIMEOUT, 3);
        }
        assertThat(leader.raft().membership().isJoint()).isTrue();
    }

    /** Commits the first entry of a change to the voters 1 and 3 without replica 3, and returns its index. */
    private long beginChange() {
        waitAndAcknowledge(0, 2);
        leader.step(new LocalInput.Reconfigure(voters(1, 3), stores(1, 2, 3)));
        waitAndAcknowledge(0, 2);
        return leader.raft().lastIndex();
    }

    private void waitAndAcknowledge(long ns, long replicaId) {
        long index = leader.raft().lastIndex();
        while (!leader.writes().isEmpty()) {
            leader.sync();
        }
        leader.advanceTo(leader.nowNs() + ns);
        leader.step(Solo.ack(replicaId, TERM, index));
    }
}
