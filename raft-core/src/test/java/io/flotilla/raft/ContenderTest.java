package io.flotilla.raft;

import static io.flotilla.raft.Solo.GROUP;
import static io.flotilla.raft.Solo.UID;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.HardState;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.RequestVote;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.schedules.Checks;
import io.flotilla.schedules.DurableImage;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import io.flotilla.testkit.SeededRandom;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Candidates and pre-candidates follow a leader of their term at once, and retry after an election timeout (thesis
 * §3.4).
 */
class ContenderTest {
    private static ProtocolNode contender(boolean preVote) {
        ProtocolNode node = Solo.node(Solo.config(preVote, true), 3, 0, new HardState(1, 0, 0), 1);
        node.step(new LocalInput.Campaign());
        node.sync();
        node.takeSent();
        return node;
    }

    @Test
    void section34CandidateFollowsAndAppendsOnAppendEntriesOfItsTerm() {
        for (boolean preVote : new boolean[] {false, true}) {
            ProtocolNode node = contender(preVote);
            node.step(Solo.replicate(2, node.raft().term(), 1, 1, 0, 1));
            assertThat(node.raft().role()).isEqualTo(RoleKind.FOLLOWER);
            assertThat(node.raft().leaderId()).isEqualTo(2);
            node.sync();
            assertThat(Solo.sent(node, ReplicateAck.class))
                    .singleElement()
                    .matches(ack -> ack.to() == 2 && ack.matchIndex() == 2);
        }
    }

    @Test
    void section34CandidateFollowsAndRespondsOnHeartbeatOfItsTerm() {
        for (boolean preVote : new boolean[] {false, true}) {
            ProtocolNode node = contender(preVote);
            node.step(Solo.heartbeat(2, node.raft().term(), 1));
            assertThat(node.raft().role()).isEqualTo(RoleKind.FOLLOWER);
            assertThat(node.raft().commitIndex()).isEqualTo(1);
            assertThat(Solo.sent(node, HeartbeatResponse.class)).singleElement().matches(answer -> answer.to() == 2);
        }
    }

    @Test
    void section34CandidateWithoutAMajorityRetriesAfterATimeout() {
        ProtocolNode candidate = contender(false);
        long deadline = candidate.raft().nextDeadlineNs();
        assertThat(deadline).isBetween(Solo.TIMEOUT, 2 * Solo.TIMEOUT);
        candidate.step(new LocalInput.Tick()); // early
        assertThat(candidate.raft().term()).isEqualTo(2);
        candidate.advanceTo(deadline);
        assertThat(candidate.raft().term()).isEqualTo(3);
        candidate.sync();
        assertThat(Solo.sent(candidate, RequestVote.class)).hasSize(2).allMatch(ask -> ask.term() == 3);
        assertThat(candidate.raft().nextDeadlineNs())
                .as("a timeout of its own")
                .isBetween(deadline + Solo.TIMEOUT, deadline + 2 * Solo.TIMEOUT);
        ProtocolNode preCandidate = contender(true);
        preCandidate.advanceTo(preCandidate.raft().nextDeadlineNs());
        assertThat(preCandidate.raft().term()).isEqualTo(1);
        assertThat(Solo.sent(preCandidate, PreVote.class)).hasSize(2);
    }

    @Test
    void candidateThatStepsDownDelaysItsNextElection() {
        ProtocolNode node = contender(false);
        node.advanceTo(node.raft().nextDeadlineNs() - 1);
        node.step(new VoteResponse(GROUP, UID, 2, 1, 7, false));
        assertThat(node.raft().role()).isEqualTo(RoleKind.FOLLOWER);
        long now = node.raft().nextDeadlineNs();
        assertThat(now).isGreaterThanOrEqualTo(2 * Solo.TIMEOUT - 1);
    }

    @Test
    void heartbeatResetsTheElectionTimer() {
        ProtocolNode node = Solo.follower(3, 1, 1);
        node.step(Solo.heartbeat(2, 1, 0));
        node.advanceTo(Solo.TIMEOUT - 1);
        node.step(Solo.heartbeat(2, 1, 0));
        node.advanceTo(2 * Solo.TIMEOUT - 2);
        node.step(new LocalInput.Tick());
        assertThat(node.raft().role()).isEqualTo(RoleKind.FOLLOWER);
        node.advanceTo(node.raft().nextDeadlineNs());
        assertThat(node.raft().role()).isEqualTo(RoleKind.CANDIDATE);
    }

    /** Otherwise members that drew the same timeout would split every vote. */
    @Test
    void section34TimeoutIsRandomizedForEachElectionAndTerm() {
        ProtocolNode candidate = contender(false);
        ProtocolNode follower = Solo.follower(3, 1, 1);
        Set<Long> stood = new TreeSet<>();
        Set<Long> heard = new TreeSet<>();
        long now = 0;
        for (int term = 2; term < 8; term++) {
            long deadline = candidate.raft().nextDeadlineNs();
            stood.add(deadline - now);
            now = deadline;
            candidate.advanceTo(now);
            follower.step(Solo.heartbeat(2, term, 0));
            heard.add(follower.raft().nextDeadlineNs());
        }
        assertThat(stood).hasSizeGreaterThan(3);
        assertThat(heard).hasSizeGreaterThan(3);
    }

