package io.flotilla.fleet.membership;

import static io.flotilla.fleet.Fleet.SHORT;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The log on h1 ends in an uncommitted membership that gives replica id 4 to h4. The group gives that id to h5, or to a
 * new store on h4.
 */
@Tag("slow")
class ReassignedIdTest {
    private static final MemberSpec VOTER = MemberSpec.voter("");

    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);

    private void reassignIdTo(int host) {
        fleet.start(5);
        fleet.create(2, 5);
        long index = fleet.write(1).index();
        fleet.stage.runFor(1_000);
        // Lose the messages of h1 after its quorum confirmation, but before it appends the entry.
        fleet.stage.setDelays(50);
        var unused = fleet.host(1).addMember(1, "h4", "", SHORT);
        fleet.stage.runFor(75);
        List.of("h2", "h3").forEach(peer -> fleet.stage.setLoss("h1", peer, 100));
        fleet.stage.runFor(500);
        assertThat(fleet.host(1).info(1).lastIndex()).isEqualTo(index + 1);
        assertThat(fleet.host(2).info(1).lastIndex()).isEqualTo(index);
        fleet.await(fleet.host(1).groups().stopReplica(1));
        List.of("h2", "h3").forEach(peer -> fleet.stage.setLoss("h1", peer, 0));
        fleet.wipe(4);
        fleet.await(fleet.host(2).addMember(1, "h" + host, "", TIMEOUT));
        fleet.await(fleet.host(2).transferLeadership(1, 4, TIMEOUT));
    }

    private void startStaleReplica() {
        fleet.host(1).startReplica(1, fleet.factory("h1", 1));
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void removedReplicaAcceptsTheRemovalNotice(int host) {
        reassignIdTo(host);
        fleet.await(fleet.host(host).reconfigure(1, Map.of("h" + host, VOTER), TIMEOUT));
        fleet.stage.runFor(10_000);

        startStaleReplica();

        fleet.until(() -> !fleet.disks.containsKey("h1/1"));
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void memberFollowsTheLeader(int host) {
        reassignIdTo(host);
        long index = fleet.write(host).index();

        startStaleReplica();

        fleet.until(() -> fleet.host(1).info(1).appliedIndex() >= index);
        assertThat(fleet.host(1).leader(1).hostId()).isEqualTo("h" + host);
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void memberVotesForTheOnlyPossibleLeader(int host) {
        reassignIdTo(host);
        fleet.await(fleet.host(host).groups().removeMember(1, "h3", TIMEOUT));
        fleet.crash(2);
        fleet.stage.runFor(10_000);

        startStaleReplica();

        fleet.write(host);
        assertThat(fleet.count(1)).isEqualTo(2L);
    }
}
