package io.flotilla.sim.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.sim.Campaign;
import io.flotilla.sim.Fault;
import io.flotilla.sim.Scenario;
import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.Seeds;
import io.flotilla.sim.Setting;
import io.flotilla.sim.Setup;
import io.flotilla.sim.Shape;
import io.flotilla.sim.fault.FaultKind;
import io.flotilla.sim.fault.Faults;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A host with on-disk state machines is killed and later loses power. The state that it read after the kill was never
 * synced, and is lost. An engine that trusted it would have compacted the log too early.
 */
@Tag("long")
@Tag("virtual")
class KillThenPowerLossTest {
    private static final long SEEDS = Long.getLong("sim.killed", 30);
    private static final long EVENTS = 10_000;
    private static final int PAIRS = 25;
    private static final FaultKind KILL = Objects.requireNonNull(Faults.named("kill"));
    private static final FaultKind CRASH = Objects.requireNonNull(Faults.named("crash"));
    private static final long THINK_US = 1_000_000;
    private static final long RESTART_MS = 5;

    /** A seed's scenario with on-disk state machines and kills, each followed by a power failure of the same host. */
    private static Scenario scenario(long seed) {
        Scenario drawn = Scenario.ofSeed(seed, EVENTS);
        Shape shape = drawn.shape()
                .with(Setting.MACHINE, 2)
                .with(Setting.GROUPS, 8)
                .with(Setting.CLIENTS, 2)
                .with(Setting.THINK_US, THINK_US);
        SeededNumbers numbers = new SeededNumbers(seed ^ 0x6B11_1ED5L);
        List<Fault> faults = new ArrayList<>();
        for (int i = 0; i < PAIRS; i++) {
            long host = 1 + numbers.below(shape.get(Setting.HOSTS));
            long at = numbers.below(EVENTS);
            faults.add(new Fault(at, KILL, host, RESTART_MS));
            faults.add(new Fault(at + numbers.skewed(20, 3_000), CRASH, host, RESTART_MS));
        }
        faults.sort(Comparator.comparingLong(Fault::atEvent));
        return new Scenario(seed, shape, faults);
    }

    @Test
    void dataReadAfterAKillIsNotAssumedDurable() throws Exception {
        Seeds seeds = new Seeds(
                Replay.command("raft-core", "KillThenPowerLossTest"), Setup.USUAL, KillThenPowerLossTest::scenario);
        Campaign.Result result = seeds.run(1, SEEDS, 2);
        System.out.println("killed, then without power: " + result);
        assertThat(result.events()).isPositive();
        assertThat(Seeds.oneIsNamed() || result.faults() > SEEDS * PAIRS)
                .as("faults")
                .isTrue();
    }
}
