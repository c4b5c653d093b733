package io.flotilla.fleet.load;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.fleet.Fleet;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The summary of one problem of many groups must not hide another problem of one group. h1 leads. */
@Tag("slow")
class HiddenProblemsTest {
    private final Fleet fleet = new Fleet(IN_MEMORY);

    @Test
    void silentReplicasOfOneHostDoNotHideThatOfAnother() {
        fleet.start(5);
        for (long group = 1; group <= 7; group++) {
            fleet.create(group, 3);
        }
        fleet.await(fleet.host(1).groups().create(8, List.of("h1", "h4", "h5"), TIMEOUT));
        fleet.await(fleet.host(1).groups().transferLeadership(8, "h1", TIMEOUT));
        fleet.stage.runFor(1_000);

        for (long group = 1; group <= 7; group++) {
            fleet.await(fleet.host(3).groups().stopReplica(group));
        }
        fleet.await(fleet.host(4).groups().stopReplica(8));
        fleet.stage.runFor(15_000);

        assertThat(fleet.host(1).groups().info(8).problemsOf(ProblemKind.MEMBER_SILENT))
                .isNotEmpty();
        assertThat(fleet.host(1).status()).contains("[8:1]");
    }

    @Test
    void messagesThatDifferInEachGroupDoNotHideAQuarantine() {
        for (long group = 1; group <= 40; group++) {
            fleet.create(group, 3);
            fleet.await(fleet.host(1).propose(group, COMMAND, TIMEOUT, Routing.FORWARD));
            UUID file = UUID.nameUUIDFromBytes(new byte[] {(byte) group});
            fleet.disk("h1", group).beforeSave = (files, stop) -> {
                throw new IOException("cannot write " + file + ".tmp");
            };
            assertThat(fleet.failure(fleet.host(1).snapshot(group, TIMEOUT))).isNotNull();
        }

        fleet.create(41, 3).disk("h1", 41).duringNextUpdate(() -> {
            throw new IllegalStateException("bug");
        });
        assertThat(fleet.failure(fleet.host(1).propose(41, COMMAND, TIMEOUT, Routing.FORWARD)))
                .isNotNull();
        fleet.stage.runFor(1_000);

        assertThat(fleet.host(1).groups().info(41).problemsOf(ProblemKind.QUARANTINED))
                .isNotEmpty();
        assertThat(fleet.host(1).health().problems())
                .contains(fleet.host(1)
                        .health()
                        .problemsOf(ProblemKind.QUARANTINED)
                        .getFirst()
                        .text());
    }
}
