package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.GroupFeatures;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.schedules.ProtocolNode;
import org.junit.jupiter.api.Test;

/** The rules in the safety argument of {@link LeaderLease}. */
class LeaseTest {
    private static final GroupFeatures LEASE = new GroupFeatures(GroupFeatures.LEASES, 5_000, false);
    private static final long LEASE_NS = 5_000_000_000L;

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

    @Test
    void leaseEndsAfterNineTenthsOfItsDuration() {
        RaftNode leader = leaseHolder().raft();
        assertThat(leader.useLease(LEASE_NS + LEASE_NS * 9 / 10 - 1)).isTrue();
        assertThat(leader.useLease(LEASE_NS + LEASE_NS * 9 / 10)).isFalse();
    }

    @Test
    void longerDurationDoesNotExtendTheCurrentLease() {
        ProtocolNode leader = leaseHolder();
        leader.step(new LocalInput.SetFeatures(new GroupFeatures(GroupFeatures.LEASES, 50_000, false)));
        assertThat(leader.raft().useLease(LEASE_NS)).isFalse();
        commit(leader);
        assertThat(leader.raft().useLease(2 * LEASE_NS)).isFalse();
    }

    @Test
    void timeoutNowEndsTheLease() {
        ProtocolNode leader = leaseHolder();
        assertThat(leader.raft().hasSentTimeoutNow()).isFalse();
        leader.step(new LocalInput.Transfer(2));
        assertThat(leader.raft().hasSentTimeoutNow()).isTrue();
        assertThat(leader.raft().useLease(LEASE_NS)).isFalse();
    }

    @Test
    void voterNeitherVotesNorCampaignsDuringTheLease() {
        ProtocolNode voter = boundVoter();
        voter.raft().observeClock(3 * LEASE_NS - 1);
        voter.step(new LocalInput.Campaign());
        voter.step(Solo.requestVote(3, 4, 9, 3));
        assertThat(voter.raft().term()).isEqualTo(3);

        voter.raft().observeClock(3 * LEASE_NS);
        voter.step(Solo.requestVote(3, 4, 9, 3));
        assertThat(voter.raft().term()).isEqualTo(4);
    }

    @Test
    void voterMakesAnExceptionForATransfer() {
        ProtocolNode voter = boundVoter();
        voter.step(new Message.RequestVote(Solo.GROUP, Solo.UID, 3, 1, 4, 9, 3, true));
        assertThat(voter.raft().term()).isEqualTo(4);
    }

    /** A follower that last heard from its leader at twice {@link #LEASE_NS}, and presumes it dead. */
    private static ProtocolNode boundVoter() {
        ProtocolNode voter = leaseHolder();
        voter.raft().observeClock(2 * LEASE_NS);
        voter.step(Solo.heartbeat(2, 3, 0));
        voter.sync();
        voter.step(new LocalInput.LeaderLost());
        return voter;
    }

    /** A leader whose lease began at the time {@link #LEASE_NS}. */
    private static ProtocolNode leaseHolder() {
        ProtocolNode leader = Solo.leader(3, 2, 1);
        commit(leader);
        assertThat(leader.raft().usesLeases()).isFalse();
        leader.step(new LocalInput.SetFeatures(LEASE));
        assertThat(leader.raft().usesLeases()).isTrue();
        commit(leader);
        assertThat(renewWith(leader, 2, LEASE_NS)).isTrue();
        return leader;
    }

    private static void commit(ProtocolNode leader) {
        leader.sync();
        leader.step(Solo.ack(2, 2, leader.raft().lastIndex()));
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
