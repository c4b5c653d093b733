package io.flotilla.raft;

import static io.flotilla.raft.Solo.GROUP;
import static io.flotilla.raft.Solo.UID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.flotilla.codec.MembershipCodec;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** The latest membership in the log applies, committed or not, and is reverted with its entry (thesis §4.1). */
class MembershipLogTest {
    private static final Membership THREE = ProtocolCluster.membership(3, 0);
    private static final Membership FIVE = ProtocolCluster.membership(5, 0);

    private static EntryBlock entry(Membership membership, long index, long term) {
        return EntryBlockBuilder.single(EntryKind.MEMBERSHIP, MembershipCodec.encode(membership), index, term, UID);
    }

    private static Replicate replicate(long term, long previousIndex, long previousTerm, EntryBlock block) {
        return new Replicate(GROUP, UID, 2, 1, term, previousIndex, previousTerm, 0, List.of(block));
    }

    @Test
    void followerAdoptsMembershipOnAppendAndRevertsOnTruncation() {
        ProtocolNode node = Solo.follower(3, 2, 1);
        node.step(replicate(2, 1, 1, entry(FIVE, 2, 2)));
        assertThat(node.raft().membership()).isEqualTo(FIVE);
        assertThat(node.raft().membershipIndex()).isEqualTo(2);
        assertThat(node.raft().membershipAt(1))
                .as("what a snapshot of entry 1 holds")
                .isEqualTo(new MembershipEntry(0, 0, THREE));
        node.step(Solo.replicate(3, 3, 1, 1, 0, 3));
        assertThat(node.raft().membership()).isEqualTo(THREE);
        assertThat(node.raft().membershipIndex()).isZero();
    }

    @Test
    void candidateNeedsAMajorityOfTheNewestMembership() {
        ProtocolNode node = Solo.follower(3, 2, 1);
        node.step(replicate(2, 1, 1, entry(FIVE, 2, 2)));
        node.step(new LocalInput.Campaign());
        while (node.sync()) {}
        assertThat(Solo.sent(node, RequestVote.class))
                .extracting(RequestVote::to)
                .containsExactly(2L, 3L, 4L, 5L);
        node.step(new VoteResponse(GROUP, UID, 2, 1, 3, true));
        assertThat(node.raft().role()).isEqualTo(RoleKind.CANDIDATE);
        node.step(new VoteResponse(GROUP, UID, 5, 1, 3, true));
        assertThat(node.raft().role()).isEqualTo(RoleKind.LEADER);
    }

    @Test
    void leaderCountsByTheMembershipThatItAppended() {
        ProtocolNode leader = Solo.leader(3, 2, 1);
        leader.step(Solo.ack(2, 2, 2));
        assertThat(leader.raft().commitIndex()).isEqualTo(2);
        leader.step(new LocalInput.Propose(entry(FIVE, 3, 2)));
        leader.sync();
        assertThat(Solo.sent(leader, Replicate.class)).extracting(Replicate::to).contains(4L, 5L);
        leader.step(Solo.ack(2, 2, 3));
        assertThat(leader.raft().commitIndex()).isEqualTo(2);
        leader.step(Solo.ack(4, 2, 3));
        assertThat(leader.raft().commitIndex()).isEqualTo(3);
    }

    @Test
    void leaderThatIsNoMemberDoesNotCountItself() {
        Membership others = Membership.ofVoters(
                new TreeMap<>(ProtocolCluster.membership(3, 0).voters().tailMap(2L)));
        ProtocolNode leader = Solo.leader(3, 2, 1);
        leader.step(new LocalInput.Propose(entry(others, 3, 2)));
        leader.sync();
        leader.step(Solo.ack(2, 2, 3));
        assertThat(leader.raft().commitIndex()).isLessThan(3);
        leader.step(Solo.ack(3, 2, 3));
        assertThat(leader.raft().commitIndex()).isEqualTo(3);
    }

    /**
     * Its log may be the only one that can win an election: A is replaced, C is down, and only A has the final entry.
     */
    @Test
    void voterStartsElectionWhileItsRemovalIsUncommitted() {
        Membership others = Membership.ofVoters(new TreeMap<>(THREE.voters().tailMap(2L)));
        ProtocolNode node = Solo.follower(3, 2, 1);
        node.step(replicate(2, 1, 1, entry(others, 2, 2)));
        node.step(new LocalInput.Campaign());
        assertThat(node.raft().role()).isEqualTo(RoleKind.CANDIDATE);
        while (node.sync()) {}
        node.step(new VoteResponse(GROUP, UID, 2, 1, 3, true));
        assertThat(node.raft().role()).isEqualTo(RoleKind.CANDIDATE);
        node.step(new VoteResponse(GROUP, UID, 3, 1, 3, true));
        assertThat(node.raft().role()).isEqualTo(RoleKind.LEADER);
    }

