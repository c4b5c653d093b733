package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.Campaign;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Shape;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.work.Operation;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** All faults, with clients so slow that groups fall asleep between requests. */
@Tag("long")
@Tag("virtual")
@Tag("release")
class HibernationSimulationTest {
    private static final long SEEDS = Long.getLong("sim.hibernation", 30);
    private static final long EVENTS = 20_000;

    final AtomicLong callsBesideSleepers = new AtomicLong();

    private static Scenario scenario(long seed) {
        Scenario drawn = seed % 3 == 0 ? Scenario.ofSeedWithFeatures(seed, EVENTS) : Scenario.ofSeed(seed, EVENTS);
        Shape shape = drawn.shape();
        return drawn.withShape(shape.with(Setting.CLIENTS, 1)
                .with(Setting.BURST, 1)
                .with(Setting.THINK_US, 5_000 * shape.get(Setting.ELECTION_MS)));
    }

    @Test
    void noSeedBreaksAnInvariantWhileGroupsSleep() throws Exception {
        Setup usual = Setup.USUAL;
        Setup setup = new Setup(usual.machines(), SleeperCount::new, usual.write(), usual.disks());

        Campaign.Result result = new Seeds(
                        Replay.command("raft-core", "HibernationSimulationTest"),
                        setup,
                        HibernationSimulationTest::scenario)
                .run(1, SEEDS, 2);

        System.out.println(
                "simulation with hibernation: " + result + "; calls beside sleeping replicas: " + callsBesideSleepers);
        if (!Seeds.oneIsNamed()) {
            assertThat(callsBesideSleepers).hasValueGreaterThan(SEEDS);
        }
    }

    /** Counts the requests of the fault-injection phase during which some replica is asleep. */
    final class SleeperCount extends ObservedKvWorkload {
        @Override
        public Operation next(World world, SeededNumbers numbers) {
            if (world.hosts().stream()
                    .map(SimHost::node)
                    .anyMatch(node -> node != null && node.info().counters().getOrDefault("replicas_asleep", 0L) > 0)) {
                callsBesideSleepers.incrementAndGet();
            }
            return super.next(world, numbers);
        }
    }
}
