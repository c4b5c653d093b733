package io.flotilla.raft;

import static io.flotilla.schedules.ProtocolCluster.stores;
import static io.flotilla.schedules.ProtocolCluster.voters;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.KnownStores;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Update.ChangeRefused;
import io.flotilla.model.internal.Update.ChangeRefused.Reason;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** A change of the membership from its first entry to its last (thesis §4.2, §4.3). */
class ReconfigurationTest {
    private static final long SECOND = 1_000_000_000L;

    private final ProtocolCluster cluster = ProtocolCluster.ofVoters(3, 1);

    private ProtocolNode led() {
        cluster.campaign(1);
        return cluster.leader();
    }

    private void change(ProtocolNode leader, SortedMap<String, MemberSpec> target, KnownStores stores) {
        leader.step(new LocalInput.Reconfigure(target, stores));
        cluster.stabilize();
    }

    @Test
    void groupGrowsByLearnersThatVoteOnceTheyHaveCaughtUp() {
        ProtocolNode leader = led();
        cluster.propose(1, "before");
        cluster.stabilize();
        long before = leader.raft().lastIndex();
        cluster.join(4);
        cluster.join(5);
        change(leader, voters(1, 2, 3, 4, 5), stores(1, 2, 3, 4, 5));
        cluster.run(3 * SECOND);
        Membership now = leader.raft().membership();
        assertThat(now.voters().keySet()).containsExactly(1L, 2L, 3L, 4L, 5L);
        assertThat(now.isChanging()).isFalse();
        assertThat(leader.raft().lastIndex() - before)
                .as("learners, a joint entry, and the last one: none of them twice")
                .isEqualTo(3);
        assertThat(now.members().values()).extracting(Member::storeIncarnation).contains(104L, 105L);
        for (ProtocolNode node : cluster.nodes()) {
            assertThat(node.raft().membership()).isEqualTo(now);
            assertThat(node.appliedIndex()).isEqualTo(leader.raft().lastIndex());
        }
    }

    /** A removed member may have received only the first entry. */
    @Test
    void theOutcomeOfAChangeIsKnownFromItsFirstEntryOn() {
        Membership before = ProtocolCluster.membership(3, 0);
        Membership begun = Reconfiguration.begin(before, voters(1, 2, 4), stores(1, 2, 3, 4));
        Membership joint = Reconfiguration.enterJoint(begun);
        Membership after = Reconfiguration.finish(joint);
        assertThat(after.voters()).containsOnlyKeys(1L, 2L, 4L);
        assertThat(List.of(begun, joint, after))
                .extracting(Reconfiguration::outcome)
                .containsOnly(after);
        assertThat(Reconfiguration.outcome(before)).isEqualTo(before);
    }

    @Test
    void silentLearnerBlocksNothingAndIsWithdrawn() {
        ProtocolNode leader = led();
        change(leader, voters(1, 2, 3, 4), stores(1, 2, 3));
        cluster.run(3 * SECOND);
        assertThat(leader.raft().membership().learners()).containsOnlyKeys(4L);
        cluster.propose(1, "goes on");
        cluster.stabilize();
        assertThat(leader.raft().commitIndex()).isEqualTo(leader.raft().lastIndex());
        change(leader, voters(1, 2, 3), stores(1, 2, 3));
        assertThat(leader.raft().membership().members()).containsOnlyKeys(1L, 2L, 3L);
        assertThat(leader.raft().membership().highestReplicaId())
                .as("ids never come back")
                .isEqualTo(4);
    }

    @Test
    void learnerIsPromotedOnceItsStoreIncarnationIsKnown() {
        ProtocolNode leader = led();
        change(leader, voters(1, 2, 3, 4), stores(1, 2, 3));
        cluster.join(4);
        cluster.run(2 * SECOND);
        assertThat(leader.raft().membership().voters()).doesNotContainKey(4L);
        leader.step(new LocalInput.StoresKnown(stores(1, 2, 3, 4)));
        cluster.run(2 * SECOND);
        assertThat(leader.raft().membership().voters()).containsKey(4L);
    }

