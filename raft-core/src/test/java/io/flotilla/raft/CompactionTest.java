package io.flotilla.raft;

import static io.flotilla.raft.Solo.GROUP;
import static io.flotilla.raft.Solo.UID;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.EntryBlock;
import io.flotilla.model.LogWrite;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message.Replicate;
import io.flotilla.schedules.ProtocolNode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Compaction removes exactly the requested entries from the log and from memory. */
class CompactionTest {
    private static boolean isInMemory(ProtocolNode node, long index) {
        return node.raft().collect(index, index + 1, new ArrayList<>());
    }

    @Test
    void theFirstEntryAloneCanBeCompacted() {
        ProtocolNode node = Solo.follower(3, 1, 1, 1);
        node.step(Solo.heartbeat(2, 1, 2));
        node.apply(2);
        node.step(new LocalInput.Compact(1));
        assertThat(node.raft().firstIndex()).isEqualTo(2);
        assertThat(node.writes())
                .singleElement()
                .extracting(LogWrite::compactTo)
                .isEqualTo(1L);
        node.step(new LocalInput.Compact(1));
        assertThat(node.writes()).as("once").hasSize(1);
    }

    @Test
    void compactedEntriesLeaveMemoryEvenIfAMemberLacksThem() {
        ProtocolNode leader = Solo.leader(3, 1);
        leader.step(Solo.ack(2, 1, 1));
        for (int i = 0; i < 3; i++) {
            Solo.propose(leader);
            leader.sync();
        }
        leader.step(Solo.ack(3, 1, 4));
        leader.apply(4);
        assertThat(isInMemory(leader, 2)).as("for replica 2").isTrue();
        leader.step(new LocalInput.Compact(3));
        assertThat(isInMemory(leader, 2)).isFalse();
        assertThat(isInMemory(leader, 3)).isFalse();
        assertThat(isInMemory(leader, 4)).isTrue();
    }

    /** Otherwise a member that is down for long would keep entries in memory that the others no longer need. */
    @Test
    void nothingStaysInMemoryForAMemberThatNeedsASnapshot() {
        ProtocolNode leader = Solo.leader(3, 2, 1, 1);
        leader.step(Solo.ack(2, 2, 3));
        leader.apply(3);
        leader.step(new LocalInput.Compact(3));
        Solo.propose(leader);
        leader.sync();
        leader.sync();
        leader.step(Solo.ack(2, 2, 4));
        leader.apply(1);
        assertThat(isInMemory(leader, 4)).as("for replica 3").isTrue();
        leader.step(Solo.reject(3, 2, 2, 0, 0));
        assertThat(leader.raft().obstacles(0))
                .anyMatch(each -> each instanceof Obstacle.NeedsSnapshot needs && needs.member() == 3);
        assertThat(isInMemory(leader, 4)).isFalse();
    }

    @Test
    void partlyCompactedBlockIsAppendedAfterTheCommitIndex() {
        ProtocolNode node = Solo.follower(3, 1, 1, 1, 1);
        node.step(Solo.heartbeat(2, 1, 3));
        node.apply(3);
        node.step(new LocalInput.Compact(3));
        EntryBlockBuilder builder = new EntryBlockBuilder();
        for (int i = 2; i <= 5; i++) {
            builder.add(EntryKind.COMMAND, new byte[1]);
        }
        node.step(new Replicate(GROUP, UID, 2, 1, 1, 1, 1, 3, List.of(builder.build(2, 1, UID))));
        assertThat(node.raft().lastIndex()).isEqualTo(5);
        assertThat(node.writes().getLast().blocks())
                .singleElement()
                .extracting(EntryBlock::firstIndex)
                .isEqualTo(4L);
    }
}
