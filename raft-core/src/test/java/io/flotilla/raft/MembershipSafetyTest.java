package io.flotilla.raft;

import static io.flotilla.raft.Solo.GROUP;
import static io.flotilla.raft.Solo.UID;
import static io.flotilla.schedules.ProtocolCluster.stores;
import static io.flotilla.schedules.ProtocolCluster.voters;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.GroupFeatures;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import io.flotilla.schedules.Checks;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The decisions on which the engine deletes data, or trusts a replica id. */
class MembershipSafetyTest {
    private static final Membership THREE = ProtocolCluster.membership(3, 0);

    private final ProtocolNode leader = Solo.leader(3, 2, 1);
    private final RaftNode raft = leader.raft();

    MembershipSafetyTest() {
        acknowledge(2);
    }

    private void acknowledge(long from) {
        leader.sync();
        leader.step(new LocalInput.HeartbeatDue());
        leader.step(Solo.ack(from, 2, raft.lastIndex()));
    }

    @Test
    void destructionCountsOnlyOnceItIsCommitted() {
        assertThat(raft.isDestroyed()).isFalse();
        leader.step(new LocalInput.SetFeatures(new GroupFeatures(GroupFeatures.known(), 0, true)));
        assertThat(raft.isDestroyed()).isFalse();
        assertThat(raft.isMembershipSettled()).isFalse();
        acknowledge(2);
        assertThat(raft.isDestroyed()).isTrue();
        assertThat(raft.isMembershipSettled()).isTrue();
    }

    @Test
    void removalCountsOnlyOnceItIsCommitted() {
        leader.step(new LocalInput.Reconfigure(voters(1, 2), stores(1, 2, 3)));
        acknowledge(2);
        acknowledge(2);
        assertThat(raft.membership().contains(3)).isFalse();
        assertThat(raft.isRemoved(3)).isFalse();
        raft.notifyIfRemoved(3, 0);
        assertThat(raft.update().messages).isEmpty();

        acknowledge(2);
        assertThat(raft.isRemoved(3)).isTrue();
        assertThat(raft.isRemoved(2)).isFalse();
        assertThat(raft.membershipAt(raft.membershipIndex())).isEqualTo(raft.committedMembership());
        raft.notifyIfRemoved(3, 0);
        assertThat(raft.update().messages).singleElement().isInstanceOf(Message.Removed.class);
    }

    @Test
    void removalByARepairKeepsTheData() {
        raft.step(new Message.Removed(GROUP, UID, 2, 1, Repair.nextTerm(2, 2), 9), 0);
        Update update = raft.update();
        assertThat(update.leftByRepair).isTrue();
        assertThat(update.removed).isFalse();
    }

    @Test
    void changeWithoutAVoterIsRefused() {
        leader.step(new LocalInput.Reconfigure(new TreeMap<>(Map.of("host-1", MemberSpec.learner(""))), stores(1)));
        assertThat(raft.membership()).isEqualTo(THREE);
    }

    @Test
    void demotedVoterKeepsItsIdOnlyIfItsStoreIsKnown() {
        SortedMap<String, MemberSpec> target = voters(1, 2);
        target.put("host-3", MemberSpec.learner(""));
        assertThat(RaftNode.outcomeOf(THREE, target, stores(1, 2, 3)).learners())
                .containsOnlyKeys(3L);
        assertThat(RaftNode.outcomeOf(THREE, target, stores(1, 2)).learners()).containsOnlyKeys(4L);
    }

    @Test
    void acknowledgementsFromAnUnknownStoreAreForgotten() {
        leader.step(new LocalInput.Reconfigure(voters(1, 2, 3, 4), stores(1, 2, 3)));
        acknowledge(2);
        acknowledge(4);
        assertThat(raft.matched()).containsEntry(4L, 3L);
        leader.step(new LocalInput.StoresKnown(stores(1, 2, 3, 4)));
        assertThat(raft.matched()).containsEntry(4L, 0L).containsEntry(2L, 3L);
    }

