package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.Campaign;
import io.flotilla.sim.Quiet;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.ScenarioFile;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Simulation;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Coverage;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sessions, leases and witnesses under all faults, from the same seeds in every build. */
@Tag("long")
@Tag("virtual")
@Tag("release")
class FeatureSimulationTest {
    private static final long SEEDS = Long.getLong("sim.features", 40);
    private static final long EVENTS = Long.getLong("sim.events", 20_000);

    final Map<Coverage, Long> reached = new ConcurrentSkipListMap<>();
    private final Set<Long> kindsWithDuplicates = new ConcurrentSkipListSet<>();

    @Test
    void noSeedBreaksAnInvariantAndEveryFeatureIsExercised() throws Exception {
        String command = Replay.command("raft-core", "FeatureSimulationTest") + " -Dsim.events=" + EVENTS;
        Setup usual = Setup.USUAL;
        Setup setup = new Setup(usual.machines(), CountingWorkload::new, usual.write(), usual.disks());
        Campaign.Result result =
                new Seeds(command, setup, seed -> Scenario.ofSeedWithFeatures(seed, EVENTS)).run(1, SEEDS, 2);
        System.out.println("simulation with features: " + result + "; " + reached);
        if (Seeds.oneIsNamed()) {
            return;
        }
        assertThat(reached).containsOnlyKeys(Coverage.values()).doesNotContainValue(0L);
        assertThat(kindsWithDuplicates).containsExactly(0L, 1L, Setting.ON_DISK);
        assertThat(result.undecided() * 100).as("undecided histories").isLessThanOrEqualTo(200 + 2 * SEEDS);
    }

    @Test
    void aScenarioFileReplaysTheSameRun() throws Exception {
        Scenario drawn = Scenario.ofSeed(1, 3_000);
        Scenario scenario = drawn.withShape(Shape.plain()
                .with(Setting.EVENTS, 3_000)
                .with(Setting.VOTERS, 2)
                .with(Setting.CHANGES, 1)
                .with(Setting.WITNESSES, 1)
                .with(Setting.SESSIONS, 1)
                .with(Setting.LEASE_MS, 500));
        try (Quiet quiet = new Quiet()) {
            assertThat(Simulation.run(ScenarioFile.parse(ScenarioFile.print(scenario))))
                    .isEqualTo(Simulation.run(scenario));
        }
    }

    /** The key-value workload, which also adds up the coverage of its run. */
    final class CountingWorkload extends ObservedKvWorkload {
        @Override
        public boolean finished(World world) {
            for (Coverage situation : Coverage.values()) {
                reached.merge(situation, world.facts().reached(situation), Long::sum);
            }
            if (world.facts().reached(Coverage.DUPLICATE_COMMITTED) > 0) {
                kindsWithDuplicates.add(world.shape().get(Setting.MACHINE));
            }
            return super.finished(world);
        }
    }
}