    @Test
    void removedMemberIsIgnoredButUnknownNewMemberIsNot() {
        ProtocolNode node = Solo.follower(3, 2, 1);
        TreeMap<Long, String> two = new TreeMap<>(THREE.voters().headMap(3L));
        Membership later = Membership.of(Membership.ofVoters(two).members(), new TreeSet<>(), 4);
        node.step(new Replicate(GROUP, UID, 2, 1, 2, 1, 1, 1, List.of(entry(later, 2, 2))));
        node.advanceTo(3 * Solo.TIMEOUT);
        node.step(new RequestVote(GROUP, UID, 3, 1, 9, 9, 9, true));
        assertThat(node.raft().term()).as("3 is only about to leave").isEqualTo(9);
        node.step(Solo.heartbeat(2, 10, 2));
        node.step(new RequestVote(GROUP, UID, 3, 1, 11, 9, 9, true));
        node.step(new RequestVote(GROUP, UID, 4, 1, 12, 9, 9, true));
        assertThat(node.raft().term()).as("3 and 4 have left").isEqualTo(10);
        node.step(new RequestVote(GROUP, UID, 5, 1, 13, 9, 9, true));
        assertThat(node.raft().term()).as("a leader is in office").isEqualTo(10);
        node.advanceTo(6 * Solo.TIMEOUT);
        node.step(new RequestVote(GROUP, UID, 5, 1, 99, 9, 9, true));
        assertThat(node.raft().term()).as("5 came while this one was away").isEqualTo(99);
    }

    @Test
    void promotedLearnerStartsItsElectionTimer() {
        ProtocolNode node = learner();
        assertThat(node.raft().role()).isEqualTo(RoleKind.LEARNER);
        node.step(replicate(2, 0, 0, entry(THREE, 1, 2)));
        assertThat(node.raft().role()).isEqualTo(RoleKind.FOLLOWER);
        assertThat(node.raft().nextDeadlineNs()).isLessThan(Long.MAX_VALUE);
    }

    private static ProtocolNode learner() {
        TreeMap<Long, String> voters = new TreeMap<>(THREE.voters());
        TreeMap<Long, String> learners = new TreeMap<>();
        learners.put(1L, voters.remove(1L));
        return new ProtocolNode(
                Solo.config(false, true),
                new Membership(voters, learners, new TreeMap<>(), new TreeSet<>()),
                new io.flotilla.schedules.DurableImage(UID),
                new io.flotilla.testkit.SeededRandom(1),
                io.flotilla.schedules.Checks.NONE);
    }

    @Test
    void damagedMembershipStopsItsReplica() {
        ProtocolNode node = Solo.follower(3, 2, 1);
        EntryBlock damaged = EntryBlockBuilder.single(EntryKind.MEMBERSHIP, new byte[] {9}, 2, 2, UID);
        assertThatExceptionOfType(ProtocolError.class)
                .isThrownBy(() -> node.step(replicate(2, 1, 1, damaged)))
                .withMessageContaining("entry 2 t2")
                .withMessageContaining("version");
    }

    @Test
    void membershipIsCompactedOnlyOnceALaterOneReplacesIt() {
        MembershipLog log = new MembershipLog(List.of(new MembershipEntry(1, 1, THREE)));
        log.append(new MembershipEntry(5, 2, FIVE));
        assertThat(log.committed(4).membership()).isEqualTo(THREE);
        assertThat(log.committed(5).membership()).isEqualTo(FIVE);
        assertThat(log.mayLead(4, 4)).as("a voter of the newest").isTrue();
        assertThat(log.compactTo(4)).isFalse();
        assertThat(log.compactTo(5)).isTrue();
        assertThat(log.entries()).hasSize(1);
        assertThat(log.truncateFrom(6)).isFalse();
        assertThatExceptionOfType(ProtocolError.class).isThrownBy(() -> log.truncateFrom(5));
    }

    @Test
    void jointMembershipKeepsRolesAndTargetsThroughTheCodec() {
        TreeMap<Long, Member> members = new TreeMap<>();
        members.put(1L, Member.of("a", MemberRole.VOTER));
        members.put(2L, Member.of("b", MemberRole.LEAVING));
        members.put(
                4L,
                Member.of("d", MemberRole.LEARNER).withTarget(MemberRole.VOTER).withAddress("d:1"));
        Membership joint = Membership.of(members, new TreeSet<>(List.of(1L, 2L)), 4);
        assertThat(joint.isJoint()).isTrue();
        assertThat(joint.isVoter(2)).isTrue();
        assertThat(joint.isVoter(4)).isFalse();
        assertThat(joint.contains(2)).isFalse();
        assertThat(MembershipCodec.decode(MembershipCodec.encode(joint))).isEqualTo(joint);
    }
}
