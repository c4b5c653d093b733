package io.flotilla.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.model.internal.Update;
import io.flotilla.schedules.DurableImage;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A leader reads entries from the log store for a member: the results, and events during the read. */
class RangeReadTest {
    /** Leads term 2; entries 1 to 3 are in the store alone, 4 is its own. Replica 2 needs all of them. */
    private static ProtocolNode reading() {
        return reading(1 << 20, 1 << 16);
    }

    private static ProtocolNode reading(int maxInflightBytes, int maxMessageBytes) {
        return reading(maxInflightBytes, 256, maxMessageBytes);
    }

    private static ProtocolNode reading(int maxInflightBytes, int maxInflightMessages, int maxMessageBytes) {
        RaftConfig config = new RaftConfig(
                ProtocolCluster.config(1).key(),
                Solo.UID,
                Solo.TIMEOUT,
                false,
                true,
                maxInflightBytes,
                maxInflightMessages,
                maxMessageBytes,
                1 << 16);
        ProtocolNode leader = Solo.lead(config, 3, 0, 2, 1, 1, 1);
        leader.step(Solo.reject(2, 2, 3, 0, 0));
        leader.step(Solo.ack(2, 2, 0));
        leader.takeSent();
        assertThat(leader.ranges()).extracting(Update.RangeWanted::low).containsExactly(1L);
        return leader;
    }

    private static void commitAll(ProtocolNode leader) {
        leader.step(Solo.ack(3, 2, 4));
        leader.apply(4);
        leader.takeSent();
    }

    @Test
    void aRangeThatTheStoreDoesNotHaveIsTriedAgainAfterAHeartbeat() {
        ProtocolNode leader = reading();
        leader.step(new LocalInput.RangeRead(2, 1, List.of()));
        assertThat(leader.takeSent()).isEmpty();
        assertThat(leader.raft().obstacles(0)).contains(new Obstacle.Probing(2, "PROBE match 0 next 1 paused"));
        leader.step(new LocalInput.HeartbeatDue());
        leader.takeSent();
        leader.step(Solo.answer(2, 2, 0));
        assertThat(Solo.sentTo(2, leader, Replicate.class))
                .singleElement()
                .matches(probe -> probe.previousIndex() == 0 && probe.blocks().isEmpty());
    }

    @Test
    void aRangeThatWasCompactedMeanwhileNeedsASnapshot() {
        ProtocolNode leader = reading();
        List<EntryBlock> blocks = leader.disk().read(1, 4, 1 << 20);
        commitAll(leader);
        leader.step(new LocalInput.Compact(2));
        leader.step(new LocalInput.RangeRead(2, 1, blocks));
        assertThat(Solo.sentTo(2, leader, Replicate.class)).isEmpty();
        assertThat(leader.raft().obstacles(0)).contains(new Obstacle.NeedsSnapshot(2, 0, 3));
    }

    @Test
    void compactedRangeIsNotRequested() {
        ProtocolNode leader = Solo.leader(3, 2, 1, 1, 1);
        leader.step(Solo.reject(2, 2, 3, 0, 0));
        commitAll(leader);
        leader.step(new LocalInput.Compact(2));
        leader.step(Solo.ack(2, 2, 0));
        assertThat(leader.ranges()).isEmpty();
        assertThat(leader.raft().obstacles(0)).contains(new Obstacle.NeedsSnapshot(2, 0, 3));
    }

    @Test
    void ackDuringARangeReadAdvancesTheNextRead() {
        ProtocolNode leader = reading();
        leader.step(Solo.ack(2, 2, 2));
        assertThat(leader.ranges()).extracting(Update.RangeWanted::low).containsExactly(1L, 3L);
        leader.readRange();
        assertThat(Solo.sentTo(2, leader, Replicate.class))
                .as("nobody waits for it")
                .isEmpty();
        leader.readRange();
        assertThat(Solo.sentTo(2, leader, Replicate.class))
                .extracting(Replicate::previousIndex)
                .containsExactly(2L, 3L);
        ProtocolNode all = reading();
        all.step(Solo.ack(2, 2, 4));
        assertThat(all.ranges()).hasSize(1);
        assertThat(all.raft().obstacles(0).toString()).doesNotContain("member=2");
    }

