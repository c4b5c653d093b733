package io.flotilla.fleet.machines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.fleet.SoloHost;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.NoSnapshots;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A slow, interrupted or oversized call affects only itself. */
class CallIsolationTest {
    @Test
    void slowStartBlocksNoOtherGroupAndCanBeCancelled() throws Exception {
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        StateMachineFactory slow = StateMachineFactory.inMemory((group, replica) -> {
            entered.countDown();
            proceed.await(30, TimeUnit.SECONDS);
            return new CounterMachine();
        });
        try (SoloHost solo = new SoloHost(EngineConfig.DEFAULT, null).start(1, CounterMachine.factory())) {
            CompletableFuture<?> starting = CompletableFuture.runAsync(() -> solo.start(2, slow));
            entered.await();

            solo.host.groups().stopReplica(1).join();
            solo.start(3, CounterMachine.factory());
            assertThatThrownBy(() -> solo.start(2, slow)).isInstanceOf(FlotillaException.InvalidRequest.class);
            CompletableFuture<?> stopped = solo.host.groups().stopReplica(2);
            assertThat(stopped).isNotDone();
            proceed.countDown();

            assertThatThrownBy(starting::join).hasCauseInstanceOf(FlotillaException.Stopped.class);
            stopped.join();
            solo.start(2, slow);
        }
    }

    @Test
    void closeFinishesDespiteInterrupts() {
        AtomicInteger locks = new AtomicInteger();
        HostCounter machines = new HostCounter(StateMachineKind.IN_MEMORY, 0);
        SoloHost solo = new SoloHost(EngineConfig.DEFAULT, null, new InMemoryDisk().factory(), locks)
                .start(1, machines.factory());
        machines.beforeClose = Thread.currentThread()::interrupt;

        Thread.currentThread().interrupt();
        solo.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(locks).hasValue(0);
        assertThat(machines.open()).isZero();
    }

    @Test
    void closeReachesMoreStateMachinesThanThePoolCanQueue() {
        HostCounter machines = new HostCounter(StateMachineKind.IN_MEMORY, 0);
        NodeHost host = new Stage(2, 1, EngineConfig.DEFAULT).start("h1");
        for (long group = 1; group <= 4_200; group++) {
            host.startReplica(GroupConfig.founding(group, 1, Map.of(1L, "h1", 2L, "h2")), machines.factory());
        }

        host.close();

        assertThat(machines.open()).isZero();
    }

    @Test
    void oversizedResultFailsOnlyTheForwardedCall() {
        Fleet sim = Fleet.unstarted(1, 1, EngineConfig.DEFAULT.withMaxBytesInMemory(4 << 20));
        for (long host = 1; host <= 3; host++) {
            sim.startHost(host, StateMachineFactory.inMemory((group, replica) -> new SizedResults()));
        }
        sim.await(sim.host(1).transferLeadership(1, 1, Fleet.MEDIUM));
        int limit = 2 << 20;

        assertThat(sim.failure(sim.propose(2, 1, String.valueOf(limit + 1))))
                .isInstanceOfSatisfying(
                        FlotillaException.ResultUnavailable.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.APPLIED));
        assertThat(sim.await(sim.propose(2, 1, String.valueOf(limit))).data()).hasSize(limit);
        assertThat(sim.await(sim.propose(1, 1, "3000000")).data()).hasSize(3_000_000);
    }

    @Test
    void factoryThatReturnsNullFailsTheStart() {
        StateMachineFactory broken = StateMachineFactory.inMemory((group, replica) -> (new StateMachine[1])[0]);

        assertThatThrownBy(() -> Fleet.unstarted(1, 1, false).startHost(1, broken))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("returned null");
    }

    private static final class SizedResults implements NoSnapshots.InMemory {
        @Override
        public Result update(Command command) {
            return Result.of(new byte[Integer.parseInt(new String(command.copyBytes(), StandardCharsets.UTF_8))]);
        }

        @Override
        public Object lookup(Object query) {
            return query;
        }
    }
}
