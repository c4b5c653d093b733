package io.flotilla.fleet.load;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.LONG;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProposalResult;
import io.flotilla.client.ManagedSessions;
import io.flotilla.client.Session;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.Limits;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls that wait for a managed session, under steady load and beside other groups. h1 leads at first. */
@Tag("slow")
class SessionQueueTest {
    private static List<CompletableFuture<ProposalResult>> write(
            Fleet fleet, int ms, int perMs, Supplier<CompletableFuture<ProposalResult>> call) {
        List<CompletableFuture<ProposalResult>> results = new ArrayList<>();
        for (int i = 0; i < ms; i++) {
            IntStream.range(0, perMs).forEach(unused -> results.add(call.get()));
            fleet.stage.runFor(1);
        }
        return results;
    }

    private static long successes(List<CompletableFuture<ProposalResult>> results) {
        return results.stream()
                .filter(result -> result.isDone() && !result.isCompletedExceptionally())
                .count();
    }

    @Test
    void waitingCallsLeaveMemoryForTheRetriesInTheWindow() {
        Fleet fleet = new Fleet(IN_MEMORY);
        fleet.groupSettings = group -> group.withMaxUncommittedBytes(2 << 20);
        fleet.create(1, 3);
        ManagedSessions sessions = fleet.host(2).sessions();
        fleet.await(sessions.open(1, TIMEOUT));
        byte[] command = new byte[1_000];
        fleet.mute(1, 2);
        fleet.mute(1, 3);

        write(fleet, 4_000, 3, () -> sessions.propose(1, command, TIMEOUT));
        assertThat(fleet.host(2).leader(1).hostId()).isIn("h2", "h3");
        var afterElection = write(fleet, 2_000, 3, () -> sessions.propose(1, command, TIMEOUT));

        assertThat(successes(afterElection)).isGreaterThan(3_000);
    }

    /** The window and two round trips of 80 ms allow 6,400 writes a second. The callers make 9,000. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void overloadedSessionKeepsItsThroughput(boolean managed) {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
        fleet.stage.setDelays(40);
        fleet.stage.runFor(3_000);
        Session own = fleet.await(fleet.host(2).openSession(1, TIMEOUT));
        Duration timeout = Duration.ofSeconds(1);
        Supplier<CompletableFuture<ProposalResult>> call = managed
                ? () -> fleet.host(2).sessions().propose(1, COMMAND, timeout)
                : () -> own.propose(COMMAND, timeout);

        write(fleet, 4_000, 9, call);
        var fifthSecond = write(fleet, 1_000, 9, call);
        write(fleet, 1_100, 9, call);

        assertThat(successes(fifthSecond)).isGreaterThan(3_000);
    }

    @Test
    void burstKeepsItsOrderWhenItsSessionWasEvicted() {
        Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);
        ManagedSessions sessions = fleet.host(1).sessions();
        fleet.await(sessions.open(1, TIMEOUT));
        IntStream.range(0, InternalLimits.PRODUCTION.maxSessions())
                .mapToObj(i -> fleet.host(2).openSession(1, LONG))
                .toList()
                .forEach(fleet::await);

        var results = IntStream.rangeClosed(0, Limits.SESSION_WINDOW)
                .mapToObj(i -> sessions.propose(1, COMMAND, TIMEOUT))
                .toList();

        assertThat(fleet.await(results.get(Limits.SESSION_WINDOW)).value()).isEqualTo(Limits.SESSION_WINDOW + 1);
    }

    @Test
    void firstWriteDoesNotWaitForGroupsWithoutAQuorum() {
        Fleet fleet = new Fleet(IN_MEMORY).create(5_000, 3);
        fleet.start(5);
        LongStream.rangeClosed(1, 1_000)
                .mapToObj(group -> fleet.host(1).groups().create(group, List.of("h1", "h4"), LONG))
                .toList()
                .forEach(fleet::await);
        fleet.crash(4);
        fleet.stage.runFor(10_000);
        ManagedSessions sessions = fleet.host(1).sessions();
        for (long group = 1; group <= 1_000; group++) {
            var unused = sessions.propose(group, COMMAND, TIMEOUT);
        }

        assertThat(fleet.failure(sessions.propose(5_000, COMMAND, Duration.ofSeconds(2))))
                .isNull();
    }

    /** 16 sessions open at once, and the commands take three quarters of the host's memory. */
    @Test
    void groupThatWaitsForItsTurnIsNotStalled() {
        Fleet fleet = Fleet.on(
                new Stage(
                        Shape.plain().with(Setting.HOSTS, 3),
                        7,
                        EngineConfig.DEFAULT.withMaxBytesInMemory(4 << 20),
                        Fleet.limits(16, InternalLimits.PRODUCTION.groupsInProgress())),
                200);
        fleet.startAll();
        fleet.awaitReady();
        fleet.stage.setDelays(40);
        fleet.stage.runFor(3_000);

        var results = fleet.ids()
                .mapToObj(group -> fleet.host(1).sessions().propose(group, new byte[16_000], LONG))
                .toList();

        assertThat(results).noneMatch(CompletableFuture::isDone);
        results.forEach(result -> assertThat(fleet.failure(result)).isNull());
    }
}
