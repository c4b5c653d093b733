package io.flotilla.example.tutorial;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CounterSimulationTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");

    private final Stage stage = new Stage(/* hostCount= */ 3, /* seed= */ 1, EngineConfig.DEFAULT);

    @Test
    void countsEachWriteOnceWhileHostsCrash() {
        for (int id = 1; id <= 3; id++) {
            stage.start("h" + id).startReplica(GroupConfig.founding(1, id, MEMBERS), Counter.FACTORY);
        }
        stage.runFor(5_000);
        for (int id = 1; id <= 3; id++) {
            NodeHost survivor = stage.host("h" + (id % 3 + 1));
            var write = survivor.propose(1, new byte[] {1}, TIMEOUT);
            stage.crash("h" + id);
            assertThat(stage.runUntil(write::isDone, 30_000)).isTrue();
            assertThat(write.resultNow().value()).isEqualTo(id);
            stage.start("h" + id).startReplica(1, Counter.FACTORY);
        }
    }
}
