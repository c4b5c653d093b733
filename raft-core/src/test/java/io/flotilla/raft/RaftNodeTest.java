package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.internal.LocalInput;
import io.flotilla.schedules.Checks;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import org.junit.jupiter.api.Test;

/** The normal operation of three nodes on a network without faults. */
class RaftNodeTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void threePeersElectOneLeader() {
        ProtocolCluster cluster = ProtocolCluster.ofVoters(3, 1);
        cluster.run(5 * SECOND);
        ProtocolNode leader = cluster.leader();
        for (ProtocolNode node : cluster.nodes()) {
            assertThat(node.raft().leaderId()).isEqualTo(leader.id());
            assertThat(node.raft().term()).isEqualTo(1);
            assertThat(node.raft().commitIndex()).isEqualTo(1);
            assertThat(node.raft().hasCommittedInTerm()).isTrue();
            assertThat(node.raft().obstacles(cluster.nowNs())).isEmpty();
        }
    }

    @Test
    void singleVoterLeadsAndCommitsAlone() {
        ProtocolCluster cluster = ProtocolCluster.ofVoters(1, 1);
        cluster.run(3 * SECOND);
        cluster.propose(1, "a");
        assertThat(cluster.node(1).raft().commitIndex()).isEqualTo(1);
        cluster.stabilize();
        assertThat(cluster.node(1).raft().commitIndex()).isEqualTo(2);
        cluster.node(1).step(new LocalInput.Read(7));
        assertThat(cluster.node(1).reads()).hasSize(1);
    }

    @Test
    void proposalIsAppliedEverywhere() {
        ProtocolCluster cluster = ProtocolCluster.ofVoters(3, 1);
        cluster.campaign(1);
        assertThat(cluster.node(1).raft().canPropose()).isTrue();
        for (int i = 0; i < 100; i++) {
            cluster.propose(1, "command " + i);
        }
        cluster.run(SECOND);
        for (ProtocolNode node : cluster.nodes()) {
            assertThat(node.appliedIndex()).isEqualTo(101);
            assertThat(node.disk().lastIndex()).isEqualTo(101);
        }
        cluster.node(1).step(new LocalInput.MatchDue());
        cluster.run(SECOND);
        for (ProtocolNode node : cluster.nodes()) {
            assertThat(node.raft().matchedByAll()).isEqualTo(101);
        }
        assertThat(cluster.node(1).raft().uncommittedBlocks()).isZero();
    }

    @Test
    void groupGoesOnWithoutItsLeaderAndTheLeaderComesBack() {
        ProtocolCluster cluster = ProtocolCluster.ofVoters(3, 1);
        cluster.campaign(1);
        cluster.isolate(1);
        cluster.propose(1, "lost");
        cluster.run(5 * SECOND);
        ProtocolNode leader = cluster.leader();
        assertThat(leader.id()).isNotEqualTo(1);
        assertThat(cluster.node(1).raft().role()).isNotEqualTo(RoleKind.LEADER);
        for (int i = 0; i < 10; i++) {
            cluster.propose(leader.id(), "kept");
        }
        cluster.stabilize();
        cluster.heal();
        cluster.run(3 * SECOND);
        assertThat(cluster.leader()).isSameAs(leader);
        assertThat(cluster.node(1).appliedIndex()).isEqualTo(leader.appliedIndex());
        assertThat(leader.raft().obstacles(cluster.nowNs())).isEmpty();
    }

    @Test
    void readsAreServedOnEveryReplica() {
        ProtocolCluster cluster = ProtocolCluster.of(3, 1, 1, Checks.NONE);
        cluster.campaign(1);
        for (ProtocolNode node : cluster.nodes()) {
            node.step(new LocalInput.Read(1));
            node.step(new LocalInput.Read(2));
        }
        cluster.stabilize();
        for (ProtocolNode node : cluster.nodes()) {
            assertThat(node.reads()).hasSize(2);
            assertThat(node.reads().get(0).index()).isEqualTo(1);
            assertThat(node.readsDropped()).isEmpty();
        }
    }

    @Test
    void leadershipIsTransferred() {
        ProtocolCluster cluster = ProtocolCluster.ofVoters(3, 1);
        cluster.campaign(1);
        cluster.propose(1, "a");
        cluster.node(1).step(new LocalInput.Transfer(3));
        assertThat(cluster.node(1).raft().canPropose()).isFalse();
        cluster.run(SECOND);
        assertThat(cluster.leader()).isSameAs(cluster.node(3));
        assertThat(cluster.node(1).transfers()).hasSize(1);
        assertThat(cluster.node(1).transfers().get(0).success()).isTrue();
    }
}