    @Test
    void ackOfTheFirstEntryBeingReadAdvancesTheNextRead() {
        ProtocolNode leader = reading();
        leader.step(Solo.ack(2, 2, 1));
        assertThat(leader.ranges()).extracting(Update.RangeWanted::low).containsExactly(1L, 2L);
    }

    @Test
    void rangeIsSentInMessagesFilledToTheirLimit() {
        int two = 2 * DurableImage.entry(Solo.UID, 1, 1).length();
        for (int limit : new int[] {two - 1, two, two + 1}) {
            ProtocolNode leader = reading(1 << 20, limit);
            leader.readRange();
            assertThat(Solo.sentTo(2, leader, Replicate.class))
                    .as("up to %d bytes", limit)
                    .extracting(Replicate::previousIndex)
                    .containsExactly(limit < two ? new Long[] {0L, 1L, 2L, 3L} : new Long[] {0L, 2L, 3L});
        }
    }

    @Test
    void rangeReadSizeIsTheFreeWindowButAtLeastOneMessage() {
        int one = DurableImage.entry(Solo.UID, 1, 1).length();
        ProtocolNode roomy = reading(10 * one, one);
        assertThat(roomy.ranges().getFirst().maxBytes()).isEqualTo(10 * one);
        roomy.step(new LocalInput.RangeRead(2, 1, roomy.disk().read(1, 2, one)));
        assertThat(roomy.ranges().getLast())
                .as("what is left after the first entry")
                .isEqualTo(new Update.RangeWanted(2, 2, 4, 9 * one));
        ProtocolNode narrow = reading(one + 1, one);
        narrow.step(new LocalInput.RangeRead(2, 1, narrow.disk().read(1, 2, one)));
        assertThat(narrow.ranges().getLast()).isEqualTo(new Update.RangeWanted(2, 2, 4, one));
    }

    @Test
    void rangeLargerThanTheWindowIsReadInParts() {
        int one = DurableImage.entry(Solo.UID, 1, 1).length();
        ProtocolNode leader = reading(1 << 20, 2, one);
        leader.readRange();
        assertThat(Solo.sentTo(2, leader, Replicate.class))
                .extracting(Replicate::previousIndex)
                .containsExactly(0L, 1L);
        assertThat(leader.ranges()).as("nothing more is under way").isEmpty();
        leader.step(Solo.ack(2, 2, 1));
        assertThat(leader.ranges()).extracting(Update.RangeWanted::low).containsExactly(3L);
        leader.readRange();
        assertThat(Solo.sentTo(2, leader, Replicate.class))
                .extracting(Replicate::previousIndex)
                .containsExactly(2L);
    }

    @Test
    void appendEntriesCarriesTheCommitIndex() {
        ProtocolNode leader = Solo.leader(3, 1);
        leader.step(Solo.ack(2, 1, 1));
        assertThat(leader.raft().commitLagging()).isTrue();
        Solo.propose(leader);
        assertThat(leader.raft().commitLagging()).as("it rode on the entries").isFalse();
    }

    @Test
    void emptyProbeConveysNoCommitBeyondTheProbedIndex() {
        ProtocolNode leader = Solo.leader(3, 2, 1, 1, 1);
        leader.step(Solo.ack(3, 2, 4));
        leader.step(new LocalInput.CommitDue());
        leader.step(Solo.reject(2, 2, 3, 0, 0));
        assertThat(leader.raft().commitLagging()).isFalse();
        leader.step(Solo.ack(2, 2, 2));
        assertThat(leader.raft().commitLagging())
                .as("2 has two entries and knows of none that it is committed")
                .isTrue();
    }
}
