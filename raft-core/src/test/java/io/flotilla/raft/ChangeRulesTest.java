package io.flotilla.raft;

import static io.flotilla.raft.Solo.GROUP;
import static io.flotilla.raft.Solo.UID;
import static io.flotilla.schedules.ProtocolCluster.stores;
import static io.flotilla.schedules.ProtocolCluster.voters;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.Removed;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.TimeoutNow;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * When a leader takes the next step of a membership change, and which actions wait for a step to commit. Only replica 1
 * runs; the test plays the others.
 */
class ChangeRulesTest {
    private static final Membership THREE = ProtocolCluster.membership(3, 0);

    private static void change(ProtocolNode leader, long... hosts) {
        leader.step(new LocalInput.Reconfigure(voters(hosts), stores(1, 2, 3, 4, 5)));
        syncAll(leader);
    }

    private static void syncAll(ProtocolNode node) {
        while (node.sync()) {}
    }

    private static EntryBlock entry(Membership membership, long index, long term) {
        return MembershipChange.entry(membership, index, term, UID);
    }

    /** Without replica 3, which is not to get its id back. */
    private static Membership withoutThird() {
        return Membership.of(THREE.members().headMap(3L), new TreeSet<>(), 3);
    }

    /** Otherwise two leaders could each change the membership, with disjoint majorities (Ongaro 2015). */
    @Test
    void aLeaderChangesNothingBeforeItHasCommittedInItsTerm() {
        ProtocolNode leader = Solo.leader(3, 2, 1);
        change(leader, 1, 2);
        leader.step(new LocalInput.StoresKnown(stores(1, 2, 3)));
        assertThat(leader.raft().membership()).isEqualTo(THREE);
        leader.step(Solo.ack(2, 2, 2));
        change(leader, 1, 2);
        assertThat(leader.raft().membership().isChanging()).isTrue();
    }

    @Test
    void leaderResumesInheritedChangeAfterCommittingInItsTerm() {
        TreeMap<Long, Member> members = new TreeMap<>(THREE.members());
        members.replaceAll((id, member) -> id == 1 ? member : member.withTarget(MemberRole.LEAVING));
        ProtocolNode node = Solo.follower(3, 2, 1);
        Membership begun = Membership.of(members, new TreeSet<>(), 3);
        node.step(new Replicate(GROUP, UID, 2, 1, 2, 1, 1, 2, List.of(entry(begun, 2, 2))));
        node.step(new LocalInput.Campaign());
        syncAll(node);
        node.step(new VoteResponse(GROUP, UID, 2, 1, 3, true));
        syncAll(node);
        assertThat(node.raft().role()).isEqualTo(RoleKind.LEADER);
        assertThat(node.raft().membership()).isEqualTo(begun);
        node.step(Solo.ack(2, 3, 3));
        assertThat(node.raft().membership().isJoint()).isTrue();
    }

    @Test
    void learnerIsContactedOnceCommittedAndPromotedOnceCaughtUp() {
        ProtocolNode leader = Solo.leader(3, 2, 1);
        leader.step(Solo.ack(2, 2, 2));
        change(leader, 1, 2, 3, 4);
        leader.step(new LocalInput.HeartbeatDue());
        assertThat(Solo.sentTo(4, leader, Message.class))
                .as("another leader may give this id to another host")
                .isEmpty();
        leader.step(Solo.ack(2, 2, 3));
        leader.step(new LocalInput.HeartbeatDue());
        assertThat(Solo.sentTo(4, leader, Message.class)).isNotEmpty();
        leader.step(Solo.ack(2, 2, 3));
        leader.step(Solo.ack(4, 2, 2));
        assertThat(leader.raft().membership().isJoint()).as("one entry behind").isFalse();
        leader.takeSent();
        leader.step(Solo.ack(4, 2, 3));
        assertThat(leader.raft().membership().isJoint()).isTrue();
        Solo.propose(leader);
        assertThat(Solo.sentTo(4, leader, Replicate.class))
                .as("goes on where it was, ahead of answers")
                .extracting(Replicate::previousIndex)
                .containsExactly(3L, 4L);
        change(leader, 1, 2);
        assertThat(leader.raft().membership().voters())
                .as("one change at a time")
                .hasSize(4);
    }

    /** Contact with a member before a change still counts for CheckQuorum after it. */
    @Test
    void leaderDoesNotStepDownBecauseOfAMembershipChange() {
        ProtocolNode leader = Solo.leader(3, 2, 1);
        long deadline = leader.raft().nextDeadlineNs();
        leader.step(Solo.ack(2, 2, 2));
        change(leader, 1, 2, 3, 4, 5);
        leader.advanceTo(deadline);
        assertThat(leader.raft().role()).isEqualTo(RoleKind.LEADER);
    }

