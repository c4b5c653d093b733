package io.flotilla.progress;

import static io.flotilla.progress.Deployment.TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.HostCounter;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.TaskThread;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Group 1 is healthy, and must keep working next to dead, slow or hung groups. */
@Tag("slow")
class GroupIsolationTest {
    private static final Duration SHORT = Duration.ofSeconds(8);

    @ParameterizedTest(name = "{0} processors")
    @ValueSource(ints = {16, 32})
    void hungLookupsOfOneGroupLeaveReadThreads(int processors) {
        try (CostlyHosts hosts = new CostlyHosts(Deployment.FAST, EngineConfig.forProcessors(processors), false)) {
            hosts.create(1, "h1");
            hosts.create(2, "h1");
            hosts.callMs.put(2L, CostlyHosts.HOUR_MS);
            hosts.writes.atRate(20, number -> {
                var unused = hosts.host(1).read(2, "count", SHORT);
            });
            hosts.stage.runFor(15_000);
            assertThat(hosts.await(hosts.host(1).read(1, "count", SHORT))).isEqualTo(0L);
        }
    }

    @ParameterizedTest(name = "{0} dead groups")
    @ValueSource(ints = {30, 300})
    void steadyLoadOnDeadGroupsLeavesMemory(int dead) {
        try (CostlyHosts hosts =
                new CostlyHosts(Deployment.FAST, EngineConfig.DEFAULT.withMaxBytesInMemory(4 << 20), false)) {
            hosts.create(1, "h1", "h2");
            IntStream.range(0, dead).forEach(number -> hosts.create(2L + number, "h1", "h3"));
            hosts.stage.crash("h3");
            hosts.stage.runFor(3_000);
            byte[] command = new byte[16 << 10];
            hosts.writes.atRate(500, number -> {
                var unused = hosts.host(1).propose(2 + number % dead, command, SHORT, Routing.FORWARD);
            });
            hosts.stage.runFor(5_000);
            for (int i = 0; i < 100; i++) {
                var unused = hosts.writes.send(hosts.host(1), 1, command.length);
                hosts.stage.runFor(97);
            }
            assertThat(hosts.writes.failed()).isZero();
        }
    }

    @ParameterizedTest(name = "{0} loaded groups")
    @ValueSource(ints = {2, 20})
    void firstBatchesOfABulkLoadDoNotStallANeighbour(int loaded) {
        try (CostlyHosts hosts = new CostlyHosts()) {
            IntStream.rangeClosed(1, loaded + 1).forEach(group -> hosts.create(group, "h1"));
            hosts.load(1, 20);
            for (long group = 2; group <= loaded + 1; group++) {
                hosts.callMs.put(group, 10L);
                for (int i = 0; i < 1000; i++) {
                    var unused = hosts.host(1).propose(group, CostlyHosts.COMMAND, TIMEOUT, Routing.FORWARD);
                }
            }
            hosts.stage.runFor(20_000);
            assertThat(hosts.writes.longestGapMs()).isLessThan(Scenarios.ELECTION_MS);
        }
    }

    /** A new thread can be costly, because the state machine builds its thread-locals again. */
    @ParameterizedTest(name = "{0} apply workers")
    @ValueSource(ints = {1, 2})
    void slowGroupKeepsItsThreadOnceNoOtherGroupWaits(int workers) {
        try (CostlyHosts hosts =
                new CostlyHosts(Deployment.FAST, EngineConfig.DEFAULT.withWorkers(1, workers), false)) {
            Set<TaskThread> threads = new HashSet<>();
            hosts.machines = hostId -> StateMachineFactory.concurrent((group, replica) -> {
                HostCounter counter = new HostCounter(StateMachineKind.CONCURRENT, 0);
                counter.beforeBatch = commands -> {
                    threads.add(requireNonNull(EngineThreads.taskThread()));
                    hosts.stage.block(hostId, 1_000);
                };
                return counter.newConcurrentMachine();
            });
            IntStream.rangeClosed(1, 6).forEach(group -> hosts.create(group, "h1"));
            IntFunction<CompletableFuture<?>> write =
                    group -> hosts.host(1).propose(group, CostlyHosts.COMMAND, TIMEOUT, Routing.FORWARD);
            IntStream.rangeClosed(1, 6).mapToObj(write).toList().forEach(hosts::await);
            threads.clear();

            IntStream.range(0, 20).forEach(call -> hosts.await(write.apply(1)));

            assertThat(threads).hasSizeBetween(1, workers + 1);
        }
    }

