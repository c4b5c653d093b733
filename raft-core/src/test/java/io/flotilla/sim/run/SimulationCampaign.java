package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.Campaign;
import io.flotilla.sim.Quiet;
import io.flotilla.sim.RunReport;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Simulation;
import io.flotilla.sim.fleet.CutShare;
import io.flotilla.sim.fleet.FleetCoverage;
import io.flotilla.sim.fleet.FleetSimulation;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The campaign, run only by {@code -Psim} and {@code -Pvirtual}. It runs {@code sim.seeds} seeds, however long they
 * take, or else for {@code sim.minutes}, from {@code sim.first} on. The default first seed comes from the clock, so
 * that campaigns differ. It prints its totals even if seeds fail. Half of the seeds run the fleet simulation. With
 * {@code -Dsim.coverage}, further fleet seeds run until every situation of {@link FleetCoverage} was reached. The fleet
 * runs together must cut most of their commands into parts.
 */
@Tag("long")
@Tag("virtual")
class SimulationCampaign {
    private static final long EVENTS = Long.getLong("sim.events", 20_000);
    /** Coverage must be complete within this many seeds, half of them fleet seeds. */
    private static final long COVERAGE_SEEDS = 600;

    /** With fewer fleet runs, a few long ones without parts could decide the share of cut commands. */
    private static final long CUT_SHARE_RUNS = 60;

    private final FleetCoverage coverage = new FleetCoverage();

    @Test
    void noSeedFails() throws InterruptedException {
        long first = Long.getLong("sim.first", TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis()) * 1_000);
        long seeds = Long.getLong("sim.seeds", 0);
        try (Quiet quiet = new Quiet()) {
            Campaign campaign = new Campaign(this::run, 2);
            Campaign.Result result = seeds > 0
                    ? campaign.seeds(first, seeds, Long.MAX_VALUE)
                    : campaign.seeds(
                            first, Long.MAX_VALUE / 2, TimeUnit.MINUTES.toNanos(Long.getLong("sim.minutes", 10)));
            System.out.println("simulation from seed " + first + ", " + EVENTS + " events a seed, "
                    + Replay.versionAndCommit() + ": " + result);
            CutShare share = coverage.cutShare();
            System.out.println("fleet, " + share.runs() + " runs: " + share);
            report(result.failures());
            assertThat(result.seeds()).as("seeds that were run").isGreaterThanOrEqualTo(Math.max(1, seeds));
            assertThat(result.failures()).as("failed seeds").isEmpty();
            if (Boolean.getBoolean("sim.coverage")) {
                completeCoverage(first + result.seeds(), COVERAGE_SEEDS - result.seeds());
            }
            requireMostCommandsCut(coverage.cutShare());
        }
    }

    private static void requireMostCommandsCut(CutShare share) {
        if (share.runs() >= CUT_SHARE_RUNS) {
            assertThat(share.cut())
                    .as("commands cut into parts, of %d committed in %d fleet runs", share.committed(), share.runs())
                    .isGreaterThan(share.committed() / 2);
        }
    }

    private void completeCoverage(long first, long count) throws InterruptedException {
        RunReport skipped = new RunReport(0, 0, 0, 0, 0, true, 0);
        Campaign campaign =
                new Campaign(seed -> isFleet(seed) && !coverage.missing().isEmpty() ? run(seed) : skipped, 2);
        List<Campaign.Failure> failures =
                campaign.seeds(first, count, Long.MAX_VALUE).failures();
        report(failures);
        assertThat(failures).as("failed seeds").isEmpty();
        assertThat(coverage.missing())
                .as("situations that no fleet seed reached")
                .isEmpty();
    }

    private static void report(List<Campaign.Failure> failures) {
        for (Campaign.Failure failure : failures) {
            if (isFleet(failure.seed())) {
                System.out.println(failure.cause().getMessage() + "\n  again: "
                        + Replay.command("raft-core", "FleetSimulationTest#aSeedRepeatsItsRun") + " -Dsim.seed="
                        + failure.seed());
                continue;
            }
            System.out.println(Replay.report(
                    scenario(failure.seed()),
                    failure.cause(),
                    Setup.USUAL,
                    Path.of("target", "sim-failures"),
                    Replay.command(
                                    "raft-core",
                                    isFinite(failure.seed())
                                            ? "FiniteResourcesTest"
                                            : hasFeatures(failure.seed()) ? "FeatureSimulationTest" : "SimulationTest")
                            + " -Dsim.events=" + EVENTS));
        }
    }

    /** Names a failing seed at once, so that it can be replayed while the campaign continues. */
    private RunReport run(long seed) {
        try {
            return simulate(seed);
        } catch (RuntimeException | Error e) {
            System.out.println("seed " + seed + " failed; the details follow when the campaign ends");
            throw e;
        }
    }

    private RunReport simulate(long seed) {
        if (!isFleet(seed)) {
            return Simulation.run(scenario(seed));
        }
        FleetSimulation fleet = new FleetSimulation(seed);
        try {
            RunReport report = fleet.run();
            coverage.add(fleet);
            return report;
        } catch (RuntimeException | AssertionError e) {
            throw new AssertionError(fleet.describe() + "\n" + e, e);
        }
    }

    private static boolean isFleet(long seed) {
        return Math.floorMod(seed, 4) >= 2;
    }

    private static boolean hasFeatures(long seed) {
        return seed % 2 != 0;
    }

    /** One in three of the seeds that run no fleet. A fleet decides by itself. */
    private static boolean isFinite(long seed) {
        return seed % 3 == 0;
    }

    private static Scenario scenario(long seed) {
        if (isFinite(seed)) {
            return Scenario.ofSeedWithFiniteResources(seed, EVENTS);
        }
        return hasFeatures(seed) ? Scenario.ofSeedWithFeatures(seed, EVENTS) : Scenario.ofSeed(seed, EVENTS);
    }
}
