package io.flotilla.raft;

import static io.flotilla.raft.Solo.GROUP;
import static io.flotilla.raft.Solo.UID;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.HardState;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message.MatchedByAll;
import io.flotilla.model.internal.Message.ReadIndexRequest;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.schedules.ProtocolNode;
import io.flotilla.testkit.SeededRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests the engine's queries to a leader: its possible successor, whether it has anything to send, and its transfer
 * target.
 */
class LeaderQueriesTest {
    private static final long MS = 1_000_000;

    @Test
    void successorsAreRecentlyHeardVotersOrderedByMatchIndex() {
        ProtocolNode leader = Solo.lead(Solo.config(false, false), 4, 1, 1);
        Solo.propose(leader);
        Solo.propose(leader);
        leader.advanceTo(10 * MS);
        leader.step(Solo.ack(2, 1, 1));
        leader.step(Solo.ack(3, 1, 2));
        leader.step(Solo.ack(5, 1, 3)); // a learner
        assertThat(leader.raft().serving().voters(10 * MS)).containsExactly(3L, 2L);
        leader.advanceTo(20 * MS);
        leader.step(Solo.ack(2, 1, 2));
        assertThat(leader.raft().serving().voters(20 * MS))
                .as("the first of equals")
                .startsWith(2L);
        assertThat(leader.raft().serving().voters(20 * MS + Solo.TIMEOUT))
                .as("heard exactly one timeout ago")
                .containsExactly(2L);
        leader.step(Solo.ack(4, 1, 3));
        assertThat(leader.raft().serving().voters(20 * MS)).startsWith(4L);
        assertThat(leader.raft().serving().voters(20 * MS + Solo.TIMEOUT + 1))
                .as("nobody was heard since")
                .isEmpty();
    }

    @Test
    void followerHasNoSuccessor() {
        ProtocolNode node = Solo.follower(3, 1);
        assertThat(node.raft().serving().voters(0)).isEmpty();
        assertThat(node.raft().isQuiet()).isFalse();
        assertThat(node.raft().uncommittedBlocks()).isZero();
    }

    @Test
    void leaderIsIdleWhenAllMembersHaveTheLogAndCommitIndex() {
        ProtocolNode leader = Solo.leader(3, 1);
        assertThat(leader.raft().isQuiet()).as("nobody has acknowledged").isFalse();
        leader.step(Solo.ack(2, 1, 1));
        leader.step(Solo.ack(3, 1, 1));
        assertThat(leader.raft().isQuiet())
                .as("3 does not know the commit index")
                .isFalse();
        leader.step(new LocalInput.HeartbeatDue());
        assertThat(leader.raft().isQuiet()).isTrue();
        Solo.propose(leader);
        assertThat(leader.raft().isQuiet()).as("there is news").isFalse();
        leader.step(Solo.ack(2, 1, 2));
        leader.step(new LocalInput.HeartbeatDue());
        assertThat(leader.raft().isQuiet()).as("3 has not acknowledged").isFalse();
        leader.step(Solo.ack(3, 1, 2));
        leader.step(new LocalInput.HeartbeatDue());
        assertThat(leader.raft().isQuiet()).isTrue();
        leader.step(new LocalInput.Unreachable(3));
        assertThat(leader.raft().isQuiet()).as("3 may have lost something").isFalse();
    }

    @Test
    void leaderWithAPendingReadOrTransferIsNotIdle() {
        ProtocolNode leader = Solo.leader(3, 1);
        leader.step(Solo.ack(2, 1, 1));
        leader.step(Solo.ack(3, 1, 1));
        leader.step(new LocalInput.HeartbeatDue());
        leader.step(new LocalInput.Read(1));
        assertThat(leader.raft().isQuiet()).isFalse();
        leader.step(Solo.answer(2, 1, 1));
        assertThat(leader.raft().isQuiet()).isTrue();
        assertThat(leader.raft().isTransferring()).isFalse();
        leader.step(new LocalInput.Transfer(2));
        assertThat(leader.raft().isTransferring()).isTrue();
        assertThat(leader.raft().isQuiet()).isFalse();
        assertThat(leader.raft().obstacles(0)).contains(new Obstacle.Transferring(2));
        leader.step(new LocalInput.Tick());
        assertThat(leader.raft().isTransferring())
                .as("a tick long before its time is over")
                .isTrue();
    }

    @Test
    void blocksThatWaitForCommitAreCounted() {
        ProtocolNode leader = Solo.leader(3, 1);
        Solo.propose(leader);
        assertThat(leader.raft().uncommittedBlocks()).isEqualTo(2);
        leader.step(Solo.ack(2, 1, 1));
        assertThat(leader.raft().uncommittedBlocks()).isEqualTo(1);
    }

    @Test
    void hasUpdateOnlyWhileOutputIsPending() {
        ProtocolNode node = Solo.follower(3, 1);
        node.raft().step(Solo.ack(2, 1, 1), 0);
        assertThat(node.raft().hasUpdate()).isFalse();
        node.raft().step(Solo.heartbeat(2, 1, 0), 0);
        assertThat(node.raft().hasUpdate()).isTrue();
        assertThat(node.raft().update().messages).hasSize(1);
        assertThat(node.raft().hasUpdate()).as("taken").isFalse();
    }

