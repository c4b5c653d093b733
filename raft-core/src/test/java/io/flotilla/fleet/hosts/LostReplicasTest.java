package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.Fleet.HOSTS;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.fleet.Fleet;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.DamagedStateException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host that has lost replicas is unready while their groups wait for it, and no longer. */
@Tag("slow")
class LostReplicasTest {
    /** Group 1 is on h1 to h3, which are the only placement hosts. */
    private static Fleet placed() {
        Fleet fleet = Fleet.blocking(ON_DISK, (host, config) -> config.placement(true));
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        for (String hostId : HOSTS) {
            fleet.stage.host(hostId).placement().bootstrap(HOSTS);
            hosts.put(hostId, new PlacementConfig.Host("", "", false));
        }
        fleet.await(fleet.host(1).placement().update(PlacementConfig.of(1, 2, 3, hosts), TIMEOUT));
        fleet.create(1, 3).write(1);
        return fleet;
    }

    private static void configure(Fleet fleet, UnaryOperator<PlacementConfig> change) {
        Placement placement = fleet.host(1).placement();
        PlacementConfig current = requireNonNull(fleet.await(placement.read(TIMEOUT)));
        fleet.await(placement.update(change.apply(current), TIMEOUT));
    }

    private static void pauseMoves(Fleet fleet) {
        configure(fleet, config -> config.withBalancing(new PlacementConfig.Balancing(0, 1, 4, Duration.ZERO)));
    }

    private static boolean isH3Ready(Fleet fleet) {
        return fleet.host(3).health().ready();
    }

    private static void assertH3StaysUnready(Fleet fleet) {
        assertThat(fleet.stage.runUntil(() -> isH3Ready(fleet), 10_000)).isFalse();
    }