    @Test
    void onlyAnUncommittedIdCanHaveAnotherOwner() {
        leader.step(new LocalInput.Reconfigure(voters(1, 2, 3, 4), stores(1, 2, 3, 4)));
        leader.step(new LocalInput.StepDown());
        assertThat(raft.mayHaveReassignedId(Solo.heartbeat(4, 3, 0))).isTrue();
        assertThat(raft.mayHaveReassignedId(Solo.heartbeat(4, 2, 0))).isFalse();
        assertThat(raft.mayHaveReassignedId(Solo.heartbeat(3, 3, 0))).isFalse();

        leader.step(Solo.heartbeat(2, 3, 0));
        assertThat(raft.mayHaveReassignedId(Solo.heartbeat(4, 3, 0))).isFalse();
        leader.step(Solo.heartbeat(2, 3, 3));
        leader.step(new LocalInput.LeaderLost());
        assertThat(raft.mayHaveReassignedId(Solo.heartbeat(4, 3, 0))).isFalse();
    }

    @Test
    void stepDownIsNotAnnouncedToAnUncommittedId() {
        leader.step(new LocalInput.Reconfigure(voters(1, 2, 3, 4), stores(1, 2, 3, 4)));
        leader.sync();
        assertThat(raft.membership().learners()).containsOnlyKeys(4L);

        leader.advanceTo(raft.nextDeadlineNs());
        leader.advanceTo(raft.nextDeadlineNs());

        assertThat(raft.role()).isEqualTo(RoleKind.FOLLOWER);
        assertThat(Solo.sent(leader, Message.PreVote.class))
                .extracting(Message::to)
                .containsExactly(2L, 3L);
    }

    @Test
    void learnerSendsNoPreVoteToAnUncommittedId() {
        ProtocolCluster cluster = ProtocolCluster.of(2, 1, 1, Checks.NONE);
        cluster.campaign(1);
        cluster.isolate(2);
        SortedMap<String, MemberSpec> target = voters(1, 2, 4);
        target.put("host-3", MemberSpec.learner(""));
        cluster.node(1).step(new LocalInput.Reconfigure(target, stores(1, 2, 3, 4)));
        cluster.stabilize();
        ProtocolNode learner = cluster.node(3);
        assertThat(learner.raft().membership().learners()).containsOnlyKeys(3L, 4L);

        learner.step(new LocalInput.ElectionDue());

        assertThat(Solo.sent(learner, Message.PreVote.class))
                .extracting(Message::to)
                .containsExactly(1L, 2L);
    }

    @Test
    void changeLeadsOnlyToItsOwnTarget() {
        KnownStores stores = stores(1, 2, 3, 4);
        Membership begun = Reconfiguration.begin(THREE, voters(1, 2, 4), stores);
        assertThat(RaftNode.leadsTo(begun, voters(1, 2, 4), stores)).isTrue();
        assertThat(RaftNode.leadsTo(begun, voters(1, 2), stores)).isFalse();
        assertThat(RaftNode.leadsTo(begun, voters(1, 2, 3, 4), stores)).isFalse();
    }

    @Test
    void leaderOutsideTheMembershipDoesNotUseTheReadShortcut() {
        leader.step(new LocalInput.Reconfigure(voters(2, 3), stores(1, 2, 3)));
        List.of(2, 3, 2, 3).forEach(id -> acknowledge(id));
        leader.advanceTo(raft.nextDeadlineNs());
        assertThat(raft.membership().contains(1)).isFalse();
        assertThat(raft.role()).isEqualTo(RoleKind.LEADER);

        leader.step(new Message.ReadIndexRequest(GROUP, UID, 2, 1, 2, 7));
        assertThat(Solo.sent(leader, Message.ReadIndexResponse.class)).isEmpty();
    }
}
