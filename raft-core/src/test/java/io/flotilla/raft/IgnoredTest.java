package io.flotilla.raft;

import static io.flotilla.raft.Solo.GROUP;
import static io.flotilla.raft.Solo.UID;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.HardState;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Message.PreVote;
import io.flotilla.model.internal.Message.PreVoteResponse;
import io.flotilla.model.internal.Message.ReadIndexResponse;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Message.TimeoutNow;
import io.flotilla.schedules.Checks;
import io.flotilla.schedules.DurableImage;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import io.flotilla.testkit.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A replica reports ignored inputs to its observer with a reason, so that operators see them counted. */
class IgnoredTest {
    private final List<String> told = new ArrayList<>();

    private final RaftObserver observer = new RaftObserver() {
        @Override
        public void onIgnored(Object input, String reason) {
            told.add(reason);
        }

        @Override
        public void onCampaign(long term, boolean preVote) {
            told.add((preVote ? "pre-vote " : "election ") + term);
        }

        @Override
        public void onReadRound(long sequence) {
            told.add("round " + sequence);
        }
    };

    private ProtocolNode node(boolean preVote, long... entryTerms) {
        ProtocolNode node = new ProtocolNode(
                Solo.config(preVote, true),
                ProtocolCluster.membership(3, 0),
                DurableImage.of(UID, new HardState(1, 0, 0), entryTerms),
                new SeededRandom(1),
                Checks.NONE,
                observer);
        return node;
    }

    private ProtocolNode leader() {
        ProtocolNode node = node(false);
        node.step(new LocalInput.Campaign());
        node.sync();
        node.step(new Message.VoteResponse(GROUP, UID, 2, 1, 2, true));
        node.sync();
        told.clear();
        return node;
    }

    private void tells(ProtocolNode node, Message message, String reason) {
        told.clear();
        node.step(message);
        assertThat(told).containsExactly(reason);
    }

    @Test
    void reportsMisaddressedMessagesAndBadTerms() {
        ProtocolNode node = node(false);
        String elsewhere = "for another replica, or from this one";
        tells(node, new TimeoutNow(GROUP + 1, UID, 2, 1, 1), "wrong group or group incarnation");
        tells(node, new TimeoutNow(GROUP, UID + 1, 2, 1, 1), "wrong group or group incarnation");
        tells(node, new TimeoutNow(GROUP, UID, 2, 3, 1), elsewhere);
        tells(node, new TimeoutNow(GROUP, UID, 1, 1, 1), elsewhere);
        tells(node, new TimeoutNow(GROUP, UID, 2, 1, -1), "invalid term");
        tells(node, new TimeoutNow(GROUP, UID, 2, 1, 1L << 62), "invalid term");
        tells(node, new TimeoutNow(GROUP, UID, 2, 1, 0), "stale term");
        node.step(Solo.heartbeat(2, (1L << 62) - 1, 0));
        assertThat(node.raft().term()).as("the last possible term").isEqualTo((1L << 62) - 1);
    }

    @Test
    void followerReportsIgnoredInputs() {
        ProtocolNode node = node(false, 1);
        node.step(Solo.heartbeat(2, 1, 0));
        tells(node, Solo.ack(3, 1, 1), "not the leader");
        tells(node, Solo.answer(3, 1, 1), "not the leader");
        tells(node, Solo.reject(3, 1, 1, 0, 0), "not the leader");
        tells(node, new TimeoutNow(GROUP, UID, 3, 1, 1), "not from the leader, or not eligible to lead");
        tells(node, new ReadIndexResponse(GROUP, UID, 2, 1, 1, 8, 1), "no matching ReadIndex request");
        tells(node, new PreVote(GROUP, UID, 3, 1, 2, 9, 9), "heard from a leader recently");
        tells(node, new Replicate(GROUP, UID, 2, 1, 1, -1, 0, 0, List.of()), "blocks are not consecutive");
        told.clear();
        node.step(new LocalInput.Propose(DurableImage.entry(UID, 2, 1)));
        assertThat(told).containsExactly("not the leader");
    }

    @Test
    void leaderReportsIgnoredInputs() {
        ProtocolNode node = leader();
        tells(node, Solo.ack(2, 2, 9), "acknowledges entries that were never sent");
        tells(node, Solo.reject(2, 2, 7, 0, 0), "stale rejection");
        tells(node, new TimeoutNow(GROUP, UID, 2, 1, 2), "not a follower");
        tells(node, new ReadIndexResponse(GROUP, UID, 2, 1, 2, 8, 1), "no ReadIndex request was sent");
        told.clear();
        node.step(new LocalInput.RangeRead(2, 1, List.of()));
        node.step(new LocalInput.Campaign());
        assertThat(told)
                .containsExactly(
                        "no follower is waiting for these entries", "already the leader, or not eligible to lead");
    }

    @Test
    void reportsElectionsAndReadRounds() {
        ProtocolNode asks = node(true);
        asks.step(new LocalInput.Campaign());
        assertThat(told).containsExactly("pre-vote 2");
        tells(asks, new PreVoteResponse(GROUP, UID, 2, 1, 3, true), "pre-vote is for another term");
        told.clear();
        ProtocolNode stands = node(false);
        stands.step(new LocalInput.Campaign());
        assertThat(told).containsExactly("election 2");
        ProtocolNode leads = leader();
        leads.step(Solo.ack(2, 2, 1));
        leads.step(new LocalInput.Read(1));
        assertThat(told).containsExactly("round 1");
    }
}
