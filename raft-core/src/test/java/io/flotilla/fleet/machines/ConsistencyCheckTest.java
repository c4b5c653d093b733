package io.flotilla.fleet.machines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consistency checks, and the calls between hosts that they use. */
@Tag("slow")
class ConsistencyCheckTest {
    private static final Duration LONG = Duration.ofMinutes(5);

    private final Fleet fleet = new Fleet(StateMachineKind.ON_DISK).create(1, 3);

    private ConsistencyReport check(int host) {
        return fleet.await(fleet.host(host).groups().checkConsistency(1, Fleet.TIMEOUT));
    }

    @Test
    void concurrentChecksAgreeWhileWritesContinue() {
        List<CompletableFuture<ConsistencyReport>> checks = Stream.of(2, 4)
                .map(host -> fleet.host(host).groups().checkConsistency(1, Fleet.TIMEOUT))
                .toList();
        while (!checks.stream().allMatch(CompletableFuture::isDone)) {
            var unused = fleet.host(1).propose(1, Fleet.COMMAND, Fleet.TIMEOUT, Routing.FORWARD);
            fleet.stage.runFor(1);
        }
        assertThat(checks).allSatisfy(check -> {
            assertThat(check.join().isConsistent()).isTrue();
            assertThat(check.join().hashes()).containsOnlyKeys("h1", "h2", "h3");
        });
    }

