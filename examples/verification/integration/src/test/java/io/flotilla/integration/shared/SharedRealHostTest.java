package io.flotilla.integration.shared;

import static io.flotilla.integration.shared.RealHosts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.integration.shared.RealHosts.Rows;
import io.flotilla.rocksdb.RocksDbMetric;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.SharedRocksDb;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shared store under real hosts, with real threads and disks. */
@Tag("long")
@Tag("release")
class SharedRealHostTest {
    private static final long MEMORY = 16 << 20;

    private static StateMachineFactory rows(SharedRocksDb store) {
        return store.factory((group, replica) -> new Rows());
    }

    @Test
    void updateThatOutlivesItsHostChangesNoLaterState(@TempDir Path root) {
        CompletableFuture<Boolean> entered = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        AtomicBoolean hangs = new AtomicBoolean();
        try (SharedRocksDb store = SharedRocksDb.open(root.resolve("state"), MEMORY);
                RealHosts hosts = new RealHosts(root)) {
            hosts.start("a", store.factory((group, replica) -> new Rows() {
                @Override
                public Result update(Command command, WriteView view) {
                    Result result = super.update(command, view);
                    if (hangs.get()) {
                        entered.complete(true);
                        released.join();
                    }
                    return result;
                }
            }));
            hosts.bootstrap(1, "a");
            hosts.write("a", 1, 0, 10);
            hangs.set(true);
            var unused = hosts.host("a").propose(1, Rows.put(0, 10), TIMEOUT);
            entered.join();
            hosts.stop("a"); // abandons the update after some seconds

            assertThat(hosts.start("a", rows(store)).get(1L)).hasMessageContaining("is still open");

            released.complete(true);
            await().atMost(TIMEOUT)
                    .until(() -> hosts.host("a")
                            .groups()
                            .startAll(group -> rows(store))
                            .isEmpty());
            assertThat(hosts.write("a", 1, 0, 10)).isEqualTo(3);
        }
    }