    @Test
    void matchedByAllIsSentOncePerAdvance() {
        ProtocolNode leader = Solo.leader(3, 1);
        leader.step(Solo.ack(2, 1, 1));
        leader.step(Solo.ack(3, 1, 1));
        leader.takeSent();
        leader.step(new LocalInput.MatchDue());
        assertThat(Solo.sent(leader, MatchedByAll.class)).hasSize(2).allMatch(told -> told.index() == 1);
        leader.step(new LocalInput.MatchDue());
        assertThat(leader.takeSent()).as("no news").isEmpty();
    }

    /** Otherwise followers could compact entries that a leader with a slow store would lose in a power failure. */
    @Test
    void matchedByAllIsBoundedByTheLeadersDurableIndex() {
        ProtocolNode leader = Solo.leader(3, 1);
        Solo.propose(leader);
        leader.step(Solo.ack(2, 1, 2));
        leader.step(Solo.ack(3, 1, 2));
        leader.takeSent();
        leader.step(new LocalInput.MatchDue());
        assertThat(Solo.sent(leader, MatchedByAll.class)).hasSize(2).allMatch(told -> told.index() == 1);
        leader.sync();
        leader.takeSent();
        leader.step(new LocalInput.MatchDue());
        assertThat(Solo.sent(leader, MatchedByAll.class)).hasSize(2).allMatch(told -> told.index() == 2);
    }

    @Test
    void queuedReadsAreDroppedWhenLeadershipIsLost() {
        ProtocolNode leader = Solo.leader(3, 2, 1);
        leader.step(new LocalInput.Read(1)); // nothing of this term is committed
        leader.step(Solo.heartbeat(2, 9, 0));
        assertThat(leader.readsDropped()).containsExactly(1L);
    }

    @Test
    void readsBeyondTheLimitAreRejectedUntilOthersAreServed() {
        ProtocolNode leader = Solo.leader(5, 1);
        leader.step(Solo.ack(2, 1, 1));
        leader.step(Solo.ack(3, 1, 1));
        for (int round = 1; round <= 2; round++) {
            leader.gather(true);
            for (long id = 1; id <= 4096; id++) {
                leader.step(new ReadIndexRequest(GROUP, UID, 5, 1, 1, id));
            }
            leader.gather(false);
            leader.takeSent();
            leader.step(new ReadIndexRequest(GROUP, UID, 5, 1, 1, 5000));
            assertThat(Solo.sent(leader, ReadIndexResponse.class))
                    .singleElement()
                    .matches(refusal -> refusal.requestId() == 5000 && refusal.index() == 0);
            leader.step(Solo.answer(2, 1, round));
            leader.step(Solo.answer(3, 1, round));
            assertThat(Solo.sent(leader, ReadIndexResponse.class)).hasSize(4096);
        }
    }

    @Test
    void restartStateIsACopyOfTheCurrentState() {
        ProtocolNode node = Solo.follower(3, 4, 1, 2, 4);
        node.step(Solo.replicate(2, 4, 3, 4, 2, 4));
        node.sync();
        node.apply(2);
        InitialState start = node.raft().restart();
        assertThat(start.hardState()).isEqualTo(new HardState(4, 0, 2));
        assertThat(start.terms().lastIndex()).isEqualTo(4);
        assertThat(start.terms().termAt(2)).isEqualTo(2);
        assertThat(start.appliedIndex()).isEqualTo(2);
        assertThat(start.memberships().get(0).membership())
                .isEqualTo(node.raft().membership());
        node.step(Solo.replicate(2, 4, 4, 4, 2, 4));
        assertThat(start.terms().lastIndex())
                .as("it does not change with this one")
                .isEqualTo(4);
    }

    /**
     * A replica that is stopped and started within one process begins with this state, not with the store's recovered
     * state.
     */
    @Test
    void aPeerThatRestartsRemembersItsVote() {
        ProtocolNode node = Solo.follower(3, 4);
        node.step(Solo.requestVote(2, 5, 1, 4));
        node.sync();
        InitialState start = node.raft().restart();
        assertThat(start.hardState()).isEqualTo(new HardState(5, 2, 0));
        RaftNode restarted = new RaftNode(node.config(), start, new SeededRandom(1), RaftObserver.NONE, 0);
        restarted.step(Solo.requestVote(3, 5, 1, 4), 0);
        assertThat(restarted.update().messages).containsExactly(new VoteResponse(GROUP, UID, 1, 3, 5, false));
    }

    @Test
    void staleMatchedByAllDoesNotLowerTheIndex() {
        ProtocolNode node = Solo.follower(3, 1, 1, 1, 1, 1, 1);
        node.step(new MatchedByAll(GROUP, UID, 2, 1, 1, 5));
        node.step(new MatchedByAll(GROUP, UID, 2, 1, 1, 3));
        assertThat(node.raft().matchedByAll()).isEqualTo(5);
    }
}
