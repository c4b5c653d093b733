package io.flotilla.fleet.machines;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.fleet.Alarms;
import io.flotilla.fleet.Fleet;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Timers across clean restarts, and their grace period after a time without a leader. */
@Tag("slow")
class TimerOutageTest {
    private static final long GRACE_MS = 8_000;

    private final Alarms alarms = new Alarms();
    private final Fleet fleet = alarms.fleet;

    private void create(int voters, long graceMs) {
        alarms.graceMs = graceMs;
        fleet.create(1, voters);
        alarms.set(Alarms.NO_TIMER); // the client finds the leader
        fleet.stage.runFor(500);
    }

    private long awaitFiring() {
        fleet.until(() -> !alarms.firedMs.isEmpty());
        return alarms.firedMs.firstEntry().getValue();
    }

    private int leader() {
        fleet.await(alarms.client(1, 1).read(0L, TIMEOUT));
        return (int) fleet.host(1).leader(1).replicaId();
    }

    private void close(int host) {
        fleet.host(host).close();
        fleet.crash(host);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void cleanRestartsLoseOnlyTheDowntime(int hosts) {
        create(hosts, 0);
        long dueMs = alarms.set(40_000);
        long closingMs = 0;
        for (int round = 0; round < 4; round++) {
            fleet.stage.runFor(6_000);
            int leader = leader();
            if (round == 2) {
                IntStream.rangeClosed(1, hosts)
                        .forEach(host -> fleet.await(fleet.host(host).snapshot(1, TIMEOUT)));
            }
            long startMs = fleet.stage.nowMs();
            IntStream.rangeClosed(1, hosts).filter(host -> host != leader).forEach(this::close);
            fleet.stage.runFor(1_100); // the leader finds no successor, so it appends no timer entry
            close(leader);
            closingMs += fleet.stage.nowMs() - startMs;
            IntStream.rangeClosed(1, hosts).forEach(fleet::start);
        }
        assertThat(awaitFiring()).isBetween(dueMs, dueMs + closingMs + 100);
    }

    @Test
    void stoppedReplicaKeepsItsTime() {
        create(1, 0);
        long dueMs = alarms.set(20_000);
        fleet.stage.runFor(15_000);
        fleet.await(fleet.host(1).groups().stopReplica(1));
        assertThat(fleet.host(1).groups().startAll(group -> fleet.factory("h1", group)))
                .isEmpty();
        assertThat(awaitFiring()).isBetween(dueMs, dueMs + 100);
    }

    @Test
    void storedTimeDoesNotCountForALaterCommand() {
        create(1, 0);
        alarms.set(1_000_000);
        fleet.stage.runFor(15_000);
        close(1);
        fleet.start(1);
        long dueMs = alarms.set(20_000);
        fleet.restart(1);
        assertThat(awaitFiring()).isGreaterThanOrEqualTo(dueMs);
    }

    /** After 15 s the group is asleep when it loses its quorum. */
    @ParameterizedTest
    @ValueSource(longs = {100, 15_000})
    void graceFollowsAnOutageAndOutlastsTransfers(long idleMs) {
        create(3, GRACE_MS);
        alarms.set(idleMs + 12_000);
        fleet.stage.runFor(idleMs);
        List.of(2, 3).forEach(fleet::crash);
        fleet.stage.runFor(20_000);
        List.of(2, 3).forEach(fleet::start);
        fleet.await(alarms.client(1, 1).read(0L, TIMEOUT));
        long resumedMs = fleet.stage.nowMs();
        for (int host = 1; host <= 3; host++) {
            fleet.await(fleet.host(host).transferLeadership(1, host, TIMEOUT));
            alarms.set(Alarms.NO_TIMER);
            fleet.stage.runFor(1_500);
        }
        assertThat(awaitFiring() - resumedMs).isBetween(GRACE_MS - 500, GRACE_MS + 1_000);
    }

    @Test
    void neitherANewGroupNorATransferDelaysATimer() {
        create(3, GRACE_MS);
        long dueMs = alarms.set(2_000);
        fleet.await(fleet.host(1).transferLeadership(1, 2, TIMEOUT));
        fleet.await(fleet.host(2).transferLeadership(1, 3, TIMEOUT));
        assertThat(awaitFiring()).isBetween(dueMs, dueMs + 100);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void repeatedCrashesOfTheLeaderGrantOnlyTwoPeriods(int hosts) {
        create(hosts, GRACE_MS);
        for (int timer = 0; timer < 2; timer++) {
            long dueMs = alarms.set(500);
            for (int round = 0; round < 20 && alarms.firedMs.isEmpty(); round++) {
                fleet.restart(leader());
                fleet.stage.runFor(3_000);
            }
            assertThat(awaitFiring() - dueMs).isBetween(5_000L, 2 * GRACE_MS);
            alarms.firedMs.clear();
            fleet.stage.runFor(2 * GRACE_MS);
            alarms.set(Alarms.NO_TIMER);
            IntStream.rangeClosed(1, hosts)
                    .forEach(host -> fleet.await(fleet.host(host).snapshot(1, TIMEOUT)));
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 3_600_001})
    void graceOutOfRangeFailsTheStart(long graceMs) {
        alarms.graceMs = graceMs;
        assertThatThrownBy(() -> fleet.create(1, 1))
                .isInstanceOf(FlotillaException.class)
                .hasMessageContaining("timerGraceMs() returned " + graceMs);
        assertThat(alarms.calls("h1")).containsExactly("close");
    }

    /** With one host down, no replica can replace a paused leader, so the outage ends without an election. */
    @ParameterizedTest
    @ValueSource(longs = {100, 15_000})
    void graceFollowsAPauseOfTheLeader(long idleMs) {
        create(3, GRACE_MS);
        alarms.set(idleMs + 12_000);
        fleet.crash(3);
        fleet.stage.runFor(idleMs);
        fleet.stage.hang("h1", "step-0", "step-1");
        fleet.stage.runFor(20_000);
        fleet.stage.hang("h1");
        long resumedMs = fleet.stage.nowMs();
        assertThat(awaitFiring() - resumedMs).isBetween(GRACE_MS, GRACE_MS + 3_000);
    }

    @Test
    void repeatedPausesGrantOnlyTwoPeriods() {
        create(3, GRACE_MS);
        long dueMs = alarms.set(500);
        for (int round = 0; round < 10; round++) {
            fleet.stage.sleep(3_000);
            fleet.stage.runFor(3_000);
        }
        assertThat(awaitFiring() - dueMs).isBetween(GRACE_MS, 3 * GRACE_MS);
    }

    @Test
    void graceFollowsAStallOfTheLog() {
        create(1, GRACE_MS);
        alarms.set(5_000); // its entry is appended during the stall
        alarms.set(6_000);
        fleet.stage.hangStore("h1", true);
        fleet.stage.runFor(20_000);
        fleet.stage.hangStore("h1", false);
        long resumedMs = fleet.stage.nowMs();
        fleet.until(() -> alarms.firedMs.size() == 2);
        assertThat(alarms.firedMs.lastEntry().getValue() - resumedMs).isBetween(GRACE_MS, GRACE_MS + 1_000);
    }

    /** A busy leader's pipeline is full, so its timer proposal is still queued when the stall ends. */
    @ParameterizedTest
    @CsvSource({"1, 1, 12000", "1, 1, 20000", "1, 200, 9000", "1, 200, 20000", "3, 200, 20000"})
    void timerThatFallsDueInAStallOfTheLogGetsGrace(int hosts, int commands, long stallMs) {
        create(hosts, GRACE_MS);
        alarms.set(10_000);
        IntStream.rangeClosed(1, hosts).forEach(host -> fleet.stage.hangStore("h" + host, true));
        for (int i = 0; i < commands; i++) {
            var unused = alarms.client(1, 1).propose(Alarms.NO_TIMER, Duration.ofSeconds(5));
            fleet.stage.runFor(stallMs / commands);
        }
        IntStream.rangeClosed(1, hosts).forEach(host -> fleet.stage.hangStore("h" + host, false));
        long resumedMs = fleet.stage.nowMs();
        assertThat(awaitFiring() - resumedMs).isBetween(GRACE_MS, GRACE_MS + 3_000);
    }

    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "125, false", "125, true"})
    void healthyGroupGetsNoGrace(long delayMs, boolean busy) {
        create(3, GRACE_MS);
        fleet.stage.setDelays(delayMs);
        long dueMs = alarms.set(30_000);
        while (fleet.stage.nowMs() < dueMs) {
            if (busy) {
                var unused = alarms.client(1, 1).propose(Alarms.NO_TIMER, TIMEOUT);
            }
            fleet.stage.runFor(50);
        }
        assertThat(awaitFiring()).isBetween(dueMs, dueMs + 1_000);
    }

    @Test
    void repeatedStallsOfTheLogGrantOnlyTwoPeriods() {
        create(1, GRACE_MS);
        alarms.set(5_500);
        for (int round = 0; round < 4; round++) {
            fleet.stage.hangStore("h1", true);
            var unused = alarms.client(1, 1).propose(Alarms.NO_TIMER, TIMEOUT);
            fleet.stage.runFor(6_000);
            fleet.stage.hangStore("h1", false);
            fleet.stage.runFor(50);
        }
        assertThat(alarms.firedMs).hasSize(1);
    }
}
