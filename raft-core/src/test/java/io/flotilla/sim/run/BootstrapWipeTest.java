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
 * Hosts are wiped, isolated and restarted during bootstrap. An initial member becomes active only when all others have
 * persisted its store incarnation, so they recognize a wiped one. A replica that has lost a vote or an acknowledged
 * entry must never send again.
 */
@Tag("long")
@Tag("virtual")
@Tag("release")
class BootstrapWipeTest {
    private static final long SEEDS = Long.getLong("sim.founders", 300);
    private static final long EVENTS = 1_500;
    private static final int WIPES = 4;
    /** The last host is never wiped, because no wipe can be detected if all hosts have lost their records. */
    private static final long HOSTS = 3;

    private static final FaultKind WIPE = Objects.requireNonNull(Faults.named("wipe-founder"));
    private static final FaultKind CRASH = Objects.requireNonNull(Faults.named("crash"));
    private static final FaultKind ISOLATE = Objects.requireNonNull(Faults.named("isolate"));

    private static Scenario scenario(long seed) {
        Shape shape = Scenario.ofSeed(seed, EVENTS)
                .shape()
                .with(Setting.FOUNDING, 1)
                .with(Setting.HOSTS, HOSTS)
                .with(Setting.VOTERS, HOSTS)
                .with(Setting.GROUPS, 2);
        SeededNumbers numbers = new SeededNumbers(seed ^ 0xF0_0DE5L);
        List<Fault> faults = new ArrayList<>();
        for (int i = 0; i < WIPES; i++) {
            long mayForget = 1 + numbers.below(HOSTS - 1);
            faults.add(new Fault(numbers.skewed(1, EVENTS), WIPE, mayForget, numbers.skewed(1, 300)));
            for (FaultKind kind : List.of(CRASH, CRASH, ISOLATE)) {
                faults.add(Fault.draw(numbers.skewed(1, EVENTS), kind, shape, numbers));
            }
        }
        faults.sort(Comparator.comparingLong(Fault::atEvent));
        return new Scenario(seed, shape, faults);
    }

    @Test
    void wipedInitialMemberStaysInactive() throws Exception {
        Seeds seeds =
                new Seeds(Replay.command("raft-core", "BootstrapWipeTest"), Setup.USUAL, BootstrapWipeTest::scenario);
        Campaign.Result result = seeds.run(1, SEEDS, 2);
        System.out.println("founders that are wiped: " + result);
        assertThat(result.events()).isPositive();
        assertThat(Seeds.oneIsNamed() || result.operations() > SEEDS)
                .as("groups are founded nevertheless, in many runs")
                .isTrue();
    }
}
