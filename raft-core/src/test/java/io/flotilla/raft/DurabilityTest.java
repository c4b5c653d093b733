package io.flotilla.raft;

import static io.flotilla.raft.Solo.UID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.flotilla.model.HardState;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message.HeartbeatResponse;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.ReplicateReject;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.Update;
import io.flotilla.schedules.DurableImage;
import io.flotilla.schedules.ProtocolNode;
import org.junit.jupiter.api.Test;

/** Votes and acknowledgements are persisted before they are sent (thesis §3.8); writeId tracks durability. */
class DurabilityTest {
    @Test
    void entryWrittenTwiceIsNotDurableByTheFirstWrite() {
        InMemoryLog log = new InMemoryLog(11, UID);
        log.append(DurableImage.entry(UID, 12, 1));
        log.takeUnwritten(1);
        log.truncateFrom(12);
        log.append(DurableImage.entry(UID, 12, 2));
        log.takeUnwritten(2);
        log.truncateFrom(12);
        log.append(DurableImage.entry(UID, 12, 1));
        log.takeUnwritten(3);
        log.markDurable(1);
        assertThat(log.durableIndex()).isEqualTo(11);
        log.markDurable(2);
        assertThat(log.durableIndex()).isEqualTo(11);
        log.markDurable(3);
        assertThat(log.durableIndex()).isEqualTo(12);
    }

    @Test
    void repeatedReplicateDuringItsWriteIsNotAcknowledgedEarly() {
        ProtocolNode node = Solo.follower(3, 1);
        node.step(Solo.replicate(2, 1, 0, 0, 0, 1));
        node.step(Solo.replicate(2, 1, 0, 0, 0, 1));
        assertThat(node.takeSent()).isEmpty();
        node.sync();
        assertThat(Solo.sent(node, ReplicateAck.class)).hasSize(2);
    }

    @Test
    void acksOfOneIterationAreCoalesced() {
        ProtocolNode node = Solo.follower(3, 1);
        node.gather(true);
        node.step(Solo.replicate(2, 1, 0, 0, 0, 1));
        node.step(Solo.replicate(2, 1, 1, 1, 0, 1));
        node.gather(false);
        node.sync();
        assertThat(Solo.sent(node, ReplicateAck.class))
                .singleElement()
                .extracting(ReplicateAck::matchIndex)
                .isEqualTo(2L);
    }

    @Test
    void answerToAHeartbeatDoesNotWaitForEntries() {
        ProtocolNode node = Solo.follower(3, 1);
        node.step(Solo.replicate(2, 1, 0, 0, 0, 1));
        node.step(Solo.heartbeat(2, 1, 0));
        assertThat(Solo.sent(node, HeartbeatResponse.class)).hasSize(1);
    }

    @Test
    void responseInANewTermWaitsUntilTheTermIsDurable() {
        ProtocolNode node = Solo.follower(3, 1);
        node.step(Solo.heartbeat(2, 4, 0));
        node.step(Solo.replicate(2, 4, 5, 4, 0));
        assertThat(node.takeSent()).isEmpty();
        assertThat(node.writes().getFirst().hardState()).isEqualTo(new HardState(4, 0, 0));
        node.sync();
        assertThat(node.takeSent()).hasExactlyElementsOfTypes(HeartbeatResponse.class, ReplicateReject.class);
    }

    @Test
    void unsentVoteOfAnEarlierTermIsDropped() {
        ProtocolNode node = Solo.follower(3, 1);
        node.step(Solo.requestVote(2, 2, 0, 0));
        node.step(Solo.requestVote(3, 3, 0, 0));
        node.sync();
        assertThat(node.takeSent()).isEmpty();
        node.sync();
        assertThat(Solo.sent(node, VoteResponse.class))
                .singleElement()
                .matches(m -> m.to() == 3 && m.term() == 3 && m.granted());
    }

    @Test
    void crashLosesOnlyNonDurableEntries() {
        ProtocolNode node = Solo.follower(3, 1, 1);
        node.step(Solo.replicate(2, 1, 1, 1, 0, 1));
        node.sync();
        node.step(Solo.replicate(2, 1, 2, 1, 0, 1));
        node.restart(0);
        assertThat(node.raft().lastIndex()).isEqualTo(2);
        assertThat(node.raft().durableIndex()).isEqualTo(2);
    }

    @Test
    void writeIdsContinueAfterARestart() {
        ProtocolNode node = Solo.follower(3, 1);
        node.step(Solo.replicate(2, 1, 0, 0, 0, 1));
        long first = node.writes().getFirst().writeId();
        node.sync();
        node.restart(0);
        node.step(Solo.replicate(2, 1, 1, 1, 0, 1));
        assertThat(node.writes().getFirst().writeId()).isEqualTo(first + 1);
    }

    @Test
    void durableEventForUnknownWriteStopsTheReplica() {
        ProtocolNode node = Solo.follower(3, 1);
        assertThatExceptionOfType(ProtocolError.class).isThrownBy(() -> node.step(new LocalInput.Durable(99)));
    }

    @Test
    void repeatedDurableEventProducesNoUpdate() {
        ProtocolNode leader = Solo.leader(3, 1);
        Solo.propose(leader);
        long newest = leader.writes().getFirst().writeId();
        leader.sync();
        RaftNode raft = leader.raft();
        raft.step(new LocalInput.Durable(newest), 0);
        assertThat(raft.hasUpdate()).isFalse();
        raft.step(new LocalInput.Durable(newest - 1), 0);
        assertThat(raft.hasUpdate()).isFalse();
        assertThat(raft.durableIndex()).isEqualTo(2);
    }

    @Test
    void commitAloneCausesNoWrite() {
        ProtocolNode node = Solo.follower(3, 1, 1, 1);
        node.step(Solo.heartbeat(2, 1, 2));
        assertThat(node.writes()).isEmpty();
        assertThat(node.applyTo()).isEqualTo(2);
        node.step(Solo.replicate(2, 1, 2, 1, 2, 1));
        assertThat(node.writes().getFirst().commitHint()).isEqualTo(2);
    }

    @Test
    void updateReportsEachChangeOnce() {
        ProtocolNode node = Solo.follower(3, 1);
        RaftNode raft = node.raft();
        assertThat(raft.hasUpdate()).isFalse();
        raft.step(Solo.replicate(2, 1, 0, 0, 0, 1), 0);
        assertThat(raft.hasUpdate()).isTrue();
        Update update = raft.update();
        assertThat(update.write).isNotNull();
        assertThat(update.leadershipChanged).isTrue();
        assertThat(raft.hasUpdate()).isFalse();
        assertThat(raft.update().write).isNull();
        assertThat(raft.update().leadershipChanged).isFalse();
    }

    @Test
    void onlyTheHighestAckOfAnIterationIsSent() {
        ProtocolNode node = Solo.follower(3, 1);
        node.raft().step(Solo.replicate(2, 1, 0, 0, 0, 1, 1, 1), 0);
        node.step(Solo.replicate(2, 1, 0, 0, 0, 1)); // an earlier one that comes late
        node.sync();
        assertThat(Solo.sent(node, ReplicateAck.class))
                .extracting(ReplicateAck::matchIndex)
                .containsExactly(3L);
    }

    @Test
    void followerStatusReportsWaitingForTheLogStore() {
        ProtocolNode node = Solo.follower(3, 1);
        node.step(Solo.replicate(2, 1, 0, 0, 1, 1));
        assertThat(node.raft().obstacles(0)).containsExactly(new Obstacle.AwaitingStore(1, 0, 1));
        node.sync();
        assertThat(node.raft().obstacles(0)).isEmpty();
    }
}