    @Test
    void preVoteForCurrentTermIsAnsweredFromTheRecordedVote() {
        ProtocolNode node = Solo.node(Solo.config(true, true), 3, 0, new HardState(5, 2, 0), 1);
        node.step(new PreVote(GROUP, UID, 2, 1, 5, 9, 9));
        node.step(new PreVote(GROUP, UID, 3, 1, 5, 9, 9));
        assertThat(Solo.sent(node, PreVoteResponse.class))
                .containsExactly(
                        new PreVoteResponse(GROUP, UID, 1, 2, 5, true),
                        new PreVoteResponse(GROUP, UID, 1, 3, 5, false));
    }

    @Test
    void preVoteForCurrentTermIsRejectedNotIgnoredUnderALeader() {
        ProtocolNode node = Solo.follower(3, 5, 1);
        node.step(Solo.heartbeat(2, 5, 0));
        node.takeSent();
        node.step(new PreVote(GROUP, UID, 3, 1, 5, 9, 9));
        assertThat(Solo.sent(node, PreVoteResponse.class))
                .containsExactly(new PreVoteResponse(GROUP, UID, 1, 3, 5, false));
        node.step(new PreVote(GROUP, UID, 3, 1, 6, 9, 9));
        assertThat(node.takeSent()).as("a leader was heard").isEmpty();
    }

    /** Not only for term and vote: the grant may be based on log entries that are not durable yet. */
    @Test
    void section38AGrantThatIsRepeatedWaitsForTheNewestWrite() {
        ProtocolNode node = Solo.node(Solo.config(false, false), 3, 0, new HardState(4, 0, 0), 1);
        node.step(Solo.requestVote(2, 5, 1, 1));
        node.sync();
        assertThat(Solo.sent(node, VoteResponse.class)).hasSize(1);
        node.step(Solo.replicate(2, 5, 1, 1, 0, 5));
        node.step(Solo.requestVote(2, 5, 2, 5));
        assertThat(Solo.sent(node, VoteResponse.class)).isEmpty();
        node.step(Solo.heartbeat(2, 5, 0));
        assertThat(Solo.sent(node, HeartbeatResponse.class))
                .as("what tells no more than the term does not wait")
                .hasSize(1);
        node.sync();
        assertThat(Solo.sent(node, VoteResponse.class)).singleElement().matches(VoteResponse::granted);
    }

    @Test
    void preCandidateDoesNotWithdrawForAWitness() {
        Membership membership = new Membership(
                new TreeMap<>(Map.of(2L, "host-2", 3L, "host-3")),
                new TreeMap<>(),
                new TreeMap<>(Map.of(1L, "host-1")),
                new TreeSet<>());
        ProtocolNode node = new ProtocolNode(
                ProtocolCluster.config(2), membership, new DurableImage(UID), new SeededRandom(1), Checks.NONE);
        node.step(new LocalInput.Campaign());

        node.step(new PreVote(GROUP, UID, 1, 2, 1, 0, 0));
        node.step(new PreVoteResponse(GROUP, UID, 1, 2, 1, true));

        assertThat(node.raft().role()).isEqualTo(RoleKind.CANDIDATE);
    }

    @ParameterizedTest
    @CsvSource({"1, 2, PRE_CANDIDATE", "3, 2, CANDIDATE", "1, 1, CANDIDATE", "1, 0, CANDIDATE"})
    void preCandidateWithdrawsOnlyForAnEligiblePeerWithALowerId(long from, long lastIndex, RoleKind expected) {
        RaftConfig first = Solo.config(true, true);
        long group = first.key().groupId();
        RaftConfig second = new RaftConfig(
                new ReplicaKey(group, 2),
                first.groupUid(),
                Solo.TIMEOUT,
                true,
                true,
                first.maxInflightBytes(),
                first.maxInflightMessages(),
                first.maxMessageBytes(),
                first.cachedBytes(),
                true);
        ProtocolNode node = Solo.node(second, 3, 0, new HardState(1, 0, 0), 1, 1);
        node.step(new LocalInput.Campaign());

        node.step(new Message.PreVote(group, first.groupUid(), from, 2, 2, lastIndex, Math.min(lastIndex, 1)));

        // An empty log marks a question for the leader, which gets no answer.
        assertThat(Solo.sent(node, Message.PreVoteResponse.class))
                .extracting(Message.PreVoteResponse::granted)
                .isEqualTo(lastIndex == 0 ? List.of() : List.of(lastIndex == 2));
        node.step(new Message.PreVoteResponse(group, first.groupUid(), 3, 2, 2, true));
        assertThat(node.raft().role()).isEqualTo(expected);
    }
}
