package io.flotilla.fleet.snapshots;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Groups on two step workers wait for a host's only snapshot thread. */
class SnapshotQueueTest {
    private final Stage stage = new Stage(1, 7, EngineConfig.DEFAULT.withWorkers(2, 1));
    private final NodeHost host = stage.start("h1");
    private final List<Long> ofFirstWorker = new ArrayList<>();
    private final List<Long> ofSecondWorker = new ArrayList<>();

    SnapshotQueueTest() {
        for (long group = 1; group <= 8; group++) {
            host.startReplica(
                    GroupConfig.founding(group, 1, Map.of(1L, "h1")),
                    new HostCounter(StateMachineKind.IN_MEMORY, 0).factory());
        }
        stage.runFor(3_000);
        stage.hang("h1", "step-1");
        Map<Long, CompletableFuture<?>> writes = new TreeMap<>();
        for (long group = 1; group <= 8; group++) {
            writes.put(group, host.propose(group, COMMAND, TIMEOUT, Routing.FORWARD));
        }
        stage.runFor(50);
        writes.forEach((group, write) -> (write.isDone() ? ofFirstWorker : ofSecondWorker).add(group));
        stage.hang("h1");
        stage.runFor(50);
    }

    private CompletableFuture<?> snapshot(long group) {
        CompletableFuture<?> call = host.snapshot(group, TIMEOUT);
        stage.runFor(10);
        return call;
    }

    @Test
    void replicaThatHasTakenTheThreadByItselfDoesNotHoldUpTheQueue() {
        stage.hang("h1", "snapshot-0");
        CompletableFuture<?> running = snapshot(ofSecondWorker.get(0));
        CompletableFuture<?> first = snapshot(ofFirstWorker.get(0));
        CompletableFuture<?> second = snapshot(ofFirstWorker.get(1));
        stage.hang("h1");
        stage.runFor(10);
        // The first step worker would notice the free thread only in its next period, a second after the last.
        assertThat(running).isCompleted();
        assertThat(first).isNotDone();

        var unused = host.propose(ofFirstWorker.get(0), COMMAND, TIMEOUT, Routing.FORWARD);
        stage.runFor(20);

        assertThat(first).isCompleted();
        assertThat(second).isCompleted();
    }
}