    /** The disk has room for one copy of the large group, and not for two. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void snapshotThatDoesNotFitStopsNoOtherGroup(boolean shared, @TempDir Path root) throws Exception {
        try (SmallDisk disk = SmallDisk.mount(root, 64);
                RocksDbStores separate = new RocksDbStores(disk.path().resolve("separate"), MEMORY);
                RocksDbStores others = new RocksDbStores(root.resolve("others"), MEMORY);
                SharedRocksDb a = SharedRocksDb.open(root.resolve("a"), MEMORY);
                SharedRocksDb b = SharedRocksDb.open(root.resolve("b"), MEMORY);
                SharedRocksDb c = SharedRocksDb.open(disk.path().resolve("shared"), MEMORY);
                RealHosts hosts = new RealHosts(root)) {
            StateMachineFactory small = shared ? rows(c) : separate.factory((group, replica) -> new Rows());
            hosts.start("a", shared ? rows(a) : others.factory((group, replica) -> new Rows()));
            hosts.start("b", shared ? rows(b) : others.factory((group, replica) -> new Rows()));
            hosts.start("c", small);
            hosts.bootstrap(1, "a", "b", "c");
            hosts.bootstrap(2, "c");
            for (int row = 0; row < 360; row++) {
                hosts.write("c", 1, row, 100_000);
            }
            hosts.write("c", 2, 0, 10);
            hosts.stop("c");
            hosts.awaitCompaction("a", 1);
            hosts.awaitCompaction("b", 1);

            hosts.start("c", small);
            await().atMost(TIMEOUT).until(() -> hosts.host("c").health().has(ProblemKind.TRANSFER_FAILED));

            awaitWrite(hosts.host("c"), 2);
        }
    }

    private static StateMachineFactory rows(RocksDbStores stores) {
        return stores.factory((group, replica) -> new Rows());
    }

    /** A full xfs or btrfs also refuses new files. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void groupResumesOrAsksForARestartAfterTheDiskRefusedANewFile(boolean shared, @TempDir Path root) throws Exception {
        try (SmallDisk disk = SmallDisk.mount(root, 64);
                RocksDbStores separate = new RocksDbStores(disk.path().resolve("separate"), MEMORY)) {
            SharedRocksDb store = SharedRocksDb.open(disk.path().resolve("shared"), MEMORY);
            try (store;
                    RealHosts hosts = new RealHosts(root)) {
                hosts.start("a", shared ? rows(store) : rows(separate));
                hosts.bootstrap(1, "a");
                hosts.write("a", 1, 0, 10);
                limitFiles(disk, 100);
                assertThatThrownBy(() -> {
                            for (int file = 0; file < 100; file++) {
                                Files.createFile(disk.path().resolve("empty-" + file));
                            }
                        })
                        .isInstanceOf(IOException.class);
                await().atMost(TIMEOUT).until(() -> !tryWrite(hosts.host("a"), 1, 200_000));

                limitFiles(disk, 10_000);
                if (shared) {
                    await().atMost(Duration.ofSeconds(60))
                            .until(() -> hosts.host("a").health().has(ProblemKind.STORE_NEEDS_RESTART));
                    hosts.stop("a");
                    store.close();
                    try (SharedRocksDb reopened = SharedRocksDb.open(disk.path().resolve("shared"), MEMORY)) {
                        assertThat(hosts.start("a", rows(reopened))).isEmpty();
                        awaitWrite(hosts.host("a"), 1);
                    }
                } else {
                    awaitWrite(hosts.host("a"), 1);
                }
            }
        }
    }

    private static void limitFiles(SmallDisk disk, int files) throws IOException, InterruptedException {
        Process mount = new ProcessBuilder(
                        "mount", "-o", "remount,nr_inodes=" + files, disk.path().toString())
                .start();
        assertThat(mount.waitFor()).isZero();
    }

    private static boolean tryWrite(NodeHost host, long group, int bytes) {
        return host.propose(group, Rows.put(0, bytes), Duration.ofSeconds(2))
                .handle((result, failure) -> failure == null)
                .join();
    }

    private static void awaitWrite(NodeHost host, long group) {
        await().atMost(Duration.ofSeconds(45))
                .untilAsserted(() -> assertThat(tryWrite(host, group, 10))
                        .as(() -> host.health().problems().toString())
                        .isTrue());
    }

    @Test
    void groupThatIsDestroyedOnAFullDiskGivesItsSpaceBack(@TempDir Path root) throws Exception {
        try (SmallDisk disk = SmallDisk.mount(root, 64);
                SharedRocksDb store = SharedRocksDb.open(disk.path(), MEMORY);
                RealHosts hosts = new RealHosts(root)) {
            hosts.start("a", rows(store));
            hosts.bootstrap(1, "a");
            hosts.bootstrap(2, "a");
            for (int row = 0; row < 200; row++) {
                hosts.write("a", 1, row, 100_000);
            }
            hosts.write("a", 2, 0, 10);
            disk.fillUp();
            assertThat(tryWrite(hosts.host("a"), 2, 100_000)).isFalse();

            hosts.host("a").groups().destroy(1, TIMEOUT).join();
            awaitWrite(hosts.host("a"), 2);

            await().atMost(Duration.ofSeconds(40))
                    .untilAsserted(() ->
                            assertThat(store.metric(RocksDbMetric.DISK_BYTES)).isLessThan(10e6));
        }
    }

    @Test
    void groupsResumeAfterEachFullDiskUnderLoad(@TempDir Path root) throws Exception {
        int groups = 40;
        AtomicLongArray acknowledged = new AtomicLongArray(groups + 1);
        try (SmallDisk disk = SmallDisk.mount(root, 64)) {
            try (SharedRocksDb store = SharedRocksDb.open(disk.path(), MEMORY);
                    RealHosts hosts = new RealHosts(root)) {
                hosts.start("a", rows(store));
                AtomicBoolean loading = new AtomicBoolean(true);
                for (int group = 1; group <= groups; group++) {
                    hosts.bootstrap(group, "a");
                    load(hosts, group, acknowledged, loading);
                }
                try {
                    for (int round = 0; round < 4; round++) {
                        awaitProgress(hosts, acknowledged);
                        disk.fillUp();
                        await().atMost(TIMEOUT).until(() -> !tryWrite(hosts.host("a"), 1, 200_000));
                        disk.free();
                    }
                    awaitProgress(hosts, acknowledged);
                } finally {
                    loading.set(false);
                }
            }
            try (SharedRocksDb store = SharedRocksDb.open(disk.path(), MEMORY);
                    RealHosts hosts = new RealHosts(root)) {
                assertThat(hosts.start("a", rows(store))).isEqualTo(Map.of());
                for (int group = 1; group <= groups; group++) {
                    assertThat(hosts.write("a", group, 0, 10)).isGreaterThan(acknowledged.get(group));
                }
            }
        }
    }

    private static void load(RealHosts hosts, int group, AtomicLongArray acknowledged, AtomicBoolean loading) {
        if (loading.get()) {
            var unused = hosts.host("a")
                    .propose(group, Rows.put((int) (acknowledged.get(group) % 20), 5_000), Duration.ofSeconds(2))
                    .thenAccept(result -> acknowledged.set(group, result.value()))
                    .whenCompleteAsync(
                            (done, failure) -> load(hosts, group, acknowledged, loading),
                            CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS));
        }
    }

    private static void awaitProgress(RealHosts hosts, AtomicLongArray acknowledged) {
        long[] before = new long[acknowledged.length()];
        Arrays.setAll(before, acknowledged::get);
        await().atMost(Duration.ofSeconds(70)).untilAsserted(() -> {
            for (int group = 1; group < before.length; group++) {
                assertThat(acknowledged.get(group))
                        .as(
                                "group %d: %s",
                                group,
                                hosts.host("a").health().problems().stream()
                                        .limit(3)
                                        .toList())
                        .isGreaterThan(before[group] + 20);
            }
        });
    }
}
