package io.flotilla.fleet.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A rebuild deletes a state only after another voter has read its own. */
class CopyVerificationTest {
    private final Fleet fleet =
            Fleet.blocking(StateMachineKind.ON_DISK, (host, config) -> {}).create(1, 3);

    @Test
    void oldSnapshotFileVerifiesNothing() {
        fleet.write(1);
        fleet.stage.runFor(20_000);
        for (int host = 1; host <= 2; host++) {
            fleet.await(fleet.host(host).snapshot(1, Fleet.TIMEOUT));
            fleet.disk("h" + host, 1).beforeSave = (files, stop) -> {
                throw new DamagedStateException("bad block");
            };
        }
        assertThat(fleet.failure(fleet.host(3).groups().rebuild(1, Fleet.MEDIUM)))
                .hasMessageContaining("nothing was deleted");
    }

    @Test
    void onlyOneFollowerVerifies() {
        fleet.await(fleet.host(1).transferLeadership(1, "h1", Fleet.TIMEOUT));
        fleet.write(1);
        List<String> saving = new ArrayList<>();
        for (String hostId : List.of("h1", "h2")) {
            fleet.disk(hostId, 1).beforeSave = (files, stop) -> {
                saving.add(hostId);
                fleet.stage.block(hostId, 10_000);
            };
        }
        var rebuild = fleet.host(3).groups().rebuild(1, Fleet.LONG);
        fleet.stage.runFor(8_000);
        assertThat(saving).containsExactly("h2");
        fleet.await(rebuild);
    }
}
