package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.Campaign;
import io.flotilla.sim.Quiet;
import io.flotilla.sim.RunReport;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Shape;
import io.flotilla.sim.Simulation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Faults on links, disks and state machines of finite speed. The campaign runs many more seeds. */
@Tag("long")
@Tag("virtual")
class FiniteResourcesTest {
    private static final long EVENTS = Long.getLong("sim.events", 5_000);

    @Test
    void noSeedBreaksAnInvariant() throws Exception {
        String command = Replay.command("raft-core", "FiniteResourcesTest") + " -Dsim.events=" + EVENTS;

        Campaign.Result result =
                new Seeds(command, Setup.USUAL, seed -> Scenario.ofSeedWithFiniteResources(seed, EVENTS)).run(1, 4, 2);

        assertThat(result.failures()).isEmpty();
    }

    @Test
    void callsThatBlockInVirtualTimeKeepARunDeterministic() {
        Scenario scenario = Scenario.ofSeed(1, 3_000)
                .withShape(Shape.plain()
                        .with(Setting.EVENTS, 3_000)
                        .with(Setting.GROUPS, 3)
                        .with(Setting.APPLY_WORKERS, 2)
                        .with(Setting.FLUSH_US, 2_000)
                        .with(Setting.UPDATE_US, 500)
                        .with(Setting.LINK_KBIT, 20_000)
                        .with(Setting.STEADY_LOAD, 50));
        try (Quiet quiet = new Quiet()) {
            RunReport first = Simulation.run(scenario);

            assertThat(Simulation.run(scenario)).isEqualTo(first);
        }
    }
}
