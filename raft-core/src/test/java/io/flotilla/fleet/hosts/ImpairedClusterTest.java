package io.flotilla.fleet.hosts;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.HostHealth;
import io.flotilla.ProblemKind;
import io.flotilla.Problems;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.testkit.InMemoryDisk;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restarts, rebuilds and restores in clusters that are not quite healthy. */
@Tag("slow")
class ImpairedClusterTest {
    private static Fleet plain() {
        Fleet fleet = Fleet.blocking(ON_DISK, (host, config) -> {}).create(1, 3);
        fleet.write(1);
        return fleet;
    }

    private static void failReplicaOnH3(Fleet fleet) {
        fleet.disk("h3", 1).duringNextUpdate(() -> {
            throw new IllegalStateException("bug");
        });
        fleet.write(1);
        fleet.until(() -> !fleet.host(3).health().ready());
    }

    private static boolean succeeds(Fleet fleet, CompletableFuture<?> future) {
        return fleet.await(future.handle((value, cause) -> cause == null));
    }

    /** Follows the manual for h2, and requires that the group still writes if h2 was allowed to stop. */
    private static void assertStopOfH2IsRefusedOrSafe(Fleet fleet) {
        assertThat(fleet.await(fleet.host(2).drain(TIMEOUT))).isEmpty();
        if (fleet.await(fleet.host(2).checkStop(TIMEOUT)).isEmpty()) {
            String before = fleet.host(1).status() + "\nh3: " + fleet.host(3).health();
            fleet.crash(2);
            assertThat(succeeds(fleet, fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD)))
                    .as("a write after checkStop was empty; h1: %s", before)
                    .isTrue();
        }
    }

    /** The hosts h1 to h4 list only {@code listed}. Returns all addresses. */
    private static Map<String, String> listOnly(Fleet fleet, String... listed) {
        Map<String, String> all = new TreeMap<>(fleet.host(1).addresses());
        for (int host = 1; host <= 4; host++) {
            fleet.stage.setPeerAddresses("h" + host, only(all, listed));
            fleet.restart(host);
        }
        return all;
    }

    private static Map<String, String> only(Map<String, String> book, String... hosts) {
        Map<String, String> kept = new TreeMap<>(book);
        kept.keySet().retainAll(List.of(hosts));
        return kept;
    }

    @ParameterizedTest
    @ValueSource(strings = {"store", "throws", "hangs", "cut", "mute"})
    void impairedVoterDoesNotCount(String fault) {
        Fleet fleet = plain();
        switch (fault) {
            case "store" -> fleet.stage.hangStore("h3", true);
            case "throws" -> failReplicaOnH3(fleet);
            case "hangs" -> fleet.disk("h3", 1).duringNextUpdate(() -> fleet.stage.block("h3", 100_000));
            case "cut" -> fleet.stage.partition(List.of("h1"), List.of("h3"));
            default -> fleet.stage.setLoss("h3", "h1", 100);
        }
        fleet.write(1);
        fleet.stage.runFor(30_000);
        assertStopOfH2IsRefusedOrSafe(fleet);
    }

    @Test
    void clientDoesNotWriteToAWipedFounderThatItMetBeforeTheBootstrap() {
        Fleet fleet = new Fleet(IN_MEMORY);
        listOnly(fleet, "h1", "h2", "h3");
        fleet.create(1, 1);
        fleet.await(fleet.host(1).addMember(1, "h2", "", TIMEOUT));
        fleet.await(fleet.host(1).addMember(1, "h3", "", TIMEOUT));
        for (int i = 0; i < 5; i++) {
            fleet.write(4);
        }
        fleet.stage.runFor(3_000);
        List.of(2, 3).forEach(fleet::crash);
        fleet.disks.remove("h1/1");
        fleet.wipe(1);
        fleet.host(1).startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), fleet.factory("h1", 1));
        fleet.stage.runFor(20_000);

        boolean acknowledged = succeeds(fleet, fleet.host(4).propose(1, COMMAND, TIMEOUT, Routing.FORWARD));
        String health = fleet.host(1).health().toString();
        List.of(2, 3).forEach(fleet::start);
        fleet.stage.runFor(10_000);
        assertThat(fleet.count(2)).as(health).isEqualTo(acknowledged ? 6L : 5L);
    }

    private static Fleet withWithdrawnRebuild() {
        Fleet fleet = plain();
        fleet.stage.runFor(30_000);
        fleet.verifyState(2);
        fleet.stage.hangStore("h2", true);
        var unused = fleet.host(3).groups().rebuild(1, Fleet.MEDIUM);
        fleet.until(() -> fleet.host(1).info(1).membership().isChanging());
        fleet.until(() -> !fleet.host(1).info(1).membership().isChanging());
        fleet.crash(2);
        fleet.stage.runFor(30_000);
        return fleet;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withdrawnRebuildIsReportedButLeavesItsHostReady(boolean restarts) {
        Fleet fleet = withWithdrawnRebuild();
        if (restarts) {
            fleet.restart(3);
            fleet.stage.runFor(10_000);
        }
        assertThat(fleet.host(3).health().ready()).as(fleet.host(3)::status).isTrue();
        assertThat(fleet.host(3).health()).matches(found -> Problems.names(found, ProblemKind.REBUILDING, 1));

        fleet.start(2);
        fleet.until(() -> !fleet.host(3).health().ready(), 120_000);
        fleet.until(() -> fleet.host(3).health().ready(), 120_000);
        assertThat(fleet.host(3).info(1).replicaId()).isGreaterThan(3);
    }

    @Test
    void rebuildLeavesTheOperatorsRemovalAloneAfterARestart() {
        Fleet fleet = withWithdrawnRebuild();
        fleet.crash(3);
        fleet.start(2);
        fleet.await(fleet.host(1).groups().removeMember(1, "h3", Fleet.LONG));
        fleet.start(3);
        fleet.stage.runFor(60_000);

        assertThat(fleet.host(1).info(1).membership().hasHost("h3")).isFalse();
        assertThat(fleet.host(3).health().ready()).isTrue();
        assertThat(fleet.host(3).health().problemsOf(ProblemKind.REBUILDING)).isEmpty();
    }

    @Test
    void rebuildLeavesTheOperatorsRemovalAlone() {
        Fleet fleet = withWithdrawnRebuild();
        fleet.start(5);
        fleet.disk("h1", 1).beforeSave = (files, stop) -> fleet.stage.block("h1", 8_000);
        MemberSpec voter = new MemberSpec(MemberRole.VOTER, "");
        var change = fleet.host(1).groups().reconfigure(1, Map.of("h1", voter, "h4", voter, "h5", voter), Fleet.LONG);
        fleet.stage.runFor(120_000);
        assertThat(fleet.host(1).info(1).membership().voters().values())
                .as("%s", change)
                .containsExactlyInAnyOrder("h1", "h4", "h5");
    }

    @Test
    void declinedSuccessorDoesNotKeepItsHostUnready() {
        Fleet fleet = plain();
        fleet.stage.runFor(30_000);
        fleet.stage.snapshots("h3").setFull(true);
        fleet.failure(fleet.host(3).groups().rebuild(1, Fleet.MEDIUM));
        fleet.crash(3);
        assertThat(fleet.stage.start("h3").groups().startAll(group -> null)).isEmpty();
        fleet.stage.runFor(60_000);
        assertThat(fleet.host(3).health().ready()).as(fleet.host(3).status()).isTrue();
    }

    @Test
    void reenabledHostWithoutAddressesStaysAwayFromTheFormerCluster() {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
        fleet.write(1);
        fleet.stage.runFor(1_000);
        fleet.crash(3);
        InMemoryDisk copy = fleet.stage.disk("h3").copy();
        fleet.start(3);
        fleet.stage.runFor(3_000);
        fleet.crash(3);
        fleet.stage.restore("h3", copy);
        fleet.start(3);
        fleet.until(() -> !fleet.host(3).health().live());
        fleet.stage.runFor(1_000);
        fleet.crash(3);
        try (StoppedHost stopped = fleet.stage.stopped("h3")) {
            stopped.repair(stopped.plan(1));
            stopped.reenable();
        }
        fleet.stage.setPeerAddresses("h3", Map.of());
        fleet.stage.setListenAddress("h3", "h3:9");
        fleet.start(3);
        fleet.stage.runFor(10_000);
        assertThat(fleet.host(3).health().live()).as(fleet.host(3).status()).isTrue();
        assertThat(fleet.count(3)).isEqualTo(1L);
    }

    @Test
    void hostThatIsUnreadyForASteadyLagSaysSo() {
        Fleet fleet = plain();
        fleet.start(5);
        slowDown(fleet);
        for (int i = 0; i < 2; i++) {
            fleet.write(1);
        }
        int silent = 0;
        for (int i = 0; i < 150; i++) {
            fleet.write(1);
            fleet.stage.runFor(400);
            HostHealth health = fleet.host(3).health();
            silent += !health.ready() && health.problems().isEmpty() ? 1 : 0;
        }
        assertThat(silent)
                .as("%s; h1: %s", fleet.host(3).health(), fleet.host(1).status())
                .isZero();
    }

    private static void slowDown(Fleet fleet) {
        fleet.disk("h3", 1).duringNextUpdate(() -> {
            fleet.stage.block("h3", 400);
            slowDown(fleet);
        });
    }
}
