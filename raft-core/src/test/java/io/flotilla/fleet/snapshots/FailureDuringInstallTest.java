package io.flotilla.fleet.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.InMemoryDisk;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A replica on h3 fails, or its host is disabled, just as it begins to install a snapshot. */
class FailureDuringInstallTest {
    private static Fleet fleet(boolean applyWithStep) {
        EngineConfig engine = EngineConfig.DEFAULT.withLogBudgetBytes(4_000).withApplyWithStep(applyWithStep);
        return new Fleet(StateMachineKind.IN_MEMORY, (host, config) -> config.engine(engine)).create(1, 3);
    }

    private static void compactPastThirdHost(Fleet fleet) {
        long index = fleet.write(1).index();
        for (int i = 0; i < 20; i++) {
            fleet.await(fleet.host(1).propose(1, new byte[1_000], Fleet.TIMEOUT, Routing.FORWARD));
        }
        fleet.stage.runFor(15_000);
        fleet.compact(1, 2);
        fleet.until(() -> fleet.host(1).info(1).firstIndex() > index);
    }

    /** Restores an old copy of h3's disk. Only h2, which is down afterwards, has seen the run that the copy lacks. */
    private static void rollBackThirdHost(Fleet fleet) {
        InMemoryDisk copy = fleet.stage.disk("h3").copy();
        fleet.crash(1);
        fleet.start(3);
        fleet.stage.runFor(400);
        fleet.crash(3);
        fleet.stage.runFor(2_000);
        fleet.crash(2);
        fleet.stage.restore("h3", copy);
        fleet.start(1);
        fleet.start(3);
    }

    private static Fleet fleetWithRolledBackThirdHost() {
        Fleet fleet = fleet(false);
        fleet.stage.waive(Invariant.RECOVERY);
        fleet.write(1);
        fleet.count(3);
        fleet.crash(4);
        fleet.crash(3);
        compactPastThirdHost(fleet);
        rollBackThirdHost(fleet);
        return fleet;
    }

    @Test
    void hostThatIsDisabledDuringTheWriteIsNoPartOfAQuorum() {
        Fleet fleet = fleetWithRolledBackThirdHost();
        fleet.until(() -> fleet.host(3).info(1).role().equals("installing"));

        fleet.stage.hangStore("h3", true);
        fleet.start(2);
        fleet.until(() -> fleet.host(3).health().has(ProblemKind.ROLLED_BACK));
        fleet.stage.runFor(20);
        fleet.stage.hangStore("h3", false);
        fleet.stage.runFor(1_000);
        fleet.crash(2);
        fleet.stage.runFor(5_000);

        assertThat(fleet.failure(fleet.host(1).propose(1, Fleet.COMMAND, Fleet.TIMEOUT, Routing.FORWARD)))
                .isInstanceOf(FlotillaException.NoLeader.class);
    }

    @Test
    void restartOnADisabledHostKeepsTheRecordOfTheNewerSnapshot() {
        Fleet fleet = fleetWithRolledBackThirdHost();
        fetchSecondSnapshot(fleet);
        NodeHost third = fleet.host(3);

        fleet.stage.hang("h3", "log");
        fleet.start(2);
        fleet.until(() -> third.health().has(ProblemKind.ROLLED_BACK));
        fleet.await(third.groups().stopReplica(1));
        assertThat(startThird(fleet)).isEmpty();
        fleet.stage.hang("h3");
        fleet.stage.runFor(7_000);
        fleet.crash(3);
        try (StoppedHost stopped = fleet.stage.stopped("h3")) {
            stopped.parts().repairs().reenable(Set.of(1L));
        }
        fleet.stage.start("h3");

        assertThat(startThird(fleet)).isEmpty();
    }

    /** Lets the first restore on h3 fail until it needs a newer snapshot. Leaves h2 down. */
    private static void fetchSecondSnapshot(Fleet fleet) {
        fleet.until(() -> !fleet.stage.snapshots("h3").names().isEmpty());
        fleet.disk("h3", 1).failRestores(true);
        fleet.stage.runFor(1_000);
        fleet.stage.partition(List.of("h3"), List.of("h1", "h2"));
        fleet.start(2);
        fleet.stage.runFor(5_000);
        fleet.await(fleet.host(1).transferLeadership(1, 1, Fleet.TIMEOUT));
        compactPastThirdHost(fleet);
        fleet.crash(2);
        fleet.stage.runFor(2_000);
        fleet.stage.heal();
        fleet.until(() -> fleet.stage.snapshots("h3").names().size() > 1, 200_000);
        fleet.disk("h3", 1).failRestores(false);
    }

    private static Map<Long, FlotillaException> startThird(Fleet fleet) {
        return fleet.host(3).groups().startAll(group -> fleet.machines.apply("h3", group));
    }

    @Test
    void replicaThatThrowsAsItsDownloadEndsCanBeResumed() {
        Fleet fleet = fleet(true);
        IntStream.range(0, 3).forEach(unused -> fleet.write(1));
        fleet.count(3);
        fleet.stage.runFor(2_000);
        fleet.crash(3);
        compactPastThirdHost(fleet);
        NodeHost third = fleet.stage.start("h3");
        hangTransfersAnd(fleet, "log-reader");
        assertThat(startThird(fleet)).isEmpty();
        fleet.disk("h3", 1).duringNextUpdate(() -> {
            throw new IllegalStateException("a bug");
        });
        fleet.stage.runFor(900);

        // The entries to apply and the stored snapshot reach the step worker in one iteration.
        hangTransfersAnd(fleet, "step-0");
        fleet.stage.runFor(20);
        fleet.stage.hang("h3", "step-0");
        fleet.stage.runFor(50);
        fleet.stage.hang("h3");
        fleet.stage.runFor(10_000);

        assertThat(third.info(1).role()).isEqualTo("quarantined");
        fleet.await(third.groups().resume(1));
        assertThat(startThird(fleet)).isEmpty();
        assertThat(fleet.count(3)).isEqualTo(fleet.count(1));
    }

    private static void hangTransfersAnd(Fleet fleet, String agent) {
        Stream<String> transfers = IntStream.rangeClosed(0, 8).mapToObj(number -> "transfer-" + number);
        fleet.stage.hang("h3", Stream.concat(transfers, Stream.of(agent)).toArray(String[]::new));
    }
}