    @Test
    void sleepingGroupIsCheckedAndAHostThatIsDownIsNamed() {
        fleet.write(1);
        fleet.stage.runFor(20_000);
        assertThat(check(3).isConsistent()).isTrue();
        fleet.crash(3);
        ConsistencyReport report = check(1);
        assertThat(report.failures()).containsOnlyKeys("h3");
        assertThat(report.divergent()).isEmpty();
        assertThat(report.isConsistent()).isFalse();
        fleet.write(1);
        fleet.start(3);
        fleet.stage.runFor(1000);
        assertThat(check(3).isConsistent()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void hostThatGoesSilentInAnyPhaseDelaysTheCheckByAFewSeconds(int silent) {
        boolean silentWhileCollecting = false;
        for (int afterMs = 0; afterMs < 150; afterMs += 10) {
            Fleet hosts = new Fleet(StateMachineKind.ON_DISK).create(1, 3);
            hosts.stage.setDelays(10);
            CompletableFuture<ConsistencyReport> check = hosts.host(4).groups().checkConsistency(1, LONG);
            hosts.stage.runFor(afterMs);
            IntStream.rangeClosed(1, 4).filter(other -> other != silent).forEach(other -> hosts.mute(silent, other));

            assertThat(hosts.stage.runUntil(check::isDone, 9_000))
                    .as("silent after %d ms", afterMs)
                    .isTrue();
            assertThat(check.join().hashes()).containsKeys("h2", "h" + (4 - silent));
            silentWhileCollecting |=
                    check.join().failures().containsValue("host h" + silent + " has not answered for 3 s");
        }
        assertThat(silentWhileCollecting).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 4})
    void replicaCutOffOnlyFromItsLeaderDelaysTheCheckByAFewSeconds(int coordinator) {
        fleet.mute(1, 3);
        CompletableFuture<ConsistencyReport> check = startCheck(coordinator);

        assertThat(fleet.stage.runUntil(check::isDone, 6_000)).isTrue();
        assertThat(check.join().hashes()).containsOnlyKeys("h1", "h2");
        assertThat(check.join().failures().get("h3")).contains("no progress for 3 s", "connection to the leader");

        fleet.stage.setLoss("h1", "h3", 0);
        fleet.stage.setLoss("h3", "h1", 0);
        assertThat(check(coordinator).isConsistent()).isTrue();
    }

    @Test
    void laggingReplicaThatHearsItsLeaderButCannotAnswerIsNotAwaited() {
        fallBehind();
        fleet.stage.setLoss("h1", "h3", 0);
        CompletableFuture<ConsistencyReport> check = startCheck(2);

        assertThat(fleet.stage.runUntil(check::isDone, 6_000)).isTrue();
        assertThat(check.join().failures().get("h3")).contains("no progress for 3 s");
    }

    @Test
    void replicaThatCatchesUpSlowlyIsAwaited() {
        for (int delayMs = 250; delayMs <= 6_000; delayMs += 250) {
            fleet.stage.setDelay("h1", "h3", delayMs);
            fleet.write(1);
            fleet.stage.runFor(500);
        }
        CompletableFuture<ConsistencyReport> check = startCheck(2);
        long startMs = fleet.stage.nowMs();
        while (!fleet.stage.runUntil(check::isDone, 500)) {
            fleet.write(1);
        }

        assertThat(fleet.stage.nowMs() - startMs).isGreaterThan(5_000);
        assertThat(check.join().failures()).isEmpty();
    }

    @Test
    void replicaThatWaitsForAnApplyThreadIsAwaited() {
        fleet.stage.setDelay("h1", "h3", 400);
        CompletableFuture<ConsistencyReport> check = startCheck(2);
        fleet.stage.runFor(300);
        fleet.stage.hang("h3", IntStream.range(0, 8).mapToObj(i -> "apply-" + i).toArray(String[]::new));

        assertThat(fleet.stage.runUntil(check::isDone, 10_000)).isFalse();
        fleet.stage.hang("h3");
        assertThat(fleet.await(check).failures()).isEmpty();
    }

    @Test
    void replicaWhoseLogStoreHangsIsNotAwaited() {
        check(2);
        fleet.stage.hangStore("h3", true);
        CompletableFuture<ConsistencyReport> check = startCheck(2);

        assertThat(fleet.stage.runUntil(check::isDone, 9_000)).isTrue();
        assertThat(check.join().failures().get("h3")).contains("no progress for 3 s", "check its disk");
    }

    @Test
    void replicaThatInstallsASnapshotInsteadOfTheMarkerIsNotAwaited() {
        fallBehind();
        for (int i = 0; i < 45; i++) { // more than a leader keeps for a lagging member
            fleet.await(fleet.host(1).propose(1, new byte[1_000_000], Fleet.TIMEOUT, Routing.FORWARD));
        }
        fleet.compact(1, 2);
        fleet.until(
                () -> fleet.host(1).info(1).firstIndex() > fleet.host(3).info(1).lastIndex() + 1);
        CompletableFuture<ConsistencyReport> check = startCheck(2);
        fleet.stage.runFor(300);
        fleet.stage.setLoss("h1", "h3", 0);
        fleet.stage.setLoss("h3", "h1", 0);

        assertThat(fleet.stage.runUntil(check::isDone, 6_000)).isTrue();
        assertThat(check.join().failures().get("h3")).contains("installed a snapshot");
    }

    private CompletableFuture<ConsistencyReport> startCheck(int host) {
        return fleet.host(host).groups().checkConsistency(1, LONG);
    }

    /** Cuts h3 off from the leader, and commits entries without it. */
    private void fallBehind() {
        fleet.mute(1, 3);
        for (int i = 0; i < 5; i++) {
            fleet.write(1);
        }
        fleet.stage.runFor(5_000);
    }

    @Test
    void hostCallsReachAnyHostAndReportTypedFailures() {
        fleet.host(2).calls().register("echo", CompletableFuture::completedFuture);
        for (int host : new int[] {1, 2}) {
            assertThat(fleet.await(fleet.host(host).calls().call("h2", "echo", Fleet.COMMAND, Fleet.TIMEOUT)))
                    .isEqualTo(Fleet.COMMAND);
        }
        fleet.assertFails(
                fleet.host(1).calls().call("h3", "echo", Fleet.COMMAND, Fleet.TIMEOUT),
                FlotillaException.Unsupported.class,
                Outcome.NOT_APPLIED);
        fleet.assertFails(
                fleet.host(1).calls().call("nobody", "echo", Fleet.COMMAND, Fleet.TIMEOUT),
                FlotillaException.Unavailable.class,
                Outcome.NOT_APPLIED);
        assertThatThrownBy(() -> fleet.host(2).calls().register("echo", CompletableFuture::completedFuture))
                .isInstanceOf(FlotillaException.InvalidRequest.class);
    }
}
