package io.flotilla.fleet.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.flotilla.FlotillaException;
import io.flotilla.SnapshotInfo;
import io.flotilla.StoppedHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.testkit.CounterMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A group is saved to a file, and begins anew from it on other hosts. */
class ImportTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);
    private static final Map<Long, String> OTHERS = Map.of(1L, "h4", 2L, "h5", 3L, "h6");

    private final Stage stage = new Stage(6, 3, EngineConfig.DEFAULT.withApplyWithStep(true));
    private final Fleet sim = Fleet.on(stage, 1);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    @SuppressWarnings("NullAway.Init") // set before each test
    private Path file;

    /** Five commands are in a file, and a sixth is not. */
    @BeforeEach
    void export() {
        file = directory.resolve("group-1");
        sim.startAll();
        sim.awaitReady();
        for (int i = 0; i < 5; i++) {
            sim.await(sim.propose(1, 1, "before " + i));
        }
        assertThat(sim.await(sim.host(1).read(1, "count", TIMEOUT))).isEqualTo(5L); // its replica has applied them
        sim.await(sim.host(1).snapshot(1, TIMEOUT));
        sim.host(1).exportSnapshot(1, file);
        sim.await(sim.propose(1, 1, "after"));
    }

    private SnapshotInfo importTo(String host, GroupConfig founding) {
        try (StoppedHost stopped = stage.stopped(host)) {
            return stopped.importSnapshot(founding, file);
        }
    }

    private static GroupConfig founding(long replica) {
        return GroupConfig.founding(1, replica, OTHERS);
    }

    private void startOthers() {
        for (long replica = 1; replica <= 3; replica++) {
            stage.start("h" + (replica + 3)).startReplica(founding(replica), CounterMachine.factory());
        }
        for (long host = 4; host <= 6; host++) {
            sim.await(sim.host(host).ready(1, TIMEOUT));
        }
    }

    @Test
    void newHostsStartFromAnImport() {
        for (long replica = 1; replica <= 3; replica++) {
            assertThat(importTo("h" + (replica + 3), founding(replica)).index()).isGreaterThan(5);
        }
        startOthers();
        for (int i = 0; i < 3; i++) {
            assertThat(sim.await(sim.propose(4 + i, 1, "on")).value()).isEqualTo(6 + i);
        }
        for (long host = 4; host <= 6; host++) {
            stage.crash("h" + host);
        }
        startOthers();
        assertThat(sim.await(sim.host(6).read(1, "count", TIMEOUT))).isEqualTo(8L);
        assertThat(sim.await(sim.host(1).read(1, "count", TIMEOUT)))
                .as("the old group goes on by itself")
                .isEqualTo(6L);
        sim.await(sim.host(4).groups().removeMember(1, "h6", TIMEOUT));
    }

    @Test
    void onDiskStateMachineRestoresAnImport() {
        StateMachineFactory machine = HostCounter.fresh(StateMachineKind.ON_DISK, (files, stop) -> {});
        sim.host(1).startReplica(GroupConfig.founding(2, 1, Map.of(1L, "h1")), machine);
        sim.await(sim.host(1).ready(2, TIMEOUT));
        sim.await(sim.propose(1, 2, "before"));
        sim.await(sim.host(1).snapshot(2, TIMEOUT));
        sim.host(1).exportSnapshot(2, file);
        GroupConfig founding = GroupConfig.founding(2, 1, Map.of(1L, "h4"));
        importTo("h4", founding);
        stage.start("h4").startReplica(founding, machine);
        sim.await(sim.host(4).ready(2, TIMEOUT));
        assertThat(sim.await(sim.propose(4, 2, "on")).value()).isEqualTo(2);
    }

    @Test
    void groupIsRestoredOnItsOwnHosts() {
        Map<Long, String> founders = Map.of(4L, "h1", 5L, "h2", 6L, "h3");
        for (long host = 1; host <= 3; host++) {
            stage.crash("h" + host);
            try (StoppedHost stopped = stage.stopped("h" + host)) {
                GroupConfig before = GroupConfig.founding(1, host, Fleet.MEMBERS);
                assertRefused(stopped, before, "already has a replica on this host, with id " + host);
                stopped.discard(1);
                assertRefused(stopped, before, "cannot be reused; give the initial members higher ids");
                stopped.importSnapshot(GroupConfig.founding(1, host + 3, founders), file);
            }
        }
        for (long host = 1; host <= 3; host++) {
            stage.start("h" + host).startReplica(GroupConfig.founding(1, host + 3, founders), CounterMachine.factory());
        }
        assertThat(sim.await(sim.host(2).ready(1, TIMEOUT))).isNull();
        assertThat(sim.await(sim.host(2).read(1, "count", TIMEOUT))).isEqualTo(5L);
    }

    private void assertRefused(StoppedHost stopped, GroupConfig founding, String words) {
        assertThatExceptionOfType(FlotillaException.InvalidRequest.class)
                .isThrownBy(() -> stopped.importSnapshot(founding, file))
                .withMessageContaining(words);
    }

    /** A fault in a file, and the expected message. */
    private enum Fault {
        MISSING("no snapshot"),
        EMPTY("truncated at byte 0"),
        CUT("the snapshot declares"),
        DAMAGED("the snapshot declares"),
        FOREIGN("not a snapshot: wrong magic number"),
        NEWER("a newer release wrote it"),
        OTHER_GROUP("is a snapshot of group 1, not of group 2");

        private final String words;

        Fault(String words) {
            this.words = words;
        }

        void inflict(Path file) throws IOException {
            byte[] bytes = Files.readAllBytes(file);
            switch (this) {
                case MISSING -> Files.delete(file);
                case EMPTY -> Files.write(file, new byte[0]);
                case CUT -> Files.write(file, Arrays.copyOf(bytes, bytes.length - 7));
                case DAMAGED -> {
                    bytes[bytes.length - 30] ^= 1;
                    Files.write(file, bytes);
                }
                case FOREIGN -> Files.writeString(file, "a letter to a friend, and no snapshot");
                case NEWER -> {
                    bytes[8] = 3;
                    Files.write(file, bytes);
                }
                case OTHER_GROUP -> {}
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void invalidFileIsRejectedWithoutEffect(Fault fault) throws IOException {
        fault.inflict(file);
        long group = fault == Fault.OTHER_GROUP ? 2 : 1;
        try (StoppedHost stopped = stage.stopped("h4")) {
            assertThatExceptionOfType(FlotillaException.BadSnapshot.class)
                    .isThrownBy(() -> stopped.importSnapshot(GroupConfig.founding(group, 1, OTHERS), file))
                    .withMessageContaining(fault.words);
            assertRefused(stopped, GroupConfig.founding(1, 2, OTHERS), "replica 2 on host \"h4\"");
            assertRefused(stopped, GroupConfig.joining(1), "needs initial members");
            assertThat(stopped.plans()).isEmpty();
        }
        assertThat(stage.snapshots("h4").names()).isEmpty();
    }
}
