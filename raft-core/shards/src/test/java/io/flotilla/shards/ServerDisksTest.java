package io.flotilla.shards;

import static io.flotilla.shards.ShardStage.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ClusterAdmin;
import io.flotilla.server.ClusterStatus;
import io.flotilla.server.ServerSettings;
import io.flotilla.server.StoppedServer;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.directory.LockFile;
import io.flotilla.statemachine.testkit.SmallDisk;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Options;

/** One real server with shards in RocksDB. */
@Tag("long")
class ServerDisksTest {
    private static final byte[] KEY = Lists.bytes("order-4711");

    private final Path root;
    private final Path backup;
    private @Nullable ShardService running;
    private Consumer<Options> options = unchanged -> {};

    /** A command of one byte deletes the key's value, and any other sets it. */
    private static final class Values implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView rows) {
            if (command.payload().length == 1) {
                rows.delete(KEY);
            } else {
                rows.put(KEY, command.payload());
            }
            return Result.NONE;
        }

        @Override
        public byte[] lookup(byte[] query, ReadView rows) {
            return query;
        }
    }

    ServerDisksTest(@TempDir Path root) {
        this.root = root;
        this.backup = root.resolve("backup");
    }

    @Test
    void restoreStagesInTheStateDirectoryAndEverythingIsPrivate() throws IOException {
        run(settings("old", root), Lists::new, (shards, admin) -> {
            shards.propose(KEY, KEY, TIMEOUT).join();
            admin.backup(backup, TIMEOUT, line -> {});
        });
        ServerSettings next = settings("new", root);
        StoppedServer.restore(next, backup, line -> {});
        assertThat(next.directory().resolve("snapshots")).doesNotExist();
        assertThat(next.stateDirectory().resolve("imports")).isNotEmptyDirectory();
        run(
                next,
                Lists::new,
                (shards, admin) -> assertThat(
                                shards.read(KEY, new byte[0], TIMEOUT).join())
                        .isEqualTo(KEY));
        for (Path each : List.of(
                backup,
                backup.resolve("group-1000000001.snapshot"),
                root.resolve("old-state"),
                next.directory(),
                next.stateDirectory())) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(each)))
                    .as("%s", each)
                    .endsWith("------");
        }
    }

    @Test
    void backupAndRestoreRefuseADiskWithoutRoom() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(root, 1)) {
            run(settings("old", root), Lists::new, (shards, admin) -> {
                byte[] value = new byte[600_000];
                new SplittableRandom(1).nextBytes(value);
                shards.propose(KEY, value, TIMEOUT).join();
                shards.propose(KEY, value, TIMEOUT).join();
                assertThatThrownBy(() -> admin.backup(disk.path().resolve("backup"), TIMEOUT, line -> {}))
                        .hasMessageContaining("must stay free");
                shards.startResize(2, TIMEOUT).join();
                assertThat(shards.status(TIMEOUT).join().problemsOf(ProblemKind.MOVES_SUSPENDED))
                        .isEmpty();
                admin.backup(backup, TIMEOUT, line -> {});
            });
            ServerSettings next = settings("new", disk.path());
            assertThatThrownBy(() -> StoppedServer.restore(next, backup, line -> {}))
                    .hasMessageContaining("not enough disk space");
            assertThat(next.stateDirectory().resolve("imports")).isEmptyDirectory();
        }
    }

    @Test
    void resizeWithoutSpaceToCompactWaitsAndCanBeUndone() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(root, 64)) {
            run(settings("old", disk.path()), Lists::new, (shards, admin) -> {
                fill(shards, 250);
                leave(disk, 23 << 20);
                await().atMost(TIMEOUT)
                        .until(() ->
                                admin.status(TIMEOUT).servers().get(0).report().stateFreeBytes() < 28 << 20);
                shards.startResize(2, TIMEOUT).join();
                awaitProblem(admin, ProblemKind.SHARD_WORK_WAITS);
                assertThat(shards.resize(1, TIMEOUT).join().groups()).hasSize(1);
                assertThat(disk.path().toFile().getUsableSpace()).isGreaterThan(20 << 20);
                await().atMost(TIMEOUT).until(() -> admin.status(TIMEOUT).isHealthy());
            });
        }
    }

    @Test
    @Tag("release")
    void shrinkWithoutSpaceToCompactItsTargetWaitsAndCanBeUndone() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(root, 128)) {
            run(settings("old", disk.path()), Lists::new, (shards, admin) -> {
                shards.resize(8, TIMEOUT).join();
                fill(shards, 560);
                leave(disk, 48 << 20);
                shards.startResize(1, TIMEOUT).join();
                // Most waits end with a compaction of the source. This one lasts, because the target is too large.
                await().atMost(TIMEOUT)
                        .during(Duration.ofSeconds(7))
                        .until(() -> shards.status(TIMEOUT).join().has(ProblemKind.SHARD_WORK_WAITS));
                assertThat(shards.status(TIMEOUT).join().groups()).hasSizeBetween(2, 7);
                assertThat(shards.resize(8, TIMEOUT).join().groups()).hasSize(8);
            });
        }
    }

    @Tag("release")
    @Test
    void resizeThatNeedsTheSpaceOfItsOwnDeletesEnds() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(root, 64)) {
            run(settings("old", disk.path()), Lists::new, (shards, admin) -> {
                fill(shards, 230);
                assertThat(shards.resize(2, TIMEOUT).join().groups()).hasSize(2);
                await().atMost(TIMEOUT).until(() -> disk.path().toFile().getUsableSpace() > 34 << 20);
            });
        }
    }

    @Tag("release")
    @Test
    void compactionThatWaitsForSpaceIsAProblemUntilItRuns() throws Exception {
        options = large -> large.setWriteBufferSize(4 << 20)
                .setTargetFileSizeBase(64 << 20)
                .setMaxBytesForLevelBase(256 << 20);
        try (SmallDisk disk = SmallDisk.mount(root, 64)) {
            run(settings("old", disk.path()), Values::new, (shards, admin) -> {
                fill(shards, 250);
                leave(disk, 9 << 20);
                untilAdmitted(() -> delete(shards, 0, 140));
                awaitProblem(admin, ProblemKind.STORAGE_FAULT);
                delete(shards, 140, 200);
                assertThat(disk.path().toFile().getUsableSpace()).isGreaterThan(8 << 20);
                free(disk);
                await().atMost(TIMEOUT).until(() -> disk.path().toFile().getUsableSpace() > 55 << 20);
                await().atMost(TIMEOUT).until(() -> admin.status(TIMEOUT).isHealthy());
            });
        }
    }

    /** The manual's recipe. */
    @Test
    void operatorOpensTheReserveAndDeletesData() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(root, 32)) {
            run(settings("old", disk.path()), Values::new, (shards, admin) -> {
                fill(shards, 200);
                await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> {
                    free(disk); // a compaction may have held space
                    leave(disk, 2_500_000);
                    await().during(Duration.ofSeconds(1))
                            .untilAsserted(() -> assertThatThrownBy(() -> delete(shards, 999, 1_000))
                                    .hasCauseInstanceOf(FlotillaException.Busy.class)
                                    .hasMessageContaining("flotilla open-reserve"));
                });
                await().atMost(TIMEOUT)
                        .until(() -> admin.status(TIMEOUT)
                                .servers()
                                .getFirst()
                                .report()
                                .has(ProblemKind.STATE_DISK_LOW));
                assertThat(shards.read(KEY, KEY, TIMEOUT).join()).isEqualTo(KEY);

                admin.openReserve("a", Duration.ofMinutes(10), TIMEOUT);
                for (int key = 0; key < 100; key++) {
                    int each = key;
                    untilAdmitted(() -> delete(shards, each, each + 1));
                }
                admin.openReserve("a", Duration.ZERO, TIMEOUT);
                await().atMost(TIMEOUT).until(() -> disk.path().toFile().getUsableSpace() > 8 << 20);
                fill(shards, 1);
            });
        }
    }

    /** A leader counts a burst against the disk until two reports have passed, so it may refuse the next command. */
    private static void untilAdmitted(Runnable commands) {
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(failure -> failure.getCause() instanceof FlotillaException.Busy)
                .untilAsserted(commands::run);
    }

    @Test
    void refusedBackupLeavesTheSuspensionOfTheRunningOne() throws IOException {
        try (LockFile lock = LockFile.tryLock(Files.createDirectory(backup).resolve("incomplete"))) {
            assertThat(lock).isNotNull();
            run(settings("old", root), Lists::new, (shards, admin) -> {
                ShardService service = Objects.requireNonNull(running);
                long first = service.beginBackup(TIMEOUT).join();
                shards.startResize(2, TIMEOUT).join();
                assertThatThrownBy(() -> admin.backup(backup, TIMEOUT, line -> {}))
                        .hasMessageContaining("another backup is writing");
                assertThat(shards.status(TIMEOUT).join().problemsOf(ProblemKind.MOVES_SUSPENDED))
                        .isNotEmpty();
                service.finishBackup(first, TIMEOUT).join();
                assertThat(shards.status(TIMEOUT).join().problemsOf(ProblemKind.MOVES_SUSPENDED))
                        .isEmpty();
            });
        }
    }

    @Test
    void commandThatThrowsIsNamedToAdministratorsAndIsAppliedOnceByTheFix() throws IOException {
        CompletableFuture<Boolean> thrown = new CompletableFuture<>();
        PartitionMachine faulty = new PartitionMachine() {
            @Override
            public Result update(PartitionCommand command, WriteView rows) {
                new Lists().update(command, rows);
                thrown.complete(true);
                throw new ArithmeticException("secret");
            }

            @Override
            public byte[] lookup(byte[] query, ReadView rows) {
                return query;
            }
        };
        ServerSettings settings = settings("old", root);
        run(settings, () -> faulty, (shards, admin) -> {
            var unused = shards.propose(KEY, KEY, TIMEOUT);
            thrown.join();
            ClusterStatus status = Stream.generate(() -> admin.status(TIMEOUT))
                    .limit(1_000)
                    .filter(each -> each.problems().toString().contains("secret"))
                    .findFirst()
                    .orElseThrow();
            assertThat(status.problems()).anyMatch(line -> line.contains("key \"order-4711\""));
            assertThat(status.servers().toString())
                    .contains("ArithmeticException")
                    .doesNotContain("order-4711", "secret");
        });
        run(
                settings,
                Lists::new,
                (shards, admin) -> assertThat(
                                shards.read(KEY, new byte[0], TIMEOUT).join())
                        .isEqualTo(KEY));
    }

    /** Writes 100 KB to each key. They do not compress. */
    private static void fill(Shards shards, int keys) {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < keys; i++) {
            byte[] value = new byte[100_000];
            random.nextBytes(value);
            byte[] key = Lists.bytes("key-" + i);
            untilAdmitted(() -> shards.propose(key, value, TIMEOUT).join());
        }
    }

    private static void leave(SmallDisk disk, long freeBytes) {
        try {
            disk.fill(freeBytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void free(SmallDisk disk) {
        try {
            disk.free();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void delete(Shards shards, int from, int to) {
        for (int i = from; i < to; i++) {
            shards.propose(Lists.bytes("key-" + i), new byte[1], TIMEOUT).join();
        }
    }

    private static void awaitProblem(ClusterAdmin admin, ProblemKind kind) {
        await().atMost(TIMEOUT)
                .until(
                        () -> admin.status(TIMEOUT),
                        status -> status.servers().getFirst().report().has(kind));
    }

    private ServerSettings settings(String name, Path stateParent) throws IOException {
        try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return ServerSettings.builder(root.resolve(name))
                    .deployment(name)
                    .id("a")
                    .listenAddress("127.0.0.1:" + probe.getLocalPort())
                    .stateDirectory(stateParent.resolve(name + "-state"))
                    .build();
        }
    }

    private ShardService newService(RocksDbStores stores, Supplier<PartitionMachine> machines) {
        running = ShardService.builder(stores, machines).build();
        return running;
    }

    private void run(
            ServerSettings settings, Supplier<PartitionMachine> machines, BiConsumer<Shards, ClusterAdmin> test) {
        try (var stores = new RocksDbStores(settings.stateDirectory(), 16 << 20, options);
                var server = ShardServer.builder(settings, newService(stores, machines))
                        .start();
                var client = ClusterClient.connect(
                        settings.deployment(),
                        List.of(settings.listenAddress()),
                        NettyTransport.factory(NettyTransportConfig.loopback()))) {
            server.ready(TIMEOUT).join();
            test.accept(Shards.of(client), ClusterAdmin.of(client));
        }
    }
}
