package io.flotilla.sim.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.Quiet;
import io.flotilla.sim.RunReport;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few seeds of the fleet simulation. {@code -Dsim.seed=N} replays one seed, with the engine's log. */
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

    /** A generator that stops reaching a situation would pass every seed without testing it. */
    @Test
    @Tag("long")
    void seedsReachEveryOperationAndFault() {
        Set<String> missing = new TreeSet<>(List.of(
                "call during close",
                "checkConsistency succeeded",
                "compressed block stored",
                "configure succeeded",
                "create succeeded",
                "createOnHosts succeeded",
                "deleteReplica succeeded",
                "destroy succeeded",
                "disk filled",
                "drain succeeded",
                "fenced proposal applied",
                "forceDestroy succeeded",
                "frames lost",
                "group repaired",
                "group repaired again",
                "group restored",
                "host dropped",
                "host wiped",
                "invitation declined",
                "lease read",
                "log memory full",
                "managed proposal applied",
                "open failed",
                "outage",
                "proposal during a restore",
                "read at an index",
                "reconfigure succeeded",
                "release learned from a peer",
                "restore failed",
                "result unavailable",
                "session evicted",
                "setCompression succeeded",
                "enableTime succeeded",
                "setLease succeeded",
                "single fault STALLED_DISK",
                "slow restore",
                "snapshot imported",
                "stall during a pending change",
                "step worker hung",
                "stored time resumed",
                "subscriber caught up",
                "subscriber got LogCompacted",
                "subscriber got SESSION_COMMAND",
                "time recorded",
                "timer fired",
                "timer fired after its grace period",
                "writes lost in a repair"));
        try (Quiet quiet = new Quiet()) {
            for (long seed = 1; seed <= 300 && !missing.isEmpty(); seed++) {
                FleetSimulation simulation = new FleetSimulation(seed);
                run(simulation);
                missing.removeAll(simulation.reached().keySet());
            }
        }
        assertThat(missing).isEmpty();
    }

    private static RunReport run(FleetSimulation simulation) {
        try {
            return simulation.run();
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(e + "\n" + simulation.describe(), e);
        }
    }
}