    @Test
    void rejoinDoesNotWaitForTheCleanupOfOtherGroups() {
        try (CostlyHosts hosts = new CostlyHosts()) {
            hosts.create(1, "h1", "h2", "h3");
            for (long group = 2; group <= 3; group++) {
                hosts.create(group, "h3");
                hosts.cleanupMs.put(group, CostlyHosts.HOUR_MS);
                hosts.await(hosts.host(3).groups().destroy(group, TIMEOUT));
            }
            hosts.await(hosts.host(1).groups().removeMember(1, "h3", TIMEOUT));
            hosts.stage.runFor(2_000);
            hosts.await(hosts.host(1).addMember(1, "h3", "", TIMEOUT));
        }
    }

    @Test
    void hungLookupsOfASecondGroupLeaveReadThreads() {
        try (CostlyHosts hosts = new CostlyHosts(Deployment.FAST, EngineConfig.forProcessors(16), false)) {
            hosts.create(1, "h1");
            for (long group : new long[] {2, 3}) {
                hosts.create(group, "h1");
                hosts.callMs.put(group, CostlyHosts.HOUR_MS);
                hosts.writes.atRate(20, number -> {
                    var unused = hosts.host(1).read(group, "count", SHORT);
                });
                hosts.stage.runFor(15_000);
            }
            assertThat(hosts.await(hosts.host(1).read(1, "count", SHORT))).isEqualTo(0L);
        }
    }

    @ParameterizedTest(name = "called during its outage: {0}")
    @ValueSource(booleans = {false, true})
    void recoveredRemoteGroupServesNextToHungGroups(boolean calledDuringOutage) {
        try (CostlyHosts hosts =
                new CostlyHosts(Deployment.FAST, EngineConfig.DEFAULT.withMaxBytesInMemory(4 << 20), false)) {
            hosts.create(1, "h2", "h3");
            for (long group = 2; group <= 6; group++) {
                hosts.create(group, "h1", "h4");
                hosts.callMs.put(group, CostlyHosts.HOUR_MS);
            }
            hosts.stage.crash("h3");
            hosts.stage.runFor(3_000);
            byte[] command = new byte[16_000];
            hosts.writes.atRate(100, number -> {
                var unused = hosts.host(1).propose(2 + number % 5, command, SHORT, Routing.FORWARD);
            });
            hosts.stage.runFor(3_000);
            if (calledDuringOutage) {
                var unused = hosts.host(1).propose(1, command, SHORT, Routing.FORWARD);
            }
            hosts.stage.runFor(10_000);
            hosts.start(3);
            hosts.await(hosts.host(2).propose(1, command, SHORT, Routing.FORWARD));
            for (int i = 0; i < 100; i++) {
                var unused = hosts.writes.send(hosts.host(1), 1, command.length);
                hosts.stage.runFor(297);
            }
            assertThat(hosts.writes.failed()).as("failed writes of 100").isLessThan(10);
        }
    }

    @Test
    void firstRequestsToManyDeadGroupsLeaveMemory() {
        int dead = 1_500;
        try (CostlyHosts hosts =
                new CostlyHosts(Deployment.FAST, EngineConfig.DEFAULT.withMaxBytesInMemory(4 << 20), false)) {
            hosts.create(1, "h1", "h2");
            Map<Long, String> members = Map.of(1L, "h1", 2L, "h3");
            for (long group = 2; group < 2 + dead; group++) {
                for (int id = 1; id <= 2; id++) {
                    hosts.host(2 * id - 1)
                            .startReplica(
                                    GroupConfig.founding(group, id, members),
                                    new HostCounter(StateMachineKind.IN_MEMORY, 0).factory());
                }
            }
            hosts.stage.runFor(3_000);
            hosts.stage.crash("h3");
            hosts.stage.runFor(3_000);
            byte[] command = new byte[16 << 10];
            hosts.writes.atRate(500, number -> {
                var unused = hosts.host(1).propose(2 + number % dead, command, SHORT, Routing.FORWARD);
            });
            hosts.stage.runFor(5_000);
            for (int i = 0; i < 100; i++) {
                var unused = hosts.writes.send(hosts.host(1), 1, command.length);
                hosts.stage.runFor(97);
            }
            assertThat(hosts.writes.failed()).isZero();
        }
    }
}
