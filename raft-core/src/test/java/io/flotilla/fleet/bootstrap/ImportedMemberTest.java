package io.flotilla.fleet.bootstrap;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.InitialData;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.statemachine.StateMachineKind;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Initial members of a group that is imported on one host after another. Group 1 runs, and 2 is new. */
class ImportedMemberTest {
    private static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");

    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY).create(1, 3);

    private long write(int host) {
        return fleet.await(fleet.host(host).propose(2, COMMAND, TIMEOUT, Routing.FORWARD))
                .value();
    }

    private boolean hasReplica(int host) {
        return fleet.host(host).groups().recorded().stream().anyMatch(replica -> replica.groupId() == 2);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void memberThatNeverImportsGetsTheStateWhenItIsAddedAgain(long index) {
        byte[] state = ByteBuffer.allocate(16).putLong(1000).putLong(index).array();
        InitialData data = new InitialData(StateMachineKind.IN_MEMORY, index, 7, out -> out.write(state));
        for (int host = 1; host <= 2; host++) {
            fleet.crash(host);
            try (StoppedHost stopped = fleet.stage.stopped("h" + host)) {
                stopped.importState(GroupConfig.founding(2, host, MEMBERS), data);
            }
            fleet.start(host);
        }
        assertThat(write(1)).isEqualTo(1001);
        fleet.stage.runFor(20_000);
        assertThat(hasReplica(3)).isFalse();

        fleet.await(fleet.host(1).groups().removeMember(2, "h3", TIMEOUT));
        fleet.await(fleet.host(1).addMember(2, "h3", "", TIMEOUT));

        assertThat(fleet.await(fleet.host(3).read(2, "count", TIMEOUT))).isEqualTo(1001L);
    }

    @Test
    void importOnTheLastHostMayComeLate(@TempDir Path directory) {
        fleet.write(1);
        Path file = directory.resolve("backup");
        fleet.host(1).exportSnapshot(1, file);
        for (int host = 1; host <= 3; host++) {
            fleet.host(host)
                    .groups()
                    .importSnapshot(
                            GroupConfig.founding(2, host, MEMBERS),
                            file,
                            fleet.disk("h" + host, 2).factory());
            fleet.stage.runFor(10_000);
        }

        assertThat(write(3)).isEqualTo(2);
    }

    @Test
    void tombstoneOfAnEarlierGroupDoesNotDeleteAnImport() {
        fleet.rebuild(3);
        for (int host = 1; host <= 3; host++) {
            fleet.await(fleet.host(host).groups().stopReplica(1));
            fleet.await(fleet.host(host).groups().deleteReplica(1));
        }
        byte[] state = ByteBuffer.allocate(16).putLong(1000).putLong(50).array();
        fleet.crash(3);
        try (StoppedHost stopped = fleet.stage.stopped("h3")) {
            stopped.importState(
                    GroupConfig.founding(1, 13, Map.of(11L, "h1", 12L, "h2", 13L, "h3")),
                    new InitialData(StateMachineKind.IN_MEMORY, 50, 7, out -> out.write(state)));
        }
        fleet.start(3);
        fleet.stage.runFor(5_000); // h1 and h2 import next

        assertThat(fleet.host(3).groups().recorded()).hasSize(1);
    }
}
