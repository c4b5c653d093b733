package io.flotilla.fleet.bootstrap;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.RecordedReplica;
import io.flotilla.Routing;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.Member;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Initial members on h1 to h3 whose host was wiped, or that the creator never started. Group 1 runs, and 2 is new. */
@Tag("slow")
class InitialMemberTest {
    private static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");

    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);

    private void wipe(int host) {
        fleet.crash(host);
        fleet.stage.wipe("h" + host);
        fleet.start(host);
    }

    private void rebuild(int host) {
        wipe(host);
        fleet.stage.runFor(2_000);
        fleet.await(fleet.host(1).addMember(1, "h" + host, "", TIMEOUT));
    }

    private void bootstrap(long group, int... hosts) {
        for (int host : hosts) {
            fleet.host(host)
                    .startReplica(
                            GroupConfig.founding(group, host, MEMBERS),
                            fleet.disk("h" + host, group).factory());
        }
    }

    private long write(int host, long group) {
        return fleet.await(fleet.host(host).propose(group, COMMAND, TIMEOUT, Routing.FORWARD))
                .value();
    }

    private List<Long> groupsOn(int host) {
        return fleet.host(host).groups().recorded().stream()
                .map(RecordedReplica::groupId)
                .toList();
    }

    private void awaitCopy(int host, long group, long count) {
        NodeHost node = fleet.host(host);
        fleet.until(() -> groupsOn(host).contains(group)
                && node.info(group).leader().isKnown()
                && node.info(group).status().equals("ok")
                && Long.valueOf(count).equals(node.staleRead(group, "count")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rebuiltHostsBootstrapANewGroupAndRestartWithAMajority(boolean restartFirst) {
        rebuild(2);
        rebuild(3);
        if (restartFirst) {
            fleet.stage.runFor(2_000);
            IntStream.rangeClosed(1, 3).forEach(fleet::restart);
        }
        bootstrap(2, 3, 2, 1);
        assertThat(write(3, 2)).isEqualTo(1);
        awaitCopy(2, 2, 1);
        awaitCopy(3, 2, 1);

        IntStream.rangeClosed(1, 3).forEach(fleet::crash);
        fleet.start(1);
        fleet.start(3);
        assertThat(write(3, 2)).isEqualTo(2);
    }

    @Test
    void rebuiltInitialMemberIsNotLostAndLeadsAHostThatKnewItsFormerStore() {
        fleet.stage.runFor(1_000);
        rebuild(3);
        bootstrap(2, 1, 2, 3);
        fleet.await(fleet.host(3).ready(2, TIMEOUT));
        fleet.await(fleet.host(1).transferLeadership(2, 3, TIMEOUT));
        for (int i = 0; i < 3; i++) { // the new member gets the initial membership in a message of its own
            fleet.await(fleet.host(3).propose(2, new byte[900_000], TIMEOUT, Routing.FORWARD));
        }

        Membership members = fleet.await(fleet.host(1).addMember(2, "h4", "", TIMEOUT));

        assertThat(members.voters()).containsOnlyKeys(1L, 2L, 3L, 4L);
        awaitCopy(4, 2, 3);
    }

    @Test
    void rebuiltHostIsStillAcceptedWhenItHasOnlyInitialMembersLeft() {
        rebuild(3);
        fleet.host(3)
                .startReplica(
                        GroupConfig.founding(2, 1, Map.of(1L, "h3")),
                        fleet.disk("h3", 2).factory());
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", TIMEOUT));
        fleet.until(() -> !groupsOn(3).contains(1L));
        fleet.restart(3);

        fleet.await(fleet.host(1).addMember(1, "h3", "", TIMEOUT));
    }

    @Test
    void wipedHostThatBootstrapsAgainGivesUpItsOldIdAndCanJoin() {
        fleet.write(1);
        wipe(3);
        bootstrap(1, 3);
        fleet.until(() -> groupsOn(3).isEmpty());

        assertThat(fleet.await(fleet.host(1).addMember(1, "h3", "", TIMEOUT)).voters())
                .containsOnlyKeys(1L, 2L, 4L);
        awaitCopy(3, 1, 1);
    }

    @Test
    void rejectedInitialMemberIsNoSecondClusterWhenItsPeersAreWipedLater() {
        fleet.write(1);
        // The peers dial first, so their handshakes tell h3 that it had a former store.
        fleet.stage.setPeerAddresses("h3", Map.of());
        wipe(3);
        fleet.stage.runFor(2_000);
        bootstrap(1, 3);
        fleet.until(() -> groupsOn(3).isEmpty());

        // Both now record the new store of h3 as its first, as the hosts of a second cluster would.
        wipe(1);
        wipe(2);
        fleet.stage.runFor(5_000);

        assertThat(fleet.host(3).health().live()).isTrue();
    }

    @Test
    void wipedHostStopsWaitingForInitialMembersThatAreGone() {
        fleet.await(fleet.host(1).reconfigure(1, Map.of("h4", MemberSpec.voter("")), TIMEOUT));
        fleet.crash(1);
        fleet.crash(2);
        wipe(3);
        bootstrap(1, 3);

        fleet.until(() -> groupsOn(3).isEmpty());
    }

    /** h1 binds group 2 to the new store of h3, but h2 has committed an entry with the former one. */
    @Test
    void memberThatStartsLateCannotAdmitAWipedOneByItself() {
        fleet.mute(1, 2);
        fleet.mute(1, 3);
        bootstrap(2, 2, 3);
        write(2, 2);
        fleet.crash(2);
        fleet.stage.heal();
        wipe(3);
        fleet.stage.runFor(2_000);
        bootstrap(2, 1, 3);
        fleet.stage.runFor(20_000);
        assertThat(fleet.host(1).leader(2).isKnown()).isFalse();
        assertThat(fleet.host(3)
                        .health()
                        .problemsOf(ProblemKind.AWAITING_MEMBERS)
                        .toString())
                .contains("[h2]");

        fleet.start(2);
        fleet.until(() -> groupsOn(3).isEmpty());
        fleet.await(fleet.host(2).transferLeadership(2, 1, TIMEOUT));
        Membership members = fleet.await(fleet.host(1).addMember(2, "h4", "", TIMEOUT));
        assertThat(members.members()).extractingByKey(3L).returns(0L, Member::storeIncarnation);
        assertThat(write(1, 2)).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void destroyDeletesAReplicaThatWaits(boolean missesTheNotice) {
        rebuild(3);
        bootstrap(2, 1, 2);
        fleet.stage.setLoss("h3", "h1", 100); // its queries are lost
        bootstrap(2, 3);
        write(1, 2);
        if (missesTheNotice) {
            fleet.crash(3);
        }
        fleet.await(fleet.host(1).groups().destroy(2, TIMEOUT));
        if (missesTheNotice) {
            fleet.stage.runFor(1_000);
            fleet.start(3);
        }

        fleet.until(() -> groupsOn(3).equals(List.of(1L)));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void membersThatTheCreatorNeverStartedAreStartedByTheirResolvers(int started) {
        bootstrap(2, IntStream.rangeClosed(1, started).toArray());
        write(1, 2);
        awaitCopy(3, 2, 1);

        bootstrap(2, 3); // the creator was only slow
        assertThat(fleet.host(3).info(2).replicaId()).isEqualTo(3);
    }

    @Test
    void memberWhoseHostWasDownIsStartedWhileTheGroupSleeps() {
        fleet.crash(3);
        bootstrap(2, 1, 2);
        write(1, 2);
        fleet.stage.runFor(30_000);
        fleet.start(3);

        awaitCopy(3, 2, 1);
    }

    /** The connection stays open and h3's pulses arrive, so the leader's host sees no fault end. */
    @ParameterizedTest
    @ValueSource(ints = {20_000, 200_000})
    void memberThatMissedEveryMessageIsStartedWhileTheGroupSleeps(int lossMs) {
        for (int host = 1; host <= 3; host++) {
            fleet.restart(host);
        }
        fleet.stage.runFor(20_000);
        fleet.stage.setLoss("h1", "h3", 100);
        fleet.stage.setLoss("h2", "h3", 100);
        bootstrap(2, 1, 2);
        write(1, 2);
        fleet.stage.runFor(lossMs);
        assertThat(groupsOn(3)).containsExactly(1L);
        fleet.stage.setLoss("h1", "h3", 0);
        fleet.stage.setLoss("h2", "h3", 0);
        fleet.stage.runFor(60_000);

        awaitCopy(3, 2, 1);
    }
}
