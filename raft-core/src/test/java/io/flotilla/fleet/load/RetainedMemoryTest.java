package io.flotilla.fleet.load;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.StubMachine;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Entries and results that no gauge counts must be garbage. */
@Tag("slow")
class RetainedMemoryTest {
    private static final int COMMANDS = 100;

    private final Stage stage = new Stage(1, 7, EngineConfig.DEFAULT.withWorkers(1, 1));
    private final NodeHost host = stage.start("h1");
    private final List<WeakReference<byte @Nullable []>> arrays = new ArrayList<>();
    private int results;
    private long firstHeapMb;
    private long lastHeapMb;

    private void start(Function<Command, Result> script) {
        host.startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), StubMachine.inMemory(script));
        stage.runFor(4_000);
    }

    private Result largeResult() {
        results++;
        return new Result(0, new byte[1_000_000]);
    }

    /** The engine copies each result, so a weak reference cannot follow it. */
    private static long liveHeapMb() {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) { // the serial collector leaves some garbage, except in every fourth collection
            System.gc();
            least = Math.min(
                    least,
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
        }
        return least / 1_000_000;
    }

    private long countLiveArrays() {
        System.gc();
        return arrays.stream().filter(array -> array.get() != null).count();
    }

    private void awaitQuarantine() {
        stage.runFor(5_000);
        assertThat(host.info(1).replicaRole()).isEqualTo(ReplicaRole.QUARANTINED);
    }

    @Test
    void resultsOfTimedOutProposalsAreDroppedWithinABatch() {
        start(command -> {
            if (results == 0) {
                firstHeapMb = liveHeapMb();
            } else if (results == COMMANDS - 1) {
                lastHeapMb = liveHeapMb();
            }
            return largeResult();
        });
        stage.hang("h1", "apply-0");
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < COMMANDS; i++) {
            calls.add(host.propose(1, new byte[1], Duration.ofSeconds(60), Routing.FORWARD));
            stage.runFor(5);
        }
        stage.runFor(65_000);

        stage.hang("h1");
        stage.runFor(1_000);

        assertThat(calls.get(COMMANDS - 1)).isCompletedExceptionally();
        assertThat(results).isEqualTo(COMMANDS);
        assertThat(lastHeapMb - firstHeapMb).as("MB kept of 100").isLessThan(10);
    }

    @Test
    void quarantinedReplicaFreesItsEntries() {
        start(command -> {
            assertThat(command.buffer().byteArray()).hasSizeGreaterThan(500_000);
            arrays.add(new WeakReference<>(command.buffer().byteArray()));
            throw new IllegalStateException("a bug");
        });

        var unused = host.propose(1, new byte[500_000], TIMEOUT, Routing.FORWARD);
        awaitQuarantine();

        assertThat(arrays).hasSize(1);
        assertThat(countLiveArrays()).isZero();
    }

    @Test
    void quarantinedReplicaFreesTheResultsOfItsLastBatch() {
        start(command -> {
            if (results == 0) {
                firstHeapMb = liveHeapMb();
            } else if (results == 10) {
                lastHeapMb = liveHeapMb();
                throw new IllegalStateException("a bug");
            }
            return largeResult();
        });

        for (int i = 0; i <= 10; i++) {
            var unused = host.propose(1, new byte[1], TIMEOUT, Routing.FORWARD);
        }
        awaitQuarantine();

        assertThat(lastHeapMb - firstHeapMb).as("MB in the batch").isGreaterThan(6);
        assertThat(liveHeapMb() - firstHeapMb).as("MB kept").isLessThan(4);
    }
}
