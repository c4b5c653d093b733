package io.flotilla.server;

import static io.flotilla.server.TestCluster.GROUPS;
import static io.flotilla.server.TestCluster.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.Outcome;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.directory.Directories;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupTest {

    private final Path root;
    private final Path backup;

    BackupTest(@TempDir Path root) {
        this.root = root;
        this.backup = root.resolve("backup");
    }

    @Test
    @Tag("long")
    void serviceIsRestoredOntoMoreServersWithItsVersionAndUsedIds() {
        Consumer<ClusterServer.Builder> build = builder -> builder.host(host -> host.applicationVersion(3));
        try (TestCluster old = new TestCluster(root, "old", "a", "b", "c")) {
            old.adjust = build;
            old.startReady("a", "b", "c");
            old.write(1);
            old.write(1);
            old.server("a").host().groups().destroy(2, TIMEOUT).join();
            old.admin().requireVersion(3, TIMEOUT, line -> {});
            old.stop("b");
            assertThat(old.admin().backup(backup, TIMEOUT, line -> {}).groups()).hasSize(GROUPS - 1);
            old.write(1);
        }
        try (TestCluster restored = new TestCluster(root, "new", "p", "q", "r", "s")) {
            restored.adjust = build.andThen(builder -> builder.groups(9));
            List.of("p", "q", "r").forEach(id -> restore(restored, id));
            List.of("q", "r", "s").forEach(restored::start);
            ServerStartTest.awaitProblem(restored.start("p"), "but s has no backup");
            restored.wipe("s");
            restore(restored, "s");
            restored.startReady("s");

            ClusterStatus status = restored.awaitSettled();
            assertThat(status.groups()).isEqualTo(GROUPS - 1);
            assertThat(status.requiredVersion()).isEqualTo(3);
            assertThat(restored.write(1)).isEqualTo(3);
            assertThat(restored.count(3)).isZero();
            assertThat(restored.server("p").host().groups().state(2, TIMEOUT).join())
                    .isEqualTo(GroupState.DESTROYED);
        }
    }

    @Test
    @Tag("slow")
    void vetoedBackupIsNotWholeAndItsDirectoryCanBeUsedAgain() {
        AtomicBoolean veto = new AtomicBoolean(true);
        try (TestCluster alone = new TestCluster(root, "old")) {
            alone.adjust = builder -> builder.extension(new ServerExtension() {
                @Override
                public String beginBackup(Duration timeout) {
                    return "token";
                }

                @Override
                public void finishBackup(String begun, Duration timeout) {
                    if (veto.getAndSet(false)) {
                        throw new FlotillaException.Unavailable(Outcome.NOT_APPLIED, "changed since " + begun, null);
                    }
                }
            });
            ClusterAdmin admin = alone.startReady("a").admin();

            assertThatThrownBy(() -> admin.backup(backup, TIMEOUT, line -> {}))
                    .hasMessageContaining("changed since token");
            assertThatThrownBy(() -> Backup.verify(backup, line -> {})).hasMessageContaining("it was interrupted");

            assertThat(admin.backup(backup, TIMEOUT, line -> {})).isEqualTo(Backup.verify(backup, line -> {}));
            assertThatThrownBy(() -> admin.backup(backup, TIMEOUT, line -> {}))
                    .hasMessageContaining("overwrites nothing");
            assertThat(alone.directory("a").resolve("exports")).doesNotExist();
        }
    }

    @Test
    @Tag("slow")
    void backupThatCannotBeginIsAbortedWhereItHasBegun() {
        List<String> aborted = new CopyOnWriteArrayList<>();
        try (TestCluster alone = new TestCluster(root, "old")) {
            alone.adjust = builder -> builder.extension(new ServerExtension() {
                        @Override
                        public String beginBackup(Duration timeout) {
                            return "token";
                        }

                        @Override
                        public void abortBackup(String begun, Duration timeout) {
                            aborted.add(begun);
                        }
                    })
                    .extension(new ServerExtension() {
                        @Override
                        public String beginBackup(Duration timeout) {
                            throw new FlotillaException.InvalidRequest("not today");
                        }
                    });
            ClusterAdmin admin = alone.startReady("a").admin();
            assertThatThrownBy(() -> admin.backup(backup, TIMEOUT, line -> {})).hasMessageContaining("not today");
            assertThat(aborted).containsExactly("token");
        }
    }

    @Test
    @Tag("slow")
    void badBackupIsRefusedBeforeAnythingIsWritten() throws IOException {
        takeBackup();
        Path manifest = backup.resolve(Backup.MANIFEST);
        String text = Files.readString(manifest);
        Path file = backup.resolve(Backup.fileOf(GROUPS));
        byte[] bytes = Files.readAllBytes(file);
        TestCluster next = new TestCluster(root, "new");

        assertThatThrownBy(() -> restore(new TestCluster(root, "old"), "b")).hasMessageContaining("a new name");
        Files.writeString(manifest, text.replace("\"replicas\": 3", "\"replicas\": 1"));
        assertRefused(next, "does not match manifest.sha256");
        String outside = text.replace("\"group-1.snapshot", "\"../group-1.snapshot");
        Files.writeString(manifest, outside);
        Files.write(backup.resolve(Backup.CHECKSUM), Backup.checksumOf(outside.getBytes(UTF_8)));
        assertRefused(next, "with the file ../group-1.snapshot");
        Files.writeString(manifest, text);
        Files.write(backup.resolve(Backup.CHECKSUM), Backup.checksumOf(text.getBytes(UTF_8)));
        Files.delete(file);
        Files.createSymbolicLink(file, Files.write(root.resolve("copy"), bytes));
        assertRefused(next, "is a link");
        Files.delete(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
        assertRefused(next, "does not have the size and checksum");
    }

    @Test
    @Tag("slow")
    void interruptedRestoreBlocksTheStartAndIsContinued() {
        Backup taken = takeBackup();
        try (TestCluster next = new TestCluster(root, "new")) {
            ServerSettings settings = next.settings("a").build();
            var begun = new ServerRecord.Restore(taken.id(), List.of("a"), 0, List.of(), null, null);
            ServerRecord.of(settings, ServerRecord.Origin.RESTORING, begun).write(settings);
            try (StoppedHost host = StoppedHost.open(settings.hostConfig().build())) {
                host.importSnapshot(GroupConfig.founding(1, 1, Map.of(1L, "a")), backup.resolve(Backup.fileOf(1)));
            }
            assertThatThrownBy(() -> next.start("a")).hasMessageContaining("unfinished restore; repeat it");

            restore(next, "a");
            restore(next, "a");

            assertThat(next.startReady("a").write(GROUPS)).isEqualTo(2);
            next.stop("a");
            assertThatThrownBy(() -> restore(next, "a")).hasMessageContaining("overwrites nothing");
        }
    }

    @Test
    @Tag("slow")
    void directoryThatIsUsedDuringTheVerificationIsLeftAlone() {
        takeBackup();
        try (TestCluster next = new TestCluster(root, "new")) {
            ServerSettings settings = next.settings("a").build();
            Consumer<String> startServer = line -> {
                if (line.equals("the backup is intact")) {
                    next.startReady("a").write(1);
                    next.stop("a");
                }
            };

            assertThatThrownBy(() -> StoppedServer.restore(settings, backup, startServer))
                    .hasMessageContaining("overwrites nothing");

            assertThat(next.startReady("a").count(1)).isEqualTo(1);
        }
    }

    @Tag("release")
    @Test
    @Tag("long")
    void exportOfAStuckReplicaFailsTheBackup() {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        try (TestCluster alone = new TestCluster(root, "old")) {
            alone.adjust = builder -> builder.groups(1);
            alone.startReady("a").write(1);
            alone.beforeCall = call -> released.join();
            // A save is stuck only after ten minutes, and a lookup after ten seconds.
            Consumer<String> hangLookup = line -> {
                if (line.equals("waiting for server a to export group 1")) {
                    var unused = alone.client().query(1, new byte[0], TIMEOUT);
                }
            };
            try {
                assertThatThrownBy(() -> alone.admin().backup(backup, TIMEOUT, hangLookup))
                        .isInstanceOf(FlotillaException.SnapshotFailed.class)
                        .hasMessageContaining("group 1 hangs on server a");
            } finally {
                released.complete(true);
            }
        }
    }

    @Test
    @Tag("slow")
    void refusalOfACopyNamesItsCause() throws IOException {
        Backup taken = takeBackup();
        TestCluster next = new TestCluster(root, "new");
        Path checksum = backup.resolve(Backup.CHECKSUM);
        Path manifest = backup.resolve(Backup.MANIFEST);
        Files.writeString(
                checksum, Files.readString(checksum).replace("  ", " *").replace("\n", "\r\n"));
        assertThat(Backup.verify(backup, line -> {})).isEqualTo(taken);
        assertThatThrownBy(() -> Backup.verify(root, line -> {})).hasMessageContaining("name that directory");

        Path file = backup.resolve(Backup.fileOf(1));
        flipBit(file);
        Files.writeString(
                manifest,
                Files.readString(manifest)
                        .replace(
                                taken.groups().get(0).sha256(),
                                HexFormat.of().formatHex(Backup.newDigest().digest(Files.readAllBytes(file)))));
        Files.write(checksum, Backup.checksumOf(Files.readAllBytes(manifest)));
        assertRefused(next, "cannot be imported");

        Files.write(checksum, new byte[5_000]);
        assertRefused(next, "has 5000 bytes");
        Files.move(manifest, backup.resolve("manifest.json.gz"));
        assertRefused(next, "decompress its files");
    }

    @Test
    @Tag("slow")
    void exportThatIsDamagedWhileItIsReadIsTakenAgain() {
        AtomicBoolean damaged = new AtomicBoolean();
        List<String> lines = new CopyOnWriteArrayList<>();
        try (TestCluster alone = new TestCluster(root, "old")) {
            Path snapshots = alone.directory("a").resolve("snapshots");
            alone.adjust = builder -> builder.groups(1).access(request -> {
                if (request.service().endsWith("read-export") && !damaged.getAndSet(true)) {
                    try {
                        for (String name : Directories.namesIn(snapshots)) {
                            flipBit(snapshots.resolve(name));
                        }
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            });
            alone.startReady("a").write(1);
            assertThat(alone.admin().backup(backup, TIMEOUT, lines::add)).isEqualTo(Backup.verify(backup, line -> {}));
            assertThat(lines).anyMatch(line -> line.contains("the export from server a is damaged"));
        }
    }

    @Test
    @Tag("slow")
    void timeoutNamesTheFailureThatUsedUpTheTime() {
        try (TestCluster alone = new TestCluster(root, "old")) {
            alone.adjust = builder -> builder.groups(1);
            alone.startReady("a").write(1);
            alone.beforeCall = call -> {
                throw new DamagedStateException("table 7 fails its checksum");
            };
            assertThatThrownBy(() -> backUpUntilTheSecondAttempt(alone))
                    .hasMessageContainingAll("timed out", "table 7 fails its checksum")
                    .hasMessageNotContaining("allow more time");
        }
    }

    @Test
    @Tag("slow")
    void exportIsRefusedWhileTheStateDiskIsNearlyFull() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(root, 10);
                TestCluster alone = new TestCluster(root, "old")) {
            alone.adjust = builder -> builder.groups(1);
            ClusterServer server =
                    alone.start(alone.settings("a").stateDirectory(disk.path()).build());
            server.ready(TIMEOUT).join();
            disk.fill(400_000);
            await().atMost(TIMEOUT).until(() -> server.host().info().state().freeBytes() < 500_000);
            assertThatThrownBy(() -> backUpUntilTheSecondAttempt(alone))
                    .hasMessageContainingAll("server a cannot export it", "an export needs 524288; free space");
            assertThat(backup.resolve(Backup.MANIFEST)).doesNotExist();
            assertThat(alone.write(1)).isOne();

            // Half of the reserve is enough.
            disk.free();
            disk.fill(800_000);
            assertThat(alone.admin().backup(backup, TIMEOUT, line -> {}).groups())
                    .hasSize(1);
        }
    }

    @Test
    void failedGroupIsOmittedOnlyIfNoServerCanHaveIt() {
        var failed = Map.of(7L, GroupState.FAILED);
        PlacementConfig config = PlacementConfig.ofRegistry(1, Map.of("a", new PlacementConfig.Host("", "", false)));
        var up = new TreeMap<>(Map.of("a", ClusterView.Host.UP));
        LostGroups.requireNoFailedData(failed, config, new ClusterView(up, List.of()));
        for (ClusterView view : List.of(
                new ClusterView(new TreeMap<>(), List.of()),
                new ClusterView(up, List.of(new ClusterView.Group(7, "", 1, 1, 1, List.of()))))) {
            assertThatThrownBy(() -> LostGroups.requireNoFailedData(failed, config, view))
                    .hasMessageContaining("may have data");
        }
    }

    private static void flipBit(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
    }

    /** The timeout passes in the pause after the first failed attempt. */
    private void backUpUntilTheSecondAttempt(TestCluster cluster) {
        Duration timeout = Duration.ofSeconds(3);
        cluster.admin().backup(backup, timeout, line -> {
            if (line.startsWith("waiting up to a minute")) {
                await().atMost(TIMEOUT).until(AdminCaller.Deadline.after(timeout)::hasPassed);
            }
        });
    }

    private Backup takeBackup() {
        try (TestCluster alone = new TestCluster(root, "old").startReady("a")) {
            alone.write(GROUPS);
            return alone.admin().backup(backup, TIMEOUT, line -> {});
        }
    }

    private void restore(TestCluster cluster, String id) {
        StoppedServer.restore(cluster.settings(id).build(), backup, line -> {});
    }

    private void assertRefused(TestCluster cluster, String message) {
        assertThatThrownBy(() -> restore(cluster, "a"))
                .isInstanceOf(FlotillaException.BadSnapshot.class)
                .hasMessageContaining(message);
        assertThat(cluster.directory("a")).doesNotExist();
    }
}
