package io.flotilla.fleet.bootstrap;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Initial members that cannot become active by themselves. Group 1 runs, and 2 is new. */
@Tag("slow")
class InactiveMemberTest {
    private static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");

    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);

    private void bootstrap(Map<Long, String> members, int... hosts) {
        for (int host : hosts) {
            fleet.host(host)
                    .startReplica(
                            GroupConfig.founding(2, host, members),
                            fleet.disk("h" + host, 2).factory());
        }
    }

    private long write(int host) {
        return fleet.await(fleet.host(host).propose(2, COMMAND, TIMEOUT, Routing.FORWARD))
                .value();
    }

    private boolean hasReplica(int host) {
        return fleet.host(host).groups().recorded().stream().anyMatch(replica -> replica.groupId() == 2);
    }

    private void awaitActive(int host) {
        fleet.until(() -> hasReplica(host) && fleet.host(host).info(2).leader().isKnown());
    }

    @Test
    void wipedHostThatFirstBootstrapsAGroupWithANewHostIsRefused() {
        fleet.wipe(3);
        fleet.start(5);
        fleet.stage.runFor(2_000);
        bootstrap(Map.of(3L, "h3", 5L, "h5"), 3, 5);
        fleet.stage.runFor(5_000);
        fleet.restart(3);

        fleet.until(() -> fleet.host(1).health().has(ProblemKind.PEER_REFUSED));
        fleet.stage.runFor(2_000); // until h1 has noticed that the old connection is gone
        assertThat(requireNonNull(fleet.host(1).info().connections().get("h3")).connected())
                .isFalse();
    }

    @Test
    void wipedHostThatHasJoinedCanBootstrapAGroupWithANewHost() {
        fleet.rebuild(3);
        fleet.start(5);
        fleet.stage.runFor(2_000);
        bootstrap(Map.of(3L, "h3", 5L, "h5"), 3, 5);
        fleet.stage.runFor(5_000);
        assertThat(write(3)).isEqualTo(1);
        fleet.restart(3);

        assertThat(fleet.write(3).value()).isEqualTo(1);
    }

    /** h2 creates its replica before it meets the new store of h3, and h1 afterwards. */
    @ParameterizedTest
    @CsvSource({"1, 1", "1, 2", "1, 4", "2, 1", "2, 2"})
    void rejectedMemberCanBeAddedAgain(int leader, int caller) {
        fleet.stage.runFor(1_000);
        fleet.crash(3);
        bootstrap(MEMBERS, 2);
        fleet.stage.wipe("h3");
        fleet.start(3);
        fleet.stage.runFor(2_000);
        bootstrap(MEMBERS, 1, 3);
        fleet.until(() -> !hasReplica(3));
        fleet.await(fleet.host(1).transferLeadership(2, leader, TIMEOUT));

        fleet.await(fleet.host(caller).addMember(2, "h3", "", TIMEOUT));

        awaitActive(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void memberStartsAfterAnotherInitialMemberWasReplaced(boolean wasWiped) {
        if (wasWiped) {
            fleet.rebuild(3);
        }
        fleet.stage.runFor(2_000);
        fleet.crash(3);
        bootstrap(MEMBERS, 1, 2);
        fleet.await(fleet.host(1).transferLeadership(2, 1, TIMEOUT));
        MemberSpec voter = MemberSpec.voter("");
        fleet.await(fleet.host(1).reconfigure(2, Map.of("h1", voter, "h3", voter, "h4", voter), TIMEOUT));
        fleet.crash(2);
        fleet.start(3);
        fleet.stage.runFor(20_000);

        fleet.await(fleet.host(1).addMember(2, "h3", "", TIMEOUT));

        awaitActive(3);
    }

    @Test
    void groupThatWasStartedOnlyOnARebuiltHostWaitsForTheOtherMembers() {
        fleet.rebuild(3);
        bootstrap(MEMBERS, 3);
        fleet.stage.runFor(20_000);
        assertThat(hasReplica(1)).isFalse();

        bootstrap(MEMBERS, 1, 2);

        awaitActive(3);
    }

    /** The second store of h3 votes as replica 3. h5 joins while h3 is down, and so meets only its third store. */
    @Test
    void wipedHostNeverReturnsUnderItsOldReplicaId() {
        fleet.rebuild(3);
        bootstrap(MEMBERS, 1, 2, 3);
        fleet.await(fleet.host(1).transferLeadership(2, 1, TIMEOUT));
        write(3);
        fleet.crash(3);
        fleet.await(fleet.host(1).transferLeadership(2, 2, TIMEOUT));
        fleet.start(5);
        fleet.await(fleet.host(2).addMember(2, "h5", "", TIMEOUT));
        fleet.await(fleet.host(2).transferLeadership(2, 4, TIMEOUT));
        fleet.stage.wipe("h3");
        fleet.start(3);
        fleet.stage.runFor(2_000);

        fleet.await(fleet.host(5).addMember(2, "h4", "", TIMEOUT));
        fleet.stage.runFor(5_000);

        assertThat(hasReplica(3) ? fleet.host(3).info(2).replicaId() : 0).isNotEqualTo(3);

        fleet.await(fleet.host(5).addMember(2, "h3", "", TIMEOUT));
        assertThat(fleet.host(3).info(2).replicaId()).isGreaterThan(3);
    }

    @Test
    void placementReplacesAMemberThatWaitsForARemovedOne() {
        Fleet placed = new Fleet(StateMachineKind.IN_MEMORY, (host, config) -> config.placement(true)).create(1, 3);
        placed.crash(3);
        placed.stage.wipe("h3");
        placed.start(3);
        placed.stage.runFor(2_000);
        placed.crash(3);
        for (int host = 1; host <= 2; host++) {
            placed.host(host).startReplica(GroupConfig.founding(2, host, MEMBERS), placed.factory("h" + host, 2));
        }
        MemberSpec voter = MemberSpec.voter("");
        placed.await(placed.host(1).reconfigure(2, Map.of("h1", voter, "h3", voter, "h4", voter), TIMEOUT));
        placed.await(placed.host(1).transferLeadership(2, 1, TIMEOUT));
        placed.crash(2);
        placed.start(3);
        placed.host(3).startReplica(GroupConfig.founding(2, 3, MEMBERS), placed.factory("h3", 2));
        placed.host(1).placement().bootstrap(List.of("h1"));
        PlacementConfig.Host any = new PlacementConfig.Host("", "", false);
        placed.await(placed.host(1)
                .placement()
                .update(PlacementConfig.of(2, 1, 3, Map.of("h1", any, "h3", any, "h4", any)), TIMEOUT));
        placed.stage.runFor(20_000);
        assertThat(placed.host(3).info(2).replicaRole()).isEqualTo(ReplicaRole.WAITING);

        placed.until(() -> placed.host(3).reads().hasActiveVoter(2));
    }
}