    @Test
    void leaderThatLeavesHandsOverAndTheNextOneEndsTheChange() {
        ProtocolNode leader = led();
        change(leader, voters(2, 3), stores(1, 2, 3));
        cluster.run(5 * SECOND);
        ProtocolNode next = cluster.leader();
        assertThat(next.id()).isNotEqualTo(1);
        assertThat(next.raft().membership().members()).containsOnlyKeys(2L, 3L);
        assertThat(leader.raft().role()).isNotEqualTo(RoleKind.LEADER);
    }

    @Test
    void aReplacedVoterLeavesWhenItsSuccessorVotes() {
        ProtocolNode leader = led();
        change(leader, voters(1, 2, 3), stores(1, 2, 3));
        cluster.isolate(3);
        cluster.join(4);
        TreeMap<String, Long> met = new TreeMap<>(stores(1, 2, 3).latest());
        met.put("host-3", 999L);
        change(leader, voters(1, 2, 3), new KnownStores(met, stores(1, 2, 3).first()));
        Membership between = leader.raft().membership();
        assertThat(between.members().values())
                .filteredOn(member -> member.hostId().equals("host-3"))
                .extracting(Member::target)
                .containsExactly(MemberRole.LEAVING, MemberRole.VOTER);
        assertThat(between.voters()).containsOnlyKeys(1L, 2L, 3L);
        cluster.run(3 * SECOND);
        assertThat(leader.raft().membership().voters()).containsOnlyKeys(1L, 2L, 4L);
    }

    /** If the replacement voted alongside the old voter, the two survivors would permanently be two of four. */
    @Test
    void replacementFailingAtPromotionDoesNotBlockTheGroup() {
        ProtocolNode leader = led();
        change(leader, voters(1, 2, 3), stores(1, 2, 3));
        cluster.join(4);
        cluster.lose(message -> Math.max(message.from(), message.to()) == 3
                || (Math.max(message.from(), message.to()) == 4
                        && leader.raft().membership().isVoter(4)));
        change(leader, voters(1, 2, 4), stores(1, 2, 3, 4));
        cluster.run(3 * SECOND);
        assertThat(leader.raft().membership().voters()).containsOnlyKeys(1L, 2L, 4L);
        assertThat(leader.raft().commitIndex()).isEqualTo(leader.raft().lastIndex());
        cluster.join(5);
        change(leader, voters(1, 2, 5), stores(1, 2, 3, 4, 5));
        cluster.run(3 * SECOND);
        assertThat(leader.raft().membership().voters()).containsOnlyKeys(1L, 2L, 5L);
        assertThat(leader.raft().membership().isChanging()).isFalse();
    }

    /** Otherwise the change could neither complete nor be reverted. */
    @Test
    void jointEntryWaitsForAMajorityOfTheNewVoters() {
        ProtocolNode leader = led();
        cluster.isolate(3);
        cluster.join(4);
        change(leader, voters(3, 4, 5), stores(1, 2, 3, 4, 5));
        cluster.run(3 * SECOND);
        assertThat(leader.raft().membership().isJoint()).isFalse();
        change(leader, voters(1, 2, 3), stores(1, 2, 3));
        assertThat(leader.raft().membership().isChanging()).isFalse();
    }

    @Test
    void newLeaderCompletesTheChange() {
        ProtocolNode leader = led();
        cluster.join(4);
        change(leader, voters(1, 2, 4), stores(1, 2, 3, 4));
        cluster.isolate(1);
        cluster.run(8 * SECOND);
        ProtocolNode next = cluster.leader();
        assertThat(next.id()).isNotEqualTo(1);
        cluster.heal();
        cluster.run(5 * SECOND);
        assertThat(cluster.leader().raft().membership().members()).containsOnlyKeys(1L, 2L, 4L);
        assertThat(cluster.leader().raft().membership().isChanging()).isFalse();
    }