    private static void wipeH3(Fleet fleet) {
        fleet.crash(3);
        fleet.stage.wipe("h3");
        fleet.disks.remove("h3/1");
        fleet.start(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void hostIsUnreadyWhilePlacementRebuildsItsReplicaInPlace(boolean restarts) {
        Fleet fleet = placed();
        fleet.compact(1, 2);
        fleet.stage.snapshots("h3").setFull(true); // the successor gets no further than its invitation
        fleet.disk("h3", 1).duringNextUpdate(() -> {
            throw new IllegalStateException("a bug");
        });
        fleet.write(1);
        fleet.until(() -> !isH3Ready(fleet));
        configure(fleet, config -> config.withBalancing(config.balancing().withReplaceAfter(Duration.ofSeconds(1))));

        fleet.until(() -> {
            assertThat(isH3Ready(fleet)).isFalse();
            return fleet.host(3).info().groups().stream().anyMatch(info -> info.groupId() == 1 && info.replicaId() > 3);
        });
        if (restarts) {
            fleet.stage.runFor(500);
            fleet.restart(3);
        }
        assertThat(fleet.stage.runUntil(() -> isH3Ready(fleet), 5_000)).isFalse();

        fleet.stage.snapshots("h3").setFull(false);
        fleet.until(() -> isH3Ready(fleet), 120_000);
        assertThat(fleet.host(3).reads().hasActiveVoter(1)).isTrue();
    }

    @Test
    void hostIsUnreadyFromTheRemovalOfItsDamagedReplicaUntilTheSuccessorVotes() {
        Fleet fleet = placed();
        fleet.compact(1, 2);
        fleet.disk("h3", 1).beforeSave = (files, stop) -> {
            throw new DamagedStateException("bad block");
        };
        fleet.failure(fleet.host(3).snapshot(1, TIMEOUT));
        assertThat(isH3Ready(fleet)).isTrue();
        configure(fleet, config -> config.withBalancing(config.balancing().withReplaceAfter(Duration.ofSeconds(1))));

        fleet.until(() -> fleet.host(3).info(1).replicaRole() == ReplicaRole.REMOVED, 120_000);
        fleet.stage.snapshots("h3").setFull(true);
        fleet.stage.runFor(50);
        assertThat(fleet.stage.runUntil(() -> isH3Ready(fleet), 5_000)).isFalse();
        fleet.stage.snapshots("h3").setFull(false);
        fleet.until(() -> isH3Ready(fleet), 120_000);
        assertThat(fleet.host(3).reads().hasActiveVoter(1)).isTrue();
    }

    @Test
    void hostOfADeletedReplicaIsReadyOnceTheGroupHasItsVotersElsewhere() {
        Fleet fleet = placed();
        pauseMoves(fleet);
        fleet.await(fleet.host(3).groups().stopReplica(1));
        fleet.await(fleet.host(3).groups().deleteReplica(1));
        assertH3StaysUnready(fleet);
        assertThat(fleet.host(3).health().problemsOf(ProblemKind.REPLICAS_LOST))
                .singleElement()
                .returns(1L, Problem::group)
                .asString()
                .contains("maxMoves");

        fleet.await(fleet.host(1).addMember(1, "h4", "", TIMEOUT));
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        fleet.until(() -> isH3Ready(fleet));
    }

    private static Fleet withReplicaDeletedOnH3() {
        Fleet fleet = placed();
        pauseMoves(fleet);
        fleet.await(fleet.host(3).groups().stopReplica(1));
        fleet.await(fleet.host(3).groups().deleteReplica(1));
        return fleet;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletedReplicaCountsWhileTheOtherMembersAreDownOrStarting(boolean starting) {
        Fleet fleet = withReplicaDeletedOnH3();
        for (String hostId : List.of("h1", "h2")) {
            fleet.stage.crash(hostId);
            if (starting) {
                fleet.stage.start(hostId);
            }
        }
        assertH3StaysUnready(fleet);

        List.of(1, 2).forEach(starting ? fleet::restart : fleet::start);
        assertH3StaysUnready(fleet);
    }

    @Test
    void deletedReplicaDoesNotCountOnceNoHostHasItsGroup() {
        Fleet fleet = withReplicaDeletedOnH3();
        for (int host = 1; host <= 2; host++) {
            fleet.await(fleet.host(host).groups().stopReplica(1));
            fleet.await(fleet.host(host).groups().deleteReplica(1));
        }
        fleet.until(() -> fleet.host(3).health().missingReplicas().isEmpty());
    }

    @Test
    void peerThatAcceptsConnectionsButNeverAnswersDoesNotKeepAWipedHostUnready() {
        Fleet fleet = placed();
        fleet.mute(3, 4);
        wipeH3(fleet);
        assertH3StaysUnready(fleet);
        fleet.until(() -> isH3Ready(fleet), 60_000);
        assertThat(fleet.host(3).reads().hasActiveVoter(1)).isTrue();
    }

    @Test
    void peerWithAHungStoreDoesNotKeepANewHostUnready() {
        Fleet fleet = placed();
        fleet.stage.hangStore("h4", true);
        fleet.start(5);
        fleet.until(() -> fleet.host(5).health().ready(), 60_000);
    }

    @Test
    void wipedHostStaysUnreadyWhileMostPeersAreSilent() {
        Fleet fleet = placed();
        List.of(1, 2).forEach(peer -> fleet.mute(3, peer));
        wipeH3(fleet);
        assertThat(fleet.stage.runUntil(() -> isH3Ready(fleet), 60_000)).isFalse();
    }

    @Test
    void briefLossOfThePeersThatWaitDoesNotEndTheWait() {
        Fleet fleet = placed();
        pauseMoves(fleet);
        wipeH3(fleet);
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        assertH3StaysUnready(fleet);

        fleet.stage.partition(List.of("h3"), List.of("h1", "h2"));
        assertH3StaysUnready(fleet);
        fleet.stage.heal();
        assertThat(fleet.stage.runUntil(() -> isH3Ready(fleet), 60_000)).isFalse();
    }

    @Test
    void lastAnswerOfAPeerThatStaysDownExpires() {
        Fleet fleet = new Fleet(ON_DISK).create(1, 4);
        fleet.start(5);
        fleet.await(fleet.host(1).addMember(1, "h5", "", TIMEOUT));
        wipeH3(fleet);
        fleet.stage.runFor(2_000);
        fleet.crash(5);
        fleet.await(fleet.host(1).addMember(1, "h3", "", TIMEOUT));
        fleet.until(() -> isH3Ready(fleet), 60_000);
    }

    @Test
    void wipedHostThatItsPeersRefuseIsUnready() {
        Fleet fleet = Fleet.ready(1, 1);
        fleet.crash(3);
        fleet.stage.wipe("h3");
        fleet.stage.start("h3");
        fleet.stage.runFor(1_000);

        assertH3StaysUnready(fleet);
        assertThat(fleet.host(3).health()).matches(found -> found.has(ProblemKind.REPLICAS_LOST));
        assertThat(fleet.host(3).health().missingReplicas())
                .singleElement()
                .asString()
                .contains("[h1, h2]");
    }

    @Test
    void outdatedReplicaThatAPeerHasNotStartedDoesNotCount() {
        Fleet fleet = new Fleet(ON_DISK).create(1, 4);
        fleet.crash(4);
        fleet.await(fleet.host(1).groups().removeMember(1, "h4", TIMEOUT));
        fleet.stage.start("h4");
        wipeH3(fleet);
        fleet.stage.runFor(2_000);
        assertH3StaysUnready(fleet);

        fleet.await(fleet.host(1).addMember(1, "h3", "", TIMEOUT));
        fleet.until(() -> isH3Ready(fleet));
    }

    @Test
    void groupCountsWhileNoPeerHasStartedIt() {
        Fleet fleet = new Fleet(ON_DISK).create(1, 3);
        for (String hostId : List.of("h1", "h2")) {
            fleet.stage.crash(hostId);
            fleet.stage.start(hostId);
        }
        wipeH3(fleet);
        fleet.stage.runFor(2_000);
        assertH3StaysUnready(fleet);
    }

    @Test
    void earlierDiskLossDoesNotMakeAHostWaitForAnotherGroup() {
        Fleet fleet = placed();
        wipeH3(fleet);
        fleet.until(() -> isH3Ready(fleet), 60_000);
        pauseMoves(fleet);
        fleet.create(2, 2).stage.runFor(2_000);

        fleet.restart(3);
        fleet.stage.runFor(5_000);
        assertThat(isH3Ready(fleet)).as(fleet.host(3)::status).isTrue();
    }

    @Test
    void endOfTheWaitIsStoredOnAHostWithoutReplicas() {
        Fleet fleet = placed();
        pauseMoves(fleet);
        configure(fleet, config -> config.withHost("h4", new PlacementConfig.Host("", "", false)));
        fleet.wipe(4);
        fleet.until(() -> fleet.host(4).health().ready());
        fleet.create(2, 2).stage.runFor(2_000);

        fleet.restart(4);
        fleet.stage.runFor(5_000);
        assertThat(fleet.host(4).health().ready()).as(fleet.host(4)::status).isTrue();
    }

    @Test
    void peerThatReturnsWithALostVoterBeginsAnotherWait() {
        Fleet fleet = new Fleet(ON_DISK).create(1, 3);
        List.of(1, 2).forEach(fleet::crash);
        wipeH3(fleet);
        fleet.stage.runFor(2_000);
        fleet.until(() -> isH3Ready(fleet));

        List.of(1, 2).forEach(fleet::start);
        fleet.until(() -> !isH3Ready(fleet));
        fleet.await(fleet.host(1).addMember(1, "h3", "", TIMEOUT));
        fleet.until(() -> isH3Ready(fleet));
    }

    @Test
    void hostWithPlacementDoesNotAdviseAManualAdditionBeforeItKnowsTheConfiguration() {
        Fleet fleet = placed();
        wipeH3(fleet);
        fleet.until(
                () -> {
                    assertThat(fleet.host(3).status()).doesNotContain("Without placement");
                    return isH3Ready(fleet);
                },
                60_000);
    }
}
