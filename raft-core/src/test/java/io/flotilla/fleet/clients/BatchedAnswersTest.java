package io.flotilla.fleet.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ClusterClient;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The answers of a batch of lookups travel together, but a slow lookup does not keep the earlier ones for long. */
class BatchedAnswersTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Stage stage = new Stage(
            Shape.plain().with(Setting.HOSTS, 2).with(Setting.UPDATE_US, 1),
            1,
            EngineConfig.DEFAULT,
            InternalLimits.PRODUCTION);

    private ClusterClient client;

    /** A query is the milliseconds that its lookup takes. */
    private final class Slow implements StateMachine {
        @Override
        public Result update(Command command) {
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query) {
            int ms = ByteBuffer.wrap((byte[]) query).getInt();
            if (ms > 0) {
                stage.block("h1", ms);
            }
            return query;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) {}

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) {}
    }

    @BeforeEach
    void start() {
        stage.configure((host, config) -> config.clients(Service.OPEN));
        stage.setPeerAddresses("h1", Map.of());
        stage.start("h1")
                .startReplica(
                        GroupConfig.founding(1, 1, Map.of(1L, "h1")),
                        StateMachineFactory.inMemory((group, replica) -> new Slow()));
        client = stage.startClient("h2", List.of("h1:1"), config -> {}).client();
        assertThat(stage.runUntil(query(0)::isDone, 30_000)).isTrue();
    }

    @AfterEach
    void end() {
        stage.world().end();
    }

    private CompletableFuture<byte @Nullable []> query(int ms) {
        return client.query(1, Service.queryFor(ms), TIMEOUT);
    }

    @Test
    void answerOfASlowLookupDoesNotWaitForTheNext() {
        var first = query(5);
        var second = query(100);
        stage.runFor(30);

        assertThat(first).isCompleted();
        assertThat(second).isNotDone();
    }

    @Test
    void answerArrivesAlthoughTheNextLookupHangs() {
        var first = query(0);
        var second = query(20_000);
        stage.runFor(30);

        assertThat(first).isCompleted();
        assertThat(second).isNotDone();
    }
}
