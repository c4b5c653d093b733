package io.flotilla.fleet.snapshots;

import static io.flotilla.fleet.Fleet.TIMEOUT;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.config.EngineConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.fleet.HostCounter;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.NewFile;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.spi.StoreCapacity;
import io.flotilla.testkit.ForwardingLogDb;
import io.flotilla.testkit.SnapshotDisk;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A member takes long to store or to restore its snapshot. */
class SlowReceiverTest {
    private static final Duration HOUR = Duration.ofHours(1);

    /** Runs a hook before each write. */
    private record SlowStorage(SnapshotStorage files, Runnable beforeWrite) implements SnapshotStorage {
        @Override
        public NewFile create(String name) throws IOException {
            NewFile file = files.create(name);
            return new NewFile() {
                @Override
                public void write(int value) throws IOException {
                    file.write(value);
                }

                @Override
                public void write(byte[] bytes, int offset, int length) throws IOException {
                    beforeWrite.run();
                    file.write(bytes, offset, length);
                }

                @Override
                public void commit() throws IOException {
                    file.commit();
                }
            };
        }

        @Override
        public List<String> names() throws IOException {
            return files.names();
        }

        @Override
        public StoredFile open(String name) throws IOException {
            return files.open(name);
        }

        @Override
        public void delete(String name) throws IOException {
            files.delete(name);
        }
    }

    private final Fleet fleet = Fleet.blocking(
            ON_DISK,
            (host, config) -> config.engine(EngineConfig.DEFAULT.withLogBudgetBytes(1 << 20))
                    .snapshotStorage(new SlowStorage(new SnapshotDisk().open(), () -> delay(host))));
    private long writeMs;

    private void delay(String host) {
        if (host.equals("h2")) {
            fleet.stage.block(host, writeMs);
        }
    }

    private void createCompacted(int stateBytes) {
        List.of("h1/1", "h2/1").forEach(replica -> fleet.disks.put(replica, new HostCounter(ON_DISK, stateBytes)));
        fleet.create(1, 1).write(1);
        fleet.until(() -> fleet.host(1).info(1).firstIndex() > 2);
    }

    @Test
    void memberThatIsStillStoringChunksKeepsTheLogPinned() {
        createCompacted(4 << 20);
        writeMs = 8_000;
        var added = fleet.host(1).addMember(1, "h2", "", HOUR);
        fleet.until(() -> !fleet.host(2).info().groups().isEmpty()
                && fleet.host(2).health().has(ProblemKind.FETCHING_SNAPSHOT));
        long pinned = fleet.host(1).info(1).lastIndex();
        for (int second = 0; second < 100; second++) {
            fleet.write(1);
            fleet.stage.runFor(1_000);
        }

        assertThat(added).isNotDone();
        assertThat(fleet.host(1).info().logBudget().pinnedBytes()).isPositive();
        assertThat(fleet.host(1).info(1).firstIndex()).isLessThanOrEqualTo(pinned + 1);
        assertThat(fleet.stage.runUntil(added::isDone, 60_000)).isTrue();
    }

    @Test
    void slowRestoreTakesEntriesAboveTheBudgetButLeavesTheDisksReserve() {
        long diskBytes = 10 << 20;
        fleet.stage.wrapStores((host, stores) -> directory -> new ForwardingLogDb(stores.open(directory)) {
            @Override
            public StoreCapacity capacity() {
                return new StoreCapacity(diskBytes, 64);
            }
        });
        fleet.restart(2);
        createCompacted(0);
        fleet.disk("h2", 1).beforeRecovery = () -> fleet.stage.block("h2", 100_000);
        var unused = fleet.host(1).addMember(1, "h2", "", HOUR);
        fleet.stage.runFor(5_000);
        for (int i = 0; i < 150; i++) {
            fleet.await(fleet.host(1).propose(1, new byte[100_000], TIMEOUT, Routing.FORWARD));
            fleet.stage.runFor(250);
        }

        assertThat(fleet.host(2).info().logBudget().usedBytes()).isBetween(diskBytes / 2, diskBytes * 2 / 3);
        assertThat(fleet.host(2).health().problemsOf(ProblemKind.LOG_AT_LIMIT)).isNotEmpty();
    }
}
