package io.flotilla.fleet.membership;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.fleet.Fleet;
import io.flotilla.model.MemberSpec;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A disk stalls while the membership change of an idle group waits for a new member. */
@Tag("slow")
class PendingChangeStallTest {
    private final Fleet fleet = new Fleet(ON_DISK).create(1, 3);

    @ParameterizedTest
    @CsvSource({"h1, false", "h2, false", "h2, true"})
    void groupKeepsServingAndChangesOnceTheDiskRecovers(String stalled, boolean newLeader) {
        fleet.stage.runFor(3_000);
        fleet.crash(4);
        var unused = fleet.host(1)
                .reconfigure(1, Map.of(stalled, MemberSpec.voter(""), "h4", MemberSpec.voter("")), TIMEOUT);
        fleet.stage.runFor(3_000);
        if (newLeader) {
            fleet.await(fleet.host(1).transferLeadership(1, 3, TIMEOUT));
            fleet.stage.runFor(3_000);
        }
        fleet.stage.hangStore(stalled, true);
        fleet.stage.runFor(2_000);
        fleet.start(4);
        fleet.stage.runFor(15_000);
        assertThat(fleet.write(3).value()).isEqualTo(1);

        fleet.stage.hangStore(stalled, false);
        fleet.until(() -> !fleet.host(4).info(1).membership().isChanging());
        assertThat(fleet.host(4).info(1).membership().all().values()).containsExactly(stalled, "h4");
    }

    @Test
    void earlierStallsDoNotMakeAnOldEntryCount() {
        fleet.stage.runFor(3_000);
        fleet.crash(4);
        var unused =
                fleet.host(1).reconfigure(1, Map.of("h2", MemberSpec.voter(""), "h4", MemberSpec.voter("")), TIMEOUT);
        fleet.stage.runFor(3_000);
        fleet.stage.hangStore("h2", true);
        fleet.start(4);
        for (int i = 0; i < 8; i++) {
            fleet.stage.runFor(3_000);
            fleet.stage.hangStore(i % 2 == 0 ? "h4" : "h2", true);
            fleet.stage.runFor(6_000);
            fleet.stage.hangStore(i % 2 == 0 ? "h2" : "h4", false);
        }
        fleet.stage.runFor(5_000);
        assertThat(fleet.host(3).info(1).membership().learners()).containsValue("h4");
        assertThat(fleet.write(3).value()).isEqualTo(1);
    }
}
