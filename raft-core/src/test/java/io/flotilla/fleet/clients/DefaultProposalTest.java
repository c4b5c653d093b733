package io.flotilla.fleet.clients;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.LogEntry;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.config.Limits;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import io.flotilla.testkit.InMemoryDisk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The default {@code propose} applies each command once and in order, and repeats it only after a fault. */
class DefaultProposalTest {
    enum Caller {
        LEADER,
        FOLLOWER,
        HOST_WITHOUT_REPLICA,
        CLIENT
    }

    private final Service service = new Service((host, config) -> config.maxMessageBytes(4 << 20));
    private final Fleet fleet = service.fleet;
    private final Stage stage = service.stage;
    private final List<CompletableFuture<ProposalResult>> writes = new ArrayList<>();

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "LEADER")
    void noCallFailsWhenTheLeaderCrashes(Caller kind) {
        GroupCaller caller = start(kind);
        writeFor(caller, 200);
        fleet.crash(1);
        writeFor(caller, 3_000);
        assertAllAppliedOnceInOrder();
    }

    @ParameterizedTest
    @EnumSource
    void noCallFailsWhenTheLeaderIsCutOff(Caller kind) {
        GroupCaller caller = start(kind);
        writeFor(caller, 200);
        stage.partition(List.of("h1"), List.of("h2", "h3", "h4"));
        writeFor(caller, 3_000);
        stage.heal();
        assertAllAppliedOnceInOrder();
    }

    @ParameterizedTest
    @EnumSource
    void noCallFailsWhenTheLeadershipMoves(Caller kind) {
        GroupCaller caller = start(kind);
        stage.setDelay("h1", "h4", 60); // its refusals arrive after the news of its successor
        for (long target : List.of(3L, 2L, 1L, 2L)) {
            writeFor(caller, 300);
            var unused = fleet.host(3).transferLeadership(1, target, TIMEOUT);
        }
        writeFor(caller, 300);
        assertAllAppliedOnceInOrder();
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "LEADER")
    void commandDoesNotWaitForASilentLeader(Caller kind) {
        GroupCaller caller = start(kind);
        writeFor(caller, 100);
        assertAllAppliedOnceInOrder();
        stage.world().hosts().get(0).pause(20_000_000_000L);
        writes.add(caller.propose(1, COMMAND, TIMEOUT));
        fleet.until(() -> fleet.leaderOf(1, 2) > 1);
        long electedMs = stage.nowMs();
        assertAllAppliedOnceInOrder();
        assertThat(stage.nowMs() - electedMs).isLessThan(400);
    }

    @ParameterizedTest
    @EnumSource(names = {"FOLLOWER", "HOST_WITHOUT_REPLICA", "CLIENT"})
    void commandLeavesALeaderWhoseWorkersHang(Caller kind) {
        GroupCaller caller = start(kind);
        writeFor(caller, 100);
        stage.hang(
                "h1",
                IntStream.range(0, 16).mapToObj(worker -> "step-" + worker).toArray(String[]::new));
        writeFor(caller, 100);
        assertAllAppliedOnceInOrder();
        assertThat(fleet.leaderOf(1, 2)).isGreaterThan(1);
    }

    @ParameterizedTest
    @EnumSource
    void slowCommandIsSentOnce(Caller kind) {
        GroupCaller caller = start(kind);
        writeFor(caller, 20);
        assertAllAppliedOnceInOrder();
        Fleet.HOSTS.forEach(host -> stage.hangStore(host, true));
        writeFor(caller, 20);
        stage.runFor(4_000);
        Fleet.HOSTS.forEach(host -> stage.hangStore(host, false));
        assertAllAppliedOnceInOrder();
        assertThat(attemptsInLog()).isEqualTo(writes.size());
    }

    @Test
    void lostCommandAndLostAnswerAreRepeated() {
        GroupCaller caller = start(Caller.HOST_WITHOUT_REPLICA);
        writeFor(caller, 20);
        assertAllAppliedOnceInOrder();
        loseWrite(caller, "h4", "h1");
        assertAllAppliedOnceInOrder();
        loseWrite(caller, "h1", "h4");
        assertAllAppliedOnceInOrder();
        assertThat(attemptsInLog()).isEqualTo(writes.size() + 1);
    }

    @Test
    void passedCommandFailsAndIsNotApplied() {
        GroupCaller caller = start(Caller.HOST_WITHOUT_REPLICA);
        fleet.await(caller.propose(1, COMMAND, TIMEOUT));
        loseWrite(caller, "h4", "h1");

        assertThat(fleet.await(caller.propose(1, COMMAND, TIMEOUT)).value()).isEqualTo(2);
        fleet.assertFails(writes.get(0), FlotillaException.LeadershipLost.class, Outcome.UNKNOWN);
        assertThat(attemptsInLog()).isEqualTo(2);
    }

    /** The calls fill the window several times before the loss is noticed, and their timeout is shorter than that. */
    @ParameterizedTest
    @CsvSource({"FOLLOWER, h2, h1", "FOLLOWER, h1, h2", "HOST_WITHOUT_REPLICA, h4, h1", "HOST_WITHOUT_REPLICA, h1, h4"})
    void lostFramesDelayNoOtherCommand(Caller kind, String from, String to) {
        GroupCaller caller = start(kind);
        fleet.await(caller.propose(1, COMMAND, TIMEOUT));
        List<CompletableFuture<ProposalResult>> others = new ArrayList<>();
        for (int loss = 0; loss < 8; loss++) {
            loseWrite(caller, from, to);
            for (int i = 0; i < 100; i++) {
                IntStream.range(0, 8).forEach(call -> others.add(caller.propose(1, COMMAND, Duration.ofMillis(200))));
                stage.runFor(4);
            }
            stage.runFor(20);
        }

        assertThat(others.stream().map(write -> fleet.await(write).value())).isSorted();
        writes.forEach(lost -> fleet.assertFails(lost, FlotillaException.LeadershipLost.class, Outcome.UNKNOWN));
    }

    @Test
    void commandThatWasPassedUnnoticedIsNoSuccess() {
        GroupCaller caller = start(Caller.HOST_WITHOUT_REPLICA);
        fleet.await(caller.propose(1, COMMAND, TIMEOUT));
        loseWrite(caller, "h4", "h1");
        loseWrite(caller, "h1", "h4");

        assertThat(fleet.await(writes.get(0)).value()).isEqualTo(3);
        fleet.assertFails(writes.get(1), FlotillaException.ResultUnavailable.class, Outcome.APPLIED);
    }

    /** The restored group still has the session, but issues lower terms and indexes than the client has seen. */
    @Test
    void clientKeepsWritingAfterAllDisksWereRestored() {
        GroupCaller client = start(Caller.CLIENT);
        fleet.await(client.propose(1, COMMAND, TIMEOUT));
        stage.runFor(500);
        Map<String, InMemoryDisk> copies = new TreeMap<>();
        stage.hosts().keySet().forEach(host -> copies.put(host, stage.disk(host).copy()));
        for (long target : List.of(2L, 3L, 1L)) {
            fleet.await(fleet.host(1).transferLeadership(1, target, TIMEOUT));
        }
        fleet.await(client.propose(1, COMMAND, TIMEOUT));

        Arrays.stream(Invariant.values()).forEach(stage::waive); // the restore discards committed entries
        copies.keySet().forEach(stage::crash);
        copies.forEach(stage::restore);
        IntStream.rangeClosed(1, 4).forEach(fleet::start);

        assertThat(fleet.await(client.propose(1, COMMAND, TIMEOUT)).value()).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource
    void callsThatTimeOutDelayNoOthers(Caller kind) {
        GroupCaller caller = start(kind);
        fleet.await(caller.propose(1, COMMAND, TIMEOUT));
        stage.setDelays(40);
        for (int ms = 0; ms < 1_500; ms += 10) {
            if (ms % 50 == 0) {
                var unused = caller.propose(1, COMMAND, Duration.ofMillis(50 + ms / 15));
            }
            writes.add(caller.propose(1, COMMAND, Duration.ofMillis(260)));
            stage.runFor(10);
        }
        assertThat(writes.stream().map(write -> fleet.await(write).value())).isSorted();
    }

    /** The client can notice the silence before the follower does, which then forwards the lookup to that host. */
    @ParameterizedTest
    @ValueSource(ints = {0, 50})
    void lookupOfAClientDoesNotWaitForASilentLeader(int offsetMs) {
        GroupCaller client = start(Caller.CLIENT);
        for (int host = 2; host <= 4; host++) { // connects the client to the followers
            fleet.await(fleet.host(1).transferLeadership(1, 1 + (host - 1) % 3, TIMEOUT));
            fleet.await(client.propose(1, COMMAND, TIMEOUT));
        }
        stage.runFor(300);
        stage.setCut("h1", "h5", true);
        writes.add(client.propose(1, COMMAND, TIMEOUT));
        stage.runFor(100 + offsetMs);
        stage.world().hosts().get(0).pause(20_000_000_000L);
        fleet.until(() -> fleet.leaderOf(1, 2) > 1);
        long electedMs = stage.nowMs();
        fleet.await(writes.get(0));
        assertThat(stage.nowMs() - electedMs).isLessThan(200);
    }

    @Test
    void managedSessionsRepeatAPassedCommand() {
        GroupCaller caller = start(Caller.HOST_WITHOUT_REPLICA);
        fleet.await(caller.propose(1, COMMAND, TIMEOUT));
        stage.setLoss("h4", "h1", 100);
        var lost = caller.sessions().propose(1, COMMAND, TIMEOUT);
        stage.runFor(50);
        stage.setLoss("h4", "h1", 0);

        assertThat(fleet.await(caller.propose(1, COMMAND, TIMEOUT)).value()).isEqualTo(2);
        assertThat(fleet.await(lost).value()).isEqualTo(3);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "CLIENT")
    void smallCommandsDoNotPassALargeOne(Caller kind) {
        GroupCaller caller = start(kind);
        for (int bytes : List.of(1, 2 * Limits.MAX_FRAME_BYTES, 1, Limits.MAX_FRAME_BYTES + 1, 1)) {
            writes.add(caller.propose(1, new byte[bytes], TIMEOUT));
        }
        assertAllAppliedOnceInOrder();
    }

    @Test
    void commandsMoveToANewSessionInTheirOrder() {
        GroupCaller caller = start(Caller.FOLLOWER);
        writeFor(caller, 4);
        assertAllAppliedOnceInOrder();
        IntStream.range(0, Limits.MAX_SESSIONS) // evicts the caller's session
                .mapToObj(i -> fleet.host(1).openSession(1, TIMEOUT))
                .toList()
                .forEach(fleet::await);
        writeFor(caller, 100);
        assertAllAppliedOnceInOrder();
    }

    @Test
    void firstWriteNeedsOnlyAQuorum() {
        fleet.crash(3);
        writeFor(start(Caller.FOLLOWER), 10);
        assertAllAppliedOnceInOrder();
    }

    @Test
    void firstWriteTellsWhyItsSessionDidNotOpen() {
        assertThat(fleet.failure(start(Caller.CLIENT).propose(7, COMMAND, TIMEOUT)))
                .hasMessageContaining("no running replica of group 7");

        service.throwing.addAll(Fleet.HOSTS);
        fleet.failure(fleet.host(1).propose(1, COMMAND, TIMEOUT, Routing.FORWARD));
        stage.runFor(5_000);

        assertThat(fleet.failure(fleet.host(2).propose(1, COMMAND, TIMEOUT)))
                .hasMessageContaining("state machine failed at or after index");
    }

    @Test
    void clientMakesRawProposalsOnlyWithForwarding() {
        GroupCaller client = start(Caller.CLIENT);
        fleet.await(client.propose(1, COMMAND, TIMEOUT, Routing.FORWARD));
        assertThat(attemptsInLog()).isZero();
        fleet.assertFails(
                client.propose(1, COMMAND, TIMEOUT, Routing.LOCAL_ONLY),
                FlotillaException.InvalidRequest.class,
                Outcome.NOT_APPLIED);
    }

    private GroupCaller start(Caller kind) {
        stage.setDelays(5);
        return switch (kind) {
            case LEADER -> fleet.host(1);
            case FOLLOWER -> fleet.host(2);
            case HOST_WITHOUT_REPLICA -> fleet.host(4);
            case CLIENT -> service.start("h1:1", "h2:1", "h3:1").client();
        };
    }

    /** Writes without waiting for the results. */
    private void writeFor(GroupCaller caller, long ms) {
        for (long untilMs = stage.nowMs() + ms; stage.nowMs() < untilMs; stage.runFor(4)) {
            writes.add(caller.propose(1, COMMAND, TIMEOUT));
        }
    }

    private void loseWrite(GroupCaller caller, String from, String to) {
        stage.setLoss(from, to, 100);
        writes.add(caller.propose(1, COMMAND, TIMEOUT));
        stage.runFor(50);
        stage.setLoss(from, to, 0);
    }

    /** Each command returns the number of commands so far. */
    private void assertAllAppliedOnceInOrder() {
        assertThat(writes.stream().map(write -> fleet.await(write).value()))
                .containsExactlyElementsOf(
                        LongStream.rangeClosed(1, writes.size()).boxed().toList());
    }

    private long attemptsInLog() {
        stage.runFor(3_000);
        return fleet.host(1).reads().log(1, 1, 1 << 20).stream()
                .filter(entry -> entry.type() == LogEntry.Type.SESSION_COMMAND)
                .count();
    }
}