    /** It does not know the leader as a member until it has that leader's entries. */
    @Test
    void replicaThatWasAwayFollowsALeaderThatCameMeanwhile() {
        ProtocolNode leader = led();
        cluster.isolate(3);
        cluster.join(4);
        cluster.join(5);
        change(leader, voters(1, 2, 3, 4, 5), stores(1, 2, 3, 4, 5));
        cluster.run(3 * SECOND);
        cluster.heal();
        cluster.lose(message -> Math.min(message.from(), message.to()) <= 2);
        cluster.run(8 * SECOND);
        ProtocolNode next = cluster.leader();
        assertThat(next.id()).isGreaterThan(3);
        assertThat(next.raft().commitIndex()).isEqualTo(next.raft().lastIndex());
        assertThat(next.raft().membership().voters()).hasSize(5);
    }

    @Test
    void changeWithoutVotersOrDuringAnotherIsRejected() {
        ProtocolNode leader = led();
        long last = leader.raft().lastIndex();
        leader.raft().step(new LocalInput.Reconfigure(new TreeMap<>(), stores(1, 2, 3)), cluster.nowNs());
        assertThat(refusal(leader)).isEqualTo(Reason.NO_VOTER);
        assertThat(leader.raft().lastIndex()).as("nothing in the log").isEqualTo(last);
        leader.raft().step(new LocalInput.Reconfigure(voters(1, 2, 3, 4), stores(1, 2, 3)), cluster.nowNs());
        leader.raft().step(new LocalInput.Reconfigure(voters(1, 2), stores(1, 2, 3)), cluster.nowNs());
        assertThat(refusal(leader)).isEqualTo(Reason.IN_PROGRESS);
    }

    /** A learner never starts an election, so it requests no votes. It must still learn of its removal. */
    @Test
    void learnerThatWasAwayLearnsThatItWasRemoved() {
        ProtocolNode leader = led();
        ProtocolNode learner = cluster.join(4);
        TreeMap<String, MemberSpec> target = new TreeMap<>(voters(1, 2, 3));
        target.put("host-4", MemberSpec.learner("host-4:1"));
        change(leader, target, stores(1, 2, 3, 4));
        assertThat(learner.raft().membership().learners()).containsOnlyKeys(4L);
        cluster.isolate(4);
        change(leader, voters(1, 2, 3), stores(1, 2, 3, 4));
        assertThat(leader.raft().membership().members()).doesNotContainKey(4L);
        cluster.heal();
        cluster.run(5 * SECOND);
        assertThat(learner.isRemoved()).isTrue();
    }

    /** The removed voter times out and requests votes, which must not cause an election among the others. */
    @Test
    void partitionedVoterLearnsOfItsRemovalWithoutDisruption() {
        ProtocolNode leader = led();
        cluster.isolate(3);
        change(leader, voters(1, 2), stores(1, 2, 3));
        cluster.run(3 * SECOND);
        long term = leader.raft().term();
        cluster.heal();
        cluster.run(5 * SECOND);
        assertThat(cluster.node(3).isRemoved()).isTrue();
        assertThat(leader.raft().role()).isEqualTo(RoleKind.LEADER);
        assertThat(leader.raft().term()).isEqualTo(term);
    }

    private static @Nullable Reason refusal(ProtocolNode leader) {
        ChangeRefused refused = leader.raft().update().changeRefused;
        return refused == null ? null : refused.reason();
    }

    /** Otherwise an empty log would return under the old id. A learner is not contacted before its store is known. */
    @Test
    void wipedInitialMemberIsNotBoundToItsHostsNewStore() {
        SortedMap<Long, Member> members = new TreeMap<>();
        members.put(1L, Member.of("a", MemberRole.VOTER));
        members.put(2L, Member.of("b", MemberRole.VOTER));
        members.put(3L, Member.of("b", MemberRole.LEARNER));
        KnownStores met =
                new KnownStores(new TreeMap<>(Map.of("a", 5L, "b", 7L)), new TreeMap<>(Map.of("a", 5L, "b", 6L)));
        Membership now = Reconfiguration.withStores(Membership.of(members, new TreeSet<>(), 3), met);
        assertThat(now.members().values()).extracting(Member::storeIncarnation).containsExactly(5L, 0L, 7L);
    }
}