    /** The leadership transfer fails, so the leader completes the change, not counting itself, and steps down. */
    @Test
    void removedLeaderStepsDownOnceTheChangeCommits() {
        ProtocolNode leader = Solo.leader(3, 2, 1);
        leader.step(Solo.ack(2, 2, 2));
        change(leader, 2, 3);
        for (long index = 3; index <= 4; index++) {
            leader.step(new LocalInput.HeartbeatDue());
            leader.step(Solo.ack(2, 2, index));
            leader.step(Solo.ack(3, 2, index));
            syncAll(leader);
        }
        assertThat(Solo.sent(leader, TimeoutNow.class)).hasSize(1);
        assertThat(leader.raft().lastIndex()).as("the joint entry").isEqualTo(4);
        leader.advanceTo(leader.raft().nextDeadlineNs());
        syncAll(leader);
        assertThat(leader.raft().lastIndex()).isEqualTo(5);
        leader.step(Solo.ack(2, 2, 5));
        assertThat(leader.raft().role()).isEqualTo(RoleKind.LEADER);
        leader.step(Solo.ack(3, 2, 5));
        assertThat(leader.raft().commitIndex()).isEqualTo(5);
        assertThat(leader.raft().role()).isEqualTo(RoleKind.FOLLOWER);
    }

    /** The member would delete its log, and be a voter without one if the entry were overwritten. */
    @Test
    void removalIsAnnouncedOnlyAfterItCommits() {
        ProtocolNode leader = Solo.leader(3, 2, 1);
        leader.step(Solo.ack(2, 2, 2));
        leader.step(new LocalInput.Propose(entry(withoutThird(), 3, 2)));
        syncAll(leader);
        assertThat(Solo.sent(leader, Removed.class)).isEmpty();
        leader.step(Solo.ack(2, 2, 3));
        assertThat(Solo.sent(leader, Removed.class)).extracting(Removed::to).containsExactly(3L);
    }

    @Test
    void replicaLeavesOnceRemovalCommitsAndStartsNoElection() {
        TreeMap<Long, Member> others = new TreeMap<>(THREE.members().tailMap(2L));
        Membership without = Membership.of(others, new TreeSet<>(), 3);
        ProtocolNode node = Solo.follower(3, 2, 1);
        node.step(new Replicate(GROUP, UID, 2, 1, 2, 1, 1, 1, List.of(entry(without, 2, 2))));
        assertThat(node.isRemoved()).isFalse();
        node.step(Solo.heartbeat(2, 2, 2));
        assertThat(node.isRemoved()).isTrue();
        node.step(new TimeoutNow(GROUP, UID, 2, 1, 2));
        node.step(new LocalInput.Campaign());
        node.advanceTo(5 * Solo.TIMEOUT);
        assertThat(node.raft().role()).isEqualTo(RoleKind.FOLLOWER);
        assertThat(node.raft().term()).isEqualTo(2);
    }

    /** A new member may receive the log in parts, and the first part may end long before it was added. */
    @Test
    void newMemberIsNotRemovedByAnOlderMembershipEntry() {
        ProtocolNode joined = ProtocolCluster.ofVoters(1, 1).join(4);
        joined.step(new Replicate(GROUP, UID, 1, 4, 2, 0, 0, 1, List.of(entry(THREE, 1, 1))));
        assertThat(joined.raft().commitIndex()).isEqualTo(1);
        assertThat(joined.isRemoved()).isFalse();
        Membership later = Membership.of(THREE.members(), new TreeSet<>(), 4);
        joined.step(new Replicate(GROUP, UID, 1, 4, 2, 1, 1, 2, List.of(entry(later, 2, 2))));
        assertThat(joined.isRemoved()).as("it came and went").isTrue();
    }

    @Test
    void theVoteOfARemovedMemberDoesNotCount() {
        TreeMap<Long, Member> members =
                new TreeMap<>(ProtocolCluster.membership(4, 0).members());
        members.remove(3L);
        ProtocolNode node = Solo.follower(3, 2, 1);
        Membership now = Membership.of(members, new TreeSet<>(), 4);
        node.step(new Replicate(GROUP, UID, 2, 1, 2, 1, 1, 1, List.of(entry(now, 2, 2))));
        node.step(new LocalInput.Campaign());
        syncAll(node);
        node.step(new VoteResponse(GROUP, UID, 3, 1, 3, true));
        assertThat(node.raft().role()).isEqualTo(RoleKind.CANDIDATE);
        node.step(new VoteResponse(GROUP, UID, 4, 1, 3, true));
        assertThat(node.raft().role()).isEqualTo(RoleKind.LEADER);
    }

    /** The joint entry has been compacted. */
    @Test
    void aJointMembershipOutlivesItsEntryAndARestart() {
        TreeMap<Long, Member> members = new TreeMap<>(THREE.members());
        members.put(3L, Member.of("host-3", MemberRole.LEAVING));
        members.put(4L, Member.of("host-4", MemberRole.VOTER).withStore(104));
        members.put(5L, Member.of("host-5", MemberRole.LEARNER));
        Membership joint = Membership.of(members, new TreeSet<>(List.of(1L, 2L, 3L)), 7);
        ProtocolNode node = Solo.follower(3, 2, 1);
        node.step(new Replicate(GROUP, UID, 2, 1, 2, 1, 1, 1, List.of(entry(joint, 2, 2))));
        node.step(Solo.replicate(2, 2, 2, 2, 3, 2));
        syncAll(node);
        node.apply(3);
        node.step(new LocalInput.Compact(3));
        syncAll(node);
        node.restart(3);
        assertThat(node.raft().firstIndex()).isEqualTo(4);
        assertThat(node.raft().membership()).isEqualTo(joint);
    }
}
