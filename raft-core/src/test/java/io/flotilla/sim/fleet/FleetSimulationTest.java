package io.flotilla.sim.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.Quiet;
import io.flotilla.sim.RunReport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few seeds of the fleet simulation. {@code -Dsim.seed=N} replays one seed, with the engine's log. */
@Tag("long")
@Tag("virtual")
class FleetSimulationTest {
    @Test
    void aSeedRepeatsItsRun() {
        Long named = Long.getLong("sim.seed");
        if (named != null) {
            assertThat(run(new FleetSimulation(named)).events()).isPositive();
            return;
        }
        try (Quiet quiet = new Quiet()) {
            for (long seed = 1; seed <= 2; seed++) {
                assertThat(run(new FleetSimulation(seed))).isEqualTo(run(new FleetSimulation(seed)));
            }
        }
    }

    /** In this run, a host joins a group with an initial member whose host was wiped before the group existed. */
    @Test
    @Tag("release")
    void laterMemberTakesNoInitialMemberForLost() {
        try (Quiet quiet = new Quiet()) {
            assertThat(run(new FleetSimulation(1_799_477_825_398L)).events()).isPositive();
        }
    }

    private static RunReport run(FleetSimulation simulation) {
        try {
            return simulation.run();
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(e + "\n" + simulation.describe(), e);
        }
    }
}
