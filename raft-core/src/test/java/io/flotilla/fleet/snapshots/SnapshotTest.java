package io.flotilla.fleet.snapshots;

import static io.flotilla.statemachine.StateMachineKind.CONCURRENT;
import static io.flotilla.statemachine.StateMachineKind.IN_MEMORY;
import static io.flotilla.statemachine.StateMachineKind.ON_DISK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.Routing;
import io.flotilla.SnapshotInfo;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.fleet.HostCounter;
import io.flotilla.fleet.HostCounter.BeforeSave;
import io.flotilla.statemachine.SnapshotAbortedException;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.testkit.CapturedTransport;
import io.flotilla.testkit.InMemoryDisk;
import io.flotilla.testkit.SnapshotDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * State machines are saved, logs are compacted, and replicas restart from the snapshots. Uses one host with real
 * threads, and groups of one voter.
 */
class SnapshotTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final BeforeSave NOTHING = (files, stop) -> {};

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    private final InMemoryDisk disk = new InMemoryDisk();
    private final SnapshotDisk snapshots = new SnapshotDisk();
    private NodeHost host = open();

    private NodeHost open() {
        return NodeHost.open(NodeHostConfig.builder(
                        "solo", "h1", Path.of("target", "no-files"), disk.factory(), CapturedTransport.factory())
                .directoryGuard(guarded -> () -> {})
                .snapshotStorage(snapshots.open())
                .build());
    }

    private void reopen() {
        host.close();
        host = open();
    }

    @AfterEach
    void close() {
        host.close();
    }

    private static GroupConfig config(long group) {
        return GroupConfig.founding(group, 1, Map.of(1L, "h1"));
    }

    private void start(long group, StateMachineFactory factory) {
        start(config(group), factory);
    }

    private void start(GroupConfig config, StateMachineFactory factory) {
        host.startReplica(config, factory);
        host.ready(config.groupId(), TIMEOUT).join();
    }

    private void propose(long group, int count) {
        CompletableFuture<?>[] all = new CompletableFuture<?>[count];
        for (int i = 0; i < count; i++) {
            all[i] = host.propose(group, new byte[10], TIMEOUT, Routing.FORWARD);
        }
        CompletableFuture.allOf(all).join();
    }

    private Object ask(long group, String query) {
        return String.valueOf(host.read(group, query, TIMEOUT).join());
    }

    private SnapshotInfo save(long group) {
        return host.snapshot(group, TIMEOUT).join();
    }

    private void awaitLogFrom(long group, long index) {
        await().atMost(TIMEOUT).until(() -> host.info(group).firstIndex() == index);
    }

    // ---- saved and recovered ----------------------------------------------------------------------------------------

    @Test
    void inMemoryStateMachineReplaysOnlyAfterItsSnapshot() {
        start(1, HostCounter.fresh(IN_MEMORY, NOTHING));
        propose(1, 100);
        SnapshotInfo saved = save(1);
        assertThat(saved.index()).isEqualTo(host.info(1).appliedIndex());
        assertThat(saved.term()).isEqualTo(host.leader(1).term());
        awaitLogFrom(1, saved.index() + 1);
        propose(1, 5);
        reopen();
        start(1, HostCounter.fresh(IN_MEMORY, NOTHING));
        assertThat(ask(1, "count")).isEqualTo("105");
        assertThat(ask(1, "updates")).isEqualTo("5");
        assertThat(host.info(1).firstIndex()).isEqualTo(saved.index() + 1);
    }

    @Test
    void aReplicaThatIsStoppedAndStartedGoesOnFromItsNewestSnapshot() {
        start(1, HostCounter.fresh(CONCURRENT, NOTHING));
        propose(1, 10);
        awaitLogFrom(1, save(1).index() + 1);
        propose(1, 1);
        host.groups().stopReplica(1).join();
        start(1, HostCounter.fresh(CONCURRENT, NOTHING));
        assertThat(ask(1, "count")).isEqualTo("11");
        assertThat(ask(1, "updates")).isEqualTo("1");
    }

    @Test
    void oldAndUnreferencedSnapshotFilesAreDeleted() throws IOException {
        start(1, HostCounter.fresh(IN_MEMORY, NOTHING));
        propose(1, 1);
        SnapshotInfo first = save(1);
        assertThat(save(1)).as("nothing was applied since").isEqualTo(first);
        assertThat(snapshots.commits()).isEqualTo(1);
        propose(1, 1);
        long index = save(1).index();
        await().atMost(TIMEOUT).until(() -> snapshots.names().size() == 1);
        assertThat(snapshots.names()).singleElement().asString().startsWith("1-1-" + index + "-");
        host.close();
        try (var stray = snapshots.open().create("1-1-9-f")) {
            stray.commit();
        }
        host = open();
        assertThat(snapshots.names()).singleElement().asString().startsWith("1-1-" + index + "-");
    }

    @Test
    void machinesInMemoryAreSavedByThemselvesAndThoseOnDiskOnDemand() {
        start(config(1).withSnapshotAfter(100, Long.MAX_VALUE), HostCounter.fresh(IN_MEMORY, NOTHING));
        start(config(2).withSnapshotAfter(Long.MAX_VALUE, 1000), HostCounter.fresh(CONCURRENT, NOTHING));
        start(config(3).withSnapshotAfter(1, 1), HostCounter.fresh(ON_DISK, NOTHING));
        start(config(4).withSnapshotAfter(Long.MAX_VALUE, Long.MAX_VALUE), HostCounter.fresh(IN_MEMORY, NOTHING));
        for (long group = 1; group <= 4; group++) {
            propose(group, 200);
        }
        await().atMost(TIMEOUT)
                .until(() -> host.info(1).firstIndex() > 50 && host.info(2).firstIndex() > 25);
        assertThat(snapshots.names()).noneMatch(name -> name.startsWith("3-") || name.startsWith("4-"));
        assertThat(save(3).index()).isEqualTo(host.info(3).appliedIndex());
    }

    @Test
    void aLargeStateIsSavedOnlyWhenItsLogHasGrownToHalfOfThat() {
        BeforeSave large = adding(directory.resolve("large"), "x".repeat(100_000));
        start(config(1).withSnapshotAfter(1, 1), HostCounter.fresh(IN_MEMORY, large));
        propose(1, 1);
        await().atMost(TIMEOUT).until(() -> snapshots.commits() == 1);
        for (int i = 0; i < 50; i++) {
            propose(1, 1);
        }
        assertThat(snapshots.commits()).isEqualTo(1);
        host.propose(1, new byte[60_000], TIMEOUT, Routing.FORWARD).join();
        await().atMost(TIMEOUT).until(() -> snapshots.commits() == 2);
    }

    @Test
    void filesThatAMachineAddsComeBackAlthoughItDeletedThem() {
        start(1, HostCounter.fresh(IN_MEMORY, adding(directory.resolve("added"), "a book")));
        propose(1, 1);
        save(1);
        reopen();
        start(1, HostCounter.fresh(IN_MEMORY, NOTHING));
        assertThat(ask(1, "recovered")).isEqualTo("a book");
    }

    @Test
    void theNewestSnapshotIsExportedAndMadeIfThereIsNone() throws IOException {
        start(1, HostCounter.fresh(IN_MEMORY, NOTHING));
        propose(1, 3);
        Path file = directory.resolve("exported");
        SnapshotInfo exported = host.exportSnapshot(1, file);
        assertThat(exported.index()).isEqualTo(host.info(1).appliedIndex());
        assertThat(Files.size(file)).isEqualTo(exported.bytes());
        assertThatThrownBy(
                        () -> host.exportSnapshot(1, directory.resolve("none").resolve("file")))
                .isInstanceOf(FlotillaException.SnapshotFailed.class);
        assertThatThrownBy(() -> host.exportSnapshot(2, file)).isInstanceOf(FlotillaException.UnknownGroup.class);
    }

    // ---- beside the rest --------------------------------------------------------------------------------------------

    @Test
    void whileAMachineIsSavedItsLookupsAndOtherGroupsGoOnAndUpdatesOfAConcurrentOneToo() throws Exception {
        CountDownLatch begun = new CountDownLatch(2);
        CountDownLatch mayEnd = new CountDownLatch(1);
        BeforeSave slow = (files, stop) -> {
            begun.countDown();
            mayEnd.await();
        };
        start(1, HostCounter.fresh(IN_MEMORY, slow));
        start(2, HostCounter.fresh(CONCURRENT, slow));
        start(3, HostCounter.fresh(IN_MEMORY, NOTHING));
        propose(1, 1);
        propose(2, 1);
        CompletableFuture<SnapshotInfo> first = host.snapshot(1, TIMEOUT);
        CompletableFuture<SnapshotInfo> second = host.snapshot(2, TIMEOUT);
        begun.await();
        assertThat(ask(1, "count")).isEqualTo("1");
        CompletableFuture<?> waits = host.propose(1, new byte[1], TIMEOUT, Routing.FORWARD);
        propose(2, 1);
        propose(3, 1);
        assertThat(ask(2, "count")).isEqualTo("2");
        CompletableFuture<SnapshotInfo> third = host.snapshot(3, TIMEOUT); // as many are under way as there are threads
        propose(3, 1);
        assertThat(waits).isNotDone();
        assertThat(third).isNotDone();
        mayEnd.countDown();
        waits.join();
        assertThat(ask(1, "count")).isEqualTo("2");
        assertThat(first.join().index()).isLessThan(host.info(1).appliedIndex());
        assertThat(second.join().index()).isLessThan(host.info(2).appliedIndex());
        third.join();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void stopCancelsASnapshotAndFailsItsCallers(boolean withItsHost) throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        start(1, HostCounter.fresh(IN_MEMORY, (files, stop) -> {
            begun.countDown();
            while (true) {
                stop.throwIfStopped();
                Thread.onSpinWait();
            }
        }));
        propose(1, 1);
        CompletableFuture<SnapshotInfo> snapshot = host.snapshot(1, TIMEOUT);
        begun.await();
        if (withItsHost) {
            reopen();
        } else {
            host.groups().stopReplica(1).join();
        }
        assertThat(snapshot)
                .failsWithin(TIMEOUT)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(FlotillaException.Stopped.class);
        start(1, HostCounter.fresh(IN_MEMORY, NOTHING));
        assertThat(ask(1, "count")).isEqualTo("1");
    }

    // Failures.

    @Test
    void aDamagedOrMissingSnapshotKeepsItsReplicaFromStartingAndNoOther() {
        for (long group = 1; group <= 3; group++) {
            start(group, HostCounter.fresh(IN_MEMORY, NOTHING));
            propose(group, 1);
        }
        long damaged = save(1).index();
        host.close();
        snapshots.damageAll();
        host = open();
        assertThatThrownBy(() -> host.startReplica(config(1), HostCounter.fresh(IN_MEMORY, NOTHING)))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("needs snapshot \"" + snapshots.names().get(0) + "\" of index " + damaged
                        + ", which is damaged");
        start(2, HostCounter.fresh(IN_MEMORY, NOTHING));
        save(2);
        host.close();
        snapshots.lose("");
        host = open();
        assertThatThrownBy(() -> host.startReplica(config(2), HostCounter.fresh(IN_MEMORY, NOTHING)))
                .isInstanceOf(FlotillaException.Unavailable.class)
                .hasMessageContaining("which cannot be read");
        start(3, HostCounter.fresh(IN_MEMORY, NOTHING));
        assertThat(ask(3, "count")).isEqualTo("1");
    }

    @Test
    void abortedSnapshotAndFullDiskFailOnlyTheSnapshot() {
        AtomicReference<BeforeSave> before = new AtomicReference<>((files, stop) -> {
            throw new SnapshotAbortedException("not now");
        });
        start(
                1,
                HostCounter.fresh(
                        IN_MEMORY,
                        (files, stop) -> Objects.requireNonNull(before.get()).run(files, stop)));
        propose(1, 1);
        assertFailsWith(FlotillaException.SnapshotFailed.class, "not now");
        before.set(NOTHING);
        snapshots.setFull(true);
        assertFailsWith(FlotillaException.SnapshotFailed.class, "no space left");
        snapshots.setFull(false);
        snapshots.failNextCommit();
        assertFailsWith(FlotillaException.SnapshotFailed.class, "device failed");
        propose(1, 1);
        assertThat(host.info(1).firstIndex()).isEqualTo(1);
        assertThat(ask(1, "count")).isEqualTo("2");
        awaitLogFrom(1, save(1).index() + 1);
    }

    private void assertFailsWith(Class<? extends FlotillaException> type, String words) {
        assertThatThrownBy(() -> save(1))
                .isInstanceOf(CompletionException.class)
                .cause()
                .isInstanceOf(type)
                .hasMessageContaining(words);
    }

    @Test
    void exceptionInSaveSnapshotFailsOnlyThatSnapshot() {
        start(1, HostCounter.fresh(IN_MEMORY, (files, stop) -> {
            throw new IllegalStateException("a bug");
        }));
        start(2, HostCounter.fresh(IN_MEMORY, NOTHING));
        propose(1, 1);
        assertFailsWith(FlotillaException.SnapshotFailed.class, "a bug");
        assertThat(host.health().problemsOf(ProblemKind.SNAPSHOT_FAILED))
                .singleElement()
                .asString()
                .contains(" java.lang.IllegalStateException")
                .doesNotContain("a bug");
        propose(1, 1);
        propose(2, 1);
        save(2);
    }

    /** Adds a file and deletes it, which a state machine may do as soon as it was added. */
    private static BeforeSave adding(Path file, String content) {
        return (files, stop) -> {
            Files.writeString(file, content);
            files.add(1, file, "name".getBytes(StandardCharsets.UTF_8));
            Files.delete(file);
        };
    }
}
