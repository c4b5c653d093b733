package io.flotilla.fleet.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.FaultyLogDb;
import io.flotilla.fleet.SoloHost;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A thread that dies or hangs is reported: health does not show it as alive, and no caller waits forever. */
@Tag("long")
class LoudFailureTest {
    private static final byte[] COMMAND = {1};

    @ParameterizedTest
    @EnumSource(names = {"READ_THROWS", "READ_ERROR"})
    void agentCrashDisablesTheHostAndFailsAllRequests(FaultyLogDb.Fault fault) {
        InMemoryDisk disk = new InMemoryDisk();
        try (SoloHost before = new SoloHost(EngineConfig.DEFAULT, null, disk.factory())) {
            before.start(1, CounterMachine.factory());
            before.host.propose(1, COMMAND, SoloHost.TIMEOUT, Routing.FORWARD).join();
        }
        try (SoloHost solo = new SoloHost(
                EngineConfig.DEFAULT, null, FaultyLogDb.over(disk.factory(), fault, FaultyLogDb.holder()))) {
            solo.host.startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), CounterMachine.factory());
            solo.awaitProblem(ProblemKind.HOST_FAILED);
            solo.awaitStatus("log-reader");
            CompletableFuture<ProposalResult> refused =
                    solo.host.propose(1, COMMAND, SoloHost.TIMEOUT, Routing.FORWARD);
            assertThat(refused)
                    .failsWithin(Duration.ZERO)
                    .withThrowableThat()
                    .withCauseInstanceOf(FlotillaException.Unavailable.class)
                    .withMessageContaining("log-reader");
            await().atMost(SoloHost.TIMEOUT)
                    .until(() -> solo.host.info(1).role().equals("failed"));
            assertThat(solo.host.leader(1).isKnown()).isFalse();
        }
    }

    private static SoloHost over(FaultyLogDb[] store, AtomicInteger locks) {
        return new SoloHost(
                EngineConfig.DEFAULT,
                null,
                FaultyLogDb.over(new InMemoryDisk().factory(), FaultyLogDb.Fault.NONE, store),
                locks);
    }

    @Test
    void errorInTheWriterFailsAllCallers() {
        FaultyLogDb[] store = FaultyLogDb.holder();
        try (SoloHost solo = over(store, new AtomicInteger())) {
            solo.start(1, CounterMachine.factory());
            store[0].begin(FaultyLogDb.Fault.SAVE_ERROR);
            CompletableFuture<ProposalResult> waiting =
                    solo.host.propose(1, COMMAND, SoloHost.TIMEOUT, Routing.FORWARD);
            assertThat(waiting.handle((value, cause) -> cause).join())
                    .isInstanceOf(FlotillaException.Unavailable.class)
                    .hasMessageContaining("agent log died");
        }
    }

    /** A write that hangs may end after all, and then another host must not have opened the directory meanwhile. */
    @Test
    void aHostThatClosesWhileItsStoreHangsLeavesItsDirectoryLocked() {
        FaultyLogDb[] store = FaultyLogDb.holder();
        AtomicInteger locks = new AtomicInteger();
        SoloHost solo = over(store, locks);
        solo.start(1, CounterMachine.factory());
        store[0].begin(FaultyLogDb.Fault.SAVE_HANGS);
        CompletableFuture<ProposalResult> hanging = solo.host.propose(1, COMMAND, SoloHost.TIMEOUT, Routing.FORWARD);
        await().atMost(SoloHost.TIMEOUT).until(store[0]::isHanging);
        solo.close();
        assertThat(locks).hasValue(1);
        assertThat(store[0].isClosed()).isFalse();
        assertThat(hanging)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(FlotillaException.Stopped.class);
        store[0].letGo();
    }

    @Test
    void stalledCommitIsReportedAndRequestsTimeOut() {
        FaultyLogDb[] store = FaultyLogDb.holder();
        try (SoloHost solo = over(store, new AtomicInteger())) {
            solo.start(1, CounterMachine.factory());
            store[0].begin(FaultyLogDb.Fault.SAVE_HANGS);
            CompletableFuture<ProposalResult> late =
                    solo.host.propose(1, COMMAND, Duration.ofMillis(100), Routing.FORWARD);
            assertThat(late.handle((value, cause) -> cause).join())
                    .isInstanceOf(FlotillaException.DeadlineExceeded.class);
            solo.awaitProblem(ProblemKind.LOG_STORE_STALLED);
            store[0].letGo();
            assertThat(solo.host
                            .propose(1, COMMAND, SoloHost.TIMEOUT, Routing.FORWARD)
                            .join()
                            .value())
                    .isEqualTo(2);
        }
    }
}
