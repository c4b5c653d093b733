package io.flotilla.fleet.bootstrap;

import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.StoppedHost;
import io.flotilla.fleet.Fleet;
import io.flotilla.testkit.InMemoryDisk;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Who may disable a host, and how its data is recovered. */
class DisabledHostTest {
    private final Fleet fleet = new Fleet(IN_MEMORY).create(1, 3);

    @Test
    void clientStillRevealsARollbackAndARepairRecoversTheData() {
        fleet.write(1);
        fleet.stage.runFor(1_000);
        fleet.crash(3);
        InMemoryDisk copy = fleet.stage.disk("h3").copy();
        fleet.start(3);
        fleet.stage.runFor(3_000);
        List.of(1, 2, 3).forEach(fleet::crash);
        fleet.stage.restore("h3", copy);
        fleet.start(3);
        fleet.until(() -> !fleet.host(3).health().live());
        fleet.stage.runFor(1_000);
        List.of(3, 4).forEach(fleet::crash);

        try (StoppedHost stopped = fleet.stage.stopped("h3")) {
            assertThatThrownBy(stopped::reenable).hasMessageContaining("first repair or discard");
            stopped.repair(stopped.plan(1));
            stopped.reenable();
        }
        fleet.start(3);
        assertThat(fleet.count(3)).isEqualTo(1L);
    }

    @Test
    void hostThatAForgottenServerHasDisabledRunsAgainWithItsWrites() {
        List.of(1, 2, 3, 4).forEach(fleet::crash);
        fleet.stage.wipe("h1");
        fleet.start(1);
        fleet.create(1, 1).write(1);
        fleet.start(3);
        fleet.until(() -> !fleet.host(1).health().live());
        fleet.stage.runFor(1_000);
        List.of(1, 3).forEach(fleet::crash);

        try (StoppedHost stopped = fleet.stage.stopped("h1")) {
            stopped.reenable();
        }
        fleet.start(1);
        assertThat(fleet.write(1).value()).isEqualTo(2);
    }
}
