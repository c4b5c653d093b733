package io.flotilla.raft;

import static io.flotilla.raft.Solo.GROUP;
import static io.flotilla.raft.Solo.UID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.HardState;
import io.flotilla.model.Membership;
import io.flotilla.model.TermRuns;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.Removed;
import io.flotilla.model.internal.Message.ReplicateAck;
import io.flotilla.model.internal.Message.SnapshotOffer;
import io.flotilla.model.internal.Message.TimeoutNow;
import io.flotilla.model.internal.Message.VoteResponse;
import io.flotilla.model.internal.Update;
import io.flotilla.schedules.DurableImage;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import io.flotilla.testkit.SeededRandom;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** A snapshot replaces a log only if the log lacks the snapshot's last entry (Ongaro 2014, Figure 5.3). */
class SnapshotOfferTest {
    /** A follower whose log has entries of terms 1, 1, 1 and 2, of which the first two are committed. */
    private final RaftNode follower = new RaftNode(
            Solo.config(false, true),
            new InitialState(
                    new HardState(2, 0, 2),
                    DurableImage.of(UID, HardState.EMPTY, 1, 1, 1, 2).terms(),
                    4,
                    ProtocolCluster.membership(3, 0),
                    0),
            new SeededRandom(1),
            RaftObserver.NONE,
            0);

    private Update offer(long term, long index, long indexTerm) {
        follower.step(new SnapshotOffer(GROUP, UID, 2, 1, term, index, indexTerm, 100, 7), 0);
        return follower.update();
    }

    @Test
    void snapshotBeyondTheLogIsAccepted() {
        assertThat(offer(2, 9, 2).snapshotOffer).isNotNull();
        assertThat(follower.lacks(9, 2)).isTrue();
        assertThat(follower.leaderId()).isEqualTo(2);
    }

    @Test
    void snapshotWithAConflictingLastTermIsAccepted() {
        assertThat(offer(3, 4, 3).snapshotOffer).isNotNull();
        assertThat(follower.term()).isEqualTo(3);
    }

    @Test
    void snapshotCoveredByTheLogOnlyAdvancesTheCommitIndex() {
        Update update = offer(2, 3, 1);
        assertThat(update.snapshotOffer).isNull();
        assertThat(follower.commitIndex()).isEqualTo(3);
        assertThat(update.messages).containsExactly(new ReplicateAck(GROUP, UID, 1, 2, 2, 3));
    }

    @Test
    void oldSnapshotAndStaleTermOfferChangeNothing() {
        assertThat(offer(2, 1, 1).snapshotOffer).isNull();
        assertThat(offer(1, 9, 1).snapshotOffer).isNull();
        assertThat(follower.commitIndex()).isEqualTo(2);
        assertThat(follower.lastIndex()).isEqualTo(4);
    }

    /** The terms of compacted entries are unknown, but the replica already has their effects. */
    @Test
    void snapshotWithinTheCompactedPrefixChangesNothing() {
        TermRuns terms = new TermRuns(5, 1);
        terms.append(6, 9, 2);
        RaftNode compacted = new RaftNode(
                Solo.config(false, true),
                new InitialState(new HardState(2, 0, 7), terms, 4, ProtocolCluster.membership(3, 0), 5),
                new SeededRandom(1),
                RaftObserver.NONE,
                0);
        for (long index = 3; index <= 5; index++) {
            compacted.step(new SnapshotOffer(GROUP, UID, 2, 1, 2, index, 1, 100, 7), 0);
            assertThat(compacted.update().snapshotOffer).as("up to " + index).isNull();
            assertThat(compacted.lacks(index, 1)).isFalse();
        }
        assertThat(compacted.lastIndex()).isEqualTo(9);
        assertThatThrownBy(() -> compacted.step(Solo.replicate(2, 2, 5, 2, 0), 0))
                .as("the term of the last compacted entry is still checked")
                .isInstanceOf(ProtocolError.class);
    }

    /** The replica appends entries and votes, but has no state machine to serve requests. */
    @Test
    void restoringReplicaVotesButNeverStartsAnElection() {
        RaftConfig may = Solo.config(false, true);
        RaftConfig config = new RaftConfig(
                may.key(),
                may.groupUid(),
                may.electionTimeoutNs(),
                may.preVote(),
                may.checkQuorum(),
                may.maxInflightBytes(),
                may.maxInflightMessages(),
                may.maxMessageBytes(),
                may.cachedBytes(),
                false);
        ProtocolNode caretaker = Solo.node(config, 3, 0, new HardState(2, 0, 0), 1, 2);
        caretaker.step(Solo.heartbeat(2, 2, 2));
        caretaker.step(new TimeoutNow(GROUP, UID, 2, 1, 2));
        caretaker.advanceTo(5 * Solo.TIMEOUT);
        caretaker.step(new LocalInput.Campaign());
        assertThat(caretaker.raft().role()).isEqualTo(RoleKind.FOLLOWER);
        assertThat(caretaker.raft().term()).isEqualTo(2);
        caretaker.takeSent();
        caretaker.step(Solo.requestVote(3, 3, 2, 2));
        while (caretaker.sync()) {}
        assertThat(Solo.sent(caretaker, VoteResponse.class)).singleElement().matches(VoteResponse::granted);
    }

    /** The new member knows only replica 5, which invited it. That does not make replica 3 a former member. */
    @Test
    void newMemberAcceptsUnknownLeaderAndReportsNoRemoval() {
        Membership known = new Membership(
                new TreeMap<>(Map.of(5L, "h5")), new TreeMap<>(Map.of(1L, "h1")), new TreeMap<>(), new TreeSet<>());
        RaftNode joined = new RaftNode(
                Solo.config(false, true),
                new InitialState(HardState.EMPTY, new TermRuns(0, 0), 0, known, 0),
                new SeededRandom(1),
                RaftObserver.NONE,
                0);
        joined.step(new PreVote(GROUP, UID, 3, 1, 2, 9, 1), 0);
        List<Message> answers = List.copyOf(joined.update().messages);
        assertThat(answers).hasSize(1).noneMatch(answer -> answer instanceof Removed);
        for (int i = 0; i < 2; i++) {
            joined.step(new SnapshotOffer(GROUP, UID, 3, 1, 2, 9, 1, 100, 7), 0);
            assertThat(joined.update().snapshotOffer).as("offer " + i).isNotNull();
        }
    }
}
