package io.flotilla.raft;

import static io.flotilla.chaos.ProtocolCluster.stores;
import static io.flotilla.chaos.ProtocolCluster.voters;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.chaos.ProtocolNode;
import io.flotilla.model.LocalInput;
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
}
