package io.flotilla.fleet.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.StoppedHost;
import io.flotilla.client.SessionCommand;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reported durable indexes and the snapshot files of on-disk state machines. */
@Tag("slow")
class OnDiskStateTest {
    private final Fleet fleet = new Fleet(StateMachineKind.ON_DISK);

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 4, 7, 1000})
    void commandsRunOnceAfterCrashesBetweenFlushes(int secondsPerFlush) {
        HostCounter disk = fleet.disk("h1", 1);
        disk.shareDatabase(disk::flush);
        fleet.create(1, 1);
        List<SessionCommand> commands = new ArrayList<>();
        for (int seconds = 11; seconds < 24; seconds++) {
            for (int second = 1; second <= seconds; second++) {
                // The session table stops changing before some of the crashes.
                if (second < 13) {
                    SessionCommand command =
                            fleet.await(fleet.host(1).sessions().prepare(1, Fleet.COMMAND, Fleet.TIMEOUT));
                    commands.add(command);
                    fleet.await(fleet.host(1).propose(command, Fleet.TIMEOUT));
                }
                if (second % secondsPerFlush == 0) {
                    disk.flush();
                }
                fleet.write(1);
                fleet.stage.runFor(1_000);
            }
            Object count = fleet.count(1);
            fleet.restart(1);

            for (SessionCommand command : commands) {
                boolean recognized = fleet.await(fleet.host(1)
                        .propose(command, Fleet.TIMEOUT)
                        .handle((result, cause) ->
                                cause == null || cause instanceof FlotillaException.ResultUnavailable));
                assertThat(recognized).isTrue();
            }
            assertThat(fleet.count(1)).isEqualTo(count);
        }
        assertThat(fleet.host(1).info(1).firstIndex()).isGreaterThan(100);
    }

    private void addThirdMemberBySnapshot() {
        fleet.create(1, 2).write(1);
        fleet.until(() -> fleet.host(1).info(1).firstIndex() > 2);
        fleet.await(fleet.host(1).addMember(1, "h3", "", Fleet.TIMEOUT));
        assertThat(files(1)).hasSize(1);
        assertThat(files(3)).hasSize(1);
    }

    private List<String> files(int host) {
        return fleet.stage.snapshots("h" + host).names();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void filesOfATransferAreDeleted(boolean restarts) {
        addThirdMemberBySnapshot();
        if (restarts) {
            fleet.restart(1);
            fleet.restart(3);
        }

        fleet.stage.runFor(40_000);

        assertThat(files(1)).isEmpty();
        assertThat(files(3)).isEmpty();
        fleet.crash(3);
        try (StoppedHost stopped = fleet.stage.stopped("h3")) {
            stopped.verify(1);
        }
        fleet.start(3);
        fleet.await(fleet.host(3).transferLeadership(1, 3, Fleet.TIMEOUT));
        fleet.await(fleet.host(3).addMember(1, "h4", "", Fleet.TIMEOUT));
        assertThat(fleet.count(4)).isEqualTo(1L);
    }

    @Test
    void requestedSnapshotStays() {
        addThirdMemberBySnapshot();
        fleet.await(fleet.host(1).snapshot(1, Fleet.TIMEOUT));

        fleet.stage.runFor(120_000);

        assertThat(files(1)).hasSize(1);
    }
}
