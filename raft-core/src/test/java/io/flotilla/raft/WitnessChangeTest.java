package io.flotilla.raft;

import static io.flotilla.schedules.ProtocolCluster.ELECTION_TIMEOUT_NS;
import static io.flotilla.schedules.ProtocolCluster.GROUP_UID;
import static io.flotilla.schedules.ProtocolCluster.stores;
import static io.flotilla.schedules.ProtocolCluster.voters;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.GroupFeatures;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.model.internal.Message;
import io.flotilla.schedules.Checks;
import io.flotilla.schedules.DurableImage;
import io.flotilla.schedules.ProtocolCluster;
import io.flotilla.schedules.ProtocolNode;
import io.flotilla.testkit.SeededRandom;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Full replicas 1 and 2, and witness 3. */
class WitnessChangeTest {
    /** Too large to share a message with a membership entry. */
    private static final String LARGE_COMMAND = "x".repeat(70_000);

    private final ProtocolCluster cluster = new ProtocolCluster();

    WitnessChangeTest() {
        Membership membership = new Membership(
                        new TreeMap<>(Map.of(1L, "host-1", 2L, "host-2")),
                        new TreeMap<>(),
                        new TreeMap<>(Map.of(3L, "host-3")),
                        new TreeSet<>())
                .withFeatures(new GroupFeatures(GroupFeatures.WITNESSES, 0, false));
        for (long id = 1; id <= 3; id++) {
            cluster.add(new ProtocolNode(
                    ProtocolCluster.config(id),
                    membership,
                    new DurableImage(GROUP_UID),
                    new SeededRandom(id),
                    Checks.NONE));
        }
    }

    /** The leader, 1, stops being a voter, and its handover is lost. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void remainingFullVoterCanWinAfterTheLeaderLeaves(boolean staysAsLearner) {
        cluster.campaign(1);
        RaftNode leader = cluster.node(1).raft();
        SortedMap<String, MemberSpec> target = voters(2);
        target.put("host-3", MemberSpec.witness(""));
        if (staysAsLearner) {
            target.put("host-1", MemberSpec.learner(""));
        }
        cluster.lose(message -> message instanceof Message.TimeoutNow);
        cluster.node(1).step(new LocalInput.Reconfigure(target, stores(1, 2, 3)));
        runUntil(leader::isTransferring);

        cluster.lose(message -> message instanceof Message.Replicate && message.to() == 2);
        runUntil(() -> !leader.membership().isJoint());
        cluster.propose(1, LARGE_COMMAND);
        cluster.run(2 * ELECTION_TIMEOUT_NS); // replica 2 no longer counts as keeping up
        cluster.lose(message -> message.to() == 2 && hasCommands(message));
        runUntil(() -> leader.role() != RoleKind.LEADER);
        cluster.isolate(1);
        cluster.run(5 * ELECTION_TIMEOUT_NS);

        assertThat(cluster.node(2).raft().role()).isEqualTo(RoleKind.LEADER);
        assertThat(cluster.node(2).raft().hasCommittedInTerm()).isTrue();
    }

    @Test
    void witnessWaitsForTheSecondCopyUntilThatReplicaFallsBehind() {
        cluster.campaign(1);
        cluster.run(2 * ELECTION_TIMEOUT_NS);
        cluster.isolate(2);
        cluster.propose(1, "x");
        long index = cluster.node(1).raft().lastIndex();
        cluster.run(ELECTION_TIMEOUT_NS / 2);
        assertThat(cluster.node(3).raft().lastIndex()).isLessThan(index);

        cluster.run(ELECTION_TIMEOUT_NS);
        assertThat(cluster.node(1).raft().commitIndex()).isEqualTo(index);
        assertThat(cluster.node(3).disk().blockAt(index).kind()).isEqualTo(EntryKind.EMPTY);
    }

    private static boolean hasCommands(Message message) {
        return message instanceof Message.Replicate append
                && append.blocks().stream().anyMatch(block -> block.kind() == EntryKind.COMMAND);
    }

    private void runUntil(BooleanSupplier condition) {
        for (int i = 0; i < 100 && !condition.getAsBoolean(); i++) {
            cluster.run(ProtocolCluster.HEARTBEAT_NS);
        }
        assertThat(condition.getAsBoolean()).isTrue();
    }
}
