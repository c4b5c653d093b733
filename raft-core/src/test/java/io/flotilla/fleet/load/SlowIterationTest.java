package io.flotilla.fleet.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.sim.Stage;
import io.flotilla.testkit.CounterMachine;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A busy step worker with long iterations looks quiet at the start of each. */
@Tag("slow")
class SlowIterationTest {
    private static final int BUSY_GROUPS = 200;
    private static final long BLOCKED_GROUP = BUSY_GROUPS + 1;

    private final Stage stage = new Stage(4, 1, EngineConfig.DEFAULT.withWorkers(1, 1));
    private int proposals;

    @Test
    void immediateCommitAnnouncementsDoNotStarveOtherTimers() {
        List.of("h1", "h2", "h3", "h4").forEach(stage::start);
        NodeHost host = stage.host("h1");
        LongStream.rangeClosed(1, BUSY_GROUPS).forEach(group -> create(group, Map.of(1L, "h1", 2L, "h2", 3L, "h3")));
        create(BLOCKED_GROUP, Map.of(1L, "h1", 2L, "h4"));
        stage.runFor(2_000);
        for (long group = 1; group <= BLOCKED_GROUP; group++) {
            var unused = host.transferLeadership(group, 1, Fleet.TIMEOUT);
        }
        stage.runFor(2_000);
        runSlowIterations(host, 100);

        stage.setLoss("h1", "h4", 100);
        var blocked = host.propose(BLOCKED_GROUP, new byte[8], Fleet.SHORT, Routing.FORWARD);
        runSlowIterations(host, 100);

        assertThat(blocked).isCompletedExceptionally();
    }

    private void create(long group, Map<Long, String> members) {
        new TreeMap<>(members)
                .forEach((id, host) -> stage.host(host)
                        .startReplica(GroupConfig.founding(group, id, members), CounterMachine.factory()));
    }

    private void runSlowIterations(NodeHost host, int count) {
        for (int i = 0; i < count; i++) {
            stage.hang("h1", "step-0");
            for (int k = 0; k < 8; k++) {
                var unused = host.propose(1 + proposals++ % BUSY_GROUPS, new byte[8], Fleet.TIMEOUT, Routing.FORWARD);
            }
            stage.runFor(5);
            long before = messages(host);
            stage.hang("h1");
            stage.runUntil(() -> messages(host) != before, 50);
        }
    }

    private static long messages(NodeHost host) {
        return host.info().counters().entrySet().stream()
                .filter(counter -> counter.getKey().contains("messages"))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }
}
