package io.flotilla.fleet.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A membership change must not make a group depend on a disk that had stalled before the change began. */
class StalledMemberTest {
    private final Stage stage = new Stage(3, 1, EngineConfig.DEFAULT);
    private final Fleet sim = Fleet.on(stage, 1);

    @ParameterizedTest
    @CsvSource({"true, 1", "true, 2", "false, 1", "false, 2"})
    void groupKeepsServingAndShrinksOnceTheDiskRecovers(boolean leaderStalls, int voters) {
        sim.startAll();
        sim.awaitReady();
        long leader = sim.leaderOf(1, 1);
        long stalled = leaderStalls ? leader : leader % 3 + 1;
        long healthy = stalled % 3 + 1;
        sim.await(sim.propose(healthy, 1, "before"));
        stage.runFor(300);
        Map<String, MemberSpec> target = new TreeMap<>(Map.of("h" + stalled, MemberSpec.voter("")));
        if (voters == 2) {
            target.put("h" + healthy, MemberSpec.voter(""));
        }

        stage.hangStore("h" + stalled, true);
        var unused = sim.host(leader).reconfigure(1, target, Duration.ofSeconds(5));
        stage.runFor(15_000);
        assertThat(sim.await(sim.propose(healthy, 1, "during")).value()).isEqualTo(2);

        stage.hangStore("h" + stalled, false);
        stage.runFor(15_000);
        assertThat(sim.host(stalled).info(1).membership().all().values()).containsExactlyElementsOf(target.keySet());
    }
}
