package io.flotilla.fleet.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.OneStepWorker;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.SeededRandom;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** If a step worker dies or the log store fails, no caller keeps waiting and no group appears alive. */
class DeadWorkerTest {
    private final SeededRandom seeded = new SeededRandom(1);
    private boolean broken;

    private Stage open(EngineConfig engine) {
        Stage stage = new Stage(1, 1, engine.withApplyWithStep(true));
        NodeHost host = stage.start("h1", "sim", "h1", () -> {
            if (broken) {
                throw new IllegalStateException("no randomness left");
            }
            return seeded.nextLong();
        });
        host.startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), CounterMachine.factory());
        CompletableFuture<?> ready = host.ready(1, Duration.ofSeconds(5));
        stage.runFor(1_000);
        assertThat(ready).isCompleted();
        return stage;
    }

    @Test
    @OneStepWorker
    void workerCrashFailsAllRequestsAndReplicas() {
        Stage stage = open(EngineConfig.DEFAULT);
        NodeHost host = stage.host("h1");
        broken = true;
        host.startReplica(GroupConfig.founding(2, 1, Map.of(1L, "h1")), CounterMachine.factory());
        CompletableFuture<?> waiting = host.ready(2, Duration.ofSeconds(5));
        stage.runFor(1_000);
        assertThat(host.health().problemsOf(ProblemKind.HOST_FAILED))
                .singleElement()
                .asString()
                .contains("step-0")
                .contains("no randomness left");
        assertThat(waiting).isCompletedExceptionally();
        assertThat(host.leader(1).isKnown()).isFalse();
        assertThat(host.info(1).role()).isEqualTo("failed");
        assertThat(host.propose(1, new byte[1], Duration.ofSeconds(5), Routing.FORWARD)
                        .handle((value, cause) -> cause))
                .isCompletedWithValueMatching(cause -> cause instanceof FlotillaException.Unavailable);
        CompletableFuture<?> stopped = host.groups().stopReplica(1);
        assertThat(stopped).isCompletedExceptionally();
    }

    @Test
    void workerCrashDisablesTheGroupsOfOtherWorkers() {
        Stage stage = open(EngineConfig.DEFAULT.withWorkers(2, 1));
        NodeHost host = stage.host("h1");
        for (long group = 2; group <= 9; group++) {
            host.startReplica(GroupConfig.founding(group, 1, Map.of(1L, "h1")), CounterMachine.factory());
        }
        stage.runFor(1_000);
        assertThat(host.info().groups())
                .hasSize(9)
                .allMatch(info -> info.leader().isKnown());
        broken = true;
        host.startReplica(GroupConfig.founding(10, 1, Map.of(1L, "h1")), CounterMachine.factory());
        stage.runFor(1_000);
        assertThat(host.info().groups().subList(0, 9))
                .extracting(GroupInfo::role)
                .containsOnly("failed");
    }

    @Test
    void drainOfAHostWhoseStoreHasFailedFails() {
        Stage stage = open(EngineConfig.DEFAULT);
        NodeHost host = stage.host("h1");
        stage.disk("h1").failNextSave(InMemoryDisk.FailedSave.LOST);
        var unused = host.propose(1, new byte[1], Duration.ofSeconds(5), Routing.FORWARD);
        stage.runFor(1_000);

        CompletableFuture<?> drain = host.drain(Duration.ofSeconds(5));
        stage.runFor(100);

        assertThat(drain.handle((left, cause) -> cause.getCause()))
                .isCompletedWithValueMatching(cause -> cause instanceof FlotillaException.Unavailable);
    }

    /** The order to start it was given in time; its worker sees it when the store has failed. */
    @Test
    void aReplicaThatIsStartedWhileTheStoreFailsDoesNotLookAlive() {
        Stage stage = open(EngineConfig.DEFAULT);
        NodeHost host = stage.host("h1");
        CompletableFuture<?> stopped = host.groups().stopReplica(1);
        stage.runFor(1_000);
        assertThat(stopped).isCompleted();
        stage.hang("h1", "log");
        host.startReplica(GroupConfig.founding(2, 1, Map.of(1L, "h1")), CounterMachine.factory());
        stage.runFor(1_000);
        stage.disk("h1").failNextSave(InMemoryDisk.FailedSave.LOST);
        stage.hang("h1", "step-0");
        host.startReplica(1, CounterMachine.factory());
        stage.runFor(1_000);
        stage.hang("h1");
        stage.runFor(1_000);
        assertThat(host.info(1).role()).isEqualTo("failed");
        assertThat(host.info(1)).matches(found -> found.has(ProblemKind.REPLICA_FAILED));
        assertThat(host.health()).matches(found -> found.has(ProblemKind.HOST_FAILED));
    }
}
