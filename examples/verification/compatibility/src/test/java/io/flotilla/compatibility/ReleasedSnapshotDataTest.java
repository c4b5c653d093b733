package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedFleet.HOSTS;
import static io.flotilla.compatibility.ReleasedFleet.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.StoppedHost;
import io.flotilla.compatibility.ReleasedDigest.State;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens the data of three library hosts of 33cc8c10, with deleted and remaining transfer files, snapshots with extra
 * files, exports, a clock record, a superseded tombstone, and the largest commands only in the log. Host b has its own
 * log store, transport and snapshot directory. Host d is new. The data records the hosts' loopback ports.
 */
@Tag("slow")
class ReleasedSnapshotDataTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> STORED_HOSTS = HOSTS.subList(0, 3);
    private static final int FIRST_PORT = 27610;
    private static final long LOG_BUDGET_BYTES = 64 << 20;
    /** The overdue alarm had waited at least this long when its host closed. */
    private static final long STORED_WAIT_MS = 10_000;

    /** The file of b's snapshot was deleted after the transfer. That of c remains. */
    private static final long ON_DISK = 1;

    private static final long IN_MEMORY = 2;
    /** On a alone. A grace period holds its alarm back. */
    private static final long TIMER = 3;
    /** Host a had replica 5. After an import on b, it had replica 2, which was removed. */
    private static final long RESTORED = 4;
    /** Added to the id of a group to get that of its imported copy. */
    private static final long COPY_OFFSET = 10;

    private static final byte[] SMALL = ReleasedDigest.pattern(10);
    // The limits of release 0.5. The library's constants may rise.
    private static final byte[] LARGEST = ReleasedDigest.pattern(1_044_480);
    private static final byte[] LARGEST_IN_SESSION = ReleasedDigest.pattern(1_044_544);

    private final Path directory;
    private final List<NodeHost> hosts = new ArrayList<>();

    ReleasedSnapshotDataTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("library-hosts-33cc8c10", directory);
    }

    @AfterEach
    void closeHosts() {
        hosts.parallelStream().forEach(NodeHost::close);
    }

    @Test
    void logsAndSnapshotsPassVerificationUnlessTheDeletedFileIsNeeded() throws IOException {
        for (String id : STORED_HOSTS) {
            try (StoppedHost stopped = StoppedHost.open(config(id))) {
                stopped.verify(IN_MEMORY);
                stopped.verify(
                        ON_DISK,
                        State.decode(Files.readAllBytes(file(ON_DISK, id))).index());
                if (id.equals("b")) {
                    assertThatThrownBy(() -> stopped.verify(ON_DISK, 0))
                            .isInstanceOf(FlotillaException.BadDirectory.class);
                }
            }
        }
    }

    @Test
    void supersededTombstoneStillBlocksItsReplicaId() throws IOException {
        try (StoppedHost stopped = StoppedHost.open(config("a"))) {
            GroupConfig former = GroupConfig.founding(RESTORED, 5, Map.of(5L, "a"));

            assertThatThrownBy(() -> stopped.importSnapshot(former, file(RESTORED, "snapshot")))
                    .isInstanceOf(FlotillaException.InvalidRequest.class);
        }
    }

    @Test
    @Tag("long")
    void hostsKeepTheirStateAndAcceptNewMembers() throws IOException {
        Files.delete(file(ON_DISK, "a")); // a must restore this state from its snapshot and log
        long openedNs = System.nanoTime();
        for (String id : HOSTS) {
            hosts.add(NodeHost.open(config(id)));
            assertThat(host(id).groups().startAll(group -> factory(id, group))).isEmpty();
        }

        assertStoredClock(openedNs);
        STORED_HOSTS.forEach(this::assertStoredCommands);
        STORED_HOSTS.forEach(this::assertLogBudgetAndHealth);
        for (long group : List.of(ON_DISK, IN_MEMORY)) {
            assertDuplicatesAreSkippedAndNewMemberCatchesUp(group);
            assertExportIsImported(group);
        }
        host("b").addMember(RESTORED, "a", "", TIMEOUT).join();
        assertCommands("a", RESTORED, SMALL);
    }

    /** With the stored count, another restart would begin a third grace period. None is granted, so the alarm fires. */
    private void assertStoredClock(long openedNs) {
        assertCommands("a", TIMER, SMALL);
        host("a").groups().stopReplica(TIMER).join();
        host("a").startReplica(TIMER, factory("a", TIMER));

        await(() -> assertThat(state("a", TIMER).firedAfterMs()).isPositive());
        long firedAfterMs = state("a", TIMER).firedAfterMs();
        long sinceOpenMs = Duration.ofNanos(System.nanoTime() - openedNs).toMillis();
        assertThat(firedAfterMs - sinceOpenMs)
                .as("group time from before the host closed")
                .isGreaterThan(STORED_WAIT_MS);
    }

    private void assertStoredCommands(String id) {
        assertCommands(id, ON_DISK, SMALL, LARGEST, LARGEST_IN_SESSION);
        assertCommands(id, IN_MEMORY, SMALL, LARGEST, LARGEST_IN_SESSION);
        long lastIndex = state(id, IN_MEMORY).index();
        byte[] logged = host(id).reads().log(IN_MEMORY, lastIndex, 1).get(0).command();
        assertThat(Arrays.mismatch(logged, LARGEST_IN_SESSION))
                .as("first wrong byte of the last command in the log of %s", id)
                .isEqualTo(-1);
    }

    /** The budget is at most half of the disk that the log store reports. */
    private void assertLogBudgetAndHealth(String id) {
        NodeHost host = host(id);
        await(() -> {
            assertThat(host.info().logBudget().budgetBytes())
                    .isEqualTo(id.equals("b") ? ReleasedPlugins.DISK_BYTES / 2 : LOG_BUDGET_BYTES);
            assertThat(host.info().logBudget().usedBytes()).isGreaterThan(2_000_000);
            assertThat(host.health().ready()).as("%s is ready", id).isTrue();
            assertThat(host.health().unreadyGroups()).isEmpty();
            assertThat(host.info().peers())
                    .hasEntrySatisfying(
                            id.equals("a") ? "b" : "a",
                            peer -> assertThat(peer.windowBytes()).isPositive());
        });
    }

    /** Host b leads, so it must replace its deleted snapshot file for the new member. */
    private void assertDuplicatesAreSkippedAndNewMemberCatchesUp(long group) throws IOException {
        for (String name : List.of("early", "largest")) {
            ReleasedFleet.proposeStored(host("d"), file(group, name));
        }
        host("d").sessions().propose(group, SMALL, TIMEOUT).join();
        host("b").transferLeadership(group, "b", TIMEOUT).join();
        host("b").addMember(group, "d", "", TIMEOUT).join();

        HOSTS.forEach(id -> assertCommands(id, group, SMALL, LARGEST, LARGEST_IN_SESSION, SMALL));
    }

    private void assertExportIsImported(long group) {
        long copy = COPY_OFFSET + group;
        host("c")
                .groups()
                .importSnapshot(
                        GroupConfig.founding(copy, 1, Map.of(1L, "c")), file(group, "snapshot"), factory("c", copy));

        assertCommands("c", copy, SMALL);
    }

    private void assertCommands(String id, long group, byte[]... commands) {
        assertThat(state(id, group).digest())
                .as("digest of group %d on %s", group, id)
                .isEqualTo(ReleasedDigest.digest(0, commands));
    }

    private State state(String id, long group) {
        host(id).ready(group, TIMEOUT).join();
        return State.decode((byte[]) host(id).read(group, SMALL, TIMEOUT).join());
    }

    private NodeHost host(String id) {
        return hosts.get(HOSTS.indexOf(id));
    }

    private Path file(long group, String name) {
        return directory.resolve(group + "." + name);
    }

    private NodeHostConfig config(String id) throws IOException {
        NodeHostConfig.Builder builder = id.equals("b")
                ? ReleasedFleet.builder(
                                directory, id, FIRST_PORT, ReleasedPlugins.logStore(), ReleasedPlugins.transport())
                        .snapshotStorage(new FileSnapshotStorage(directory.resolve("shelf")))
                : ReleasedFleet.builder(directory, id, FIRST_PORT);
        return builder.placement(false)
                .engine(EngineConfig.DEFAULT.withLogBudgetBytes(LOG_BUDGET_BYTES))
                .resolver(group -> factory(id, group))
                .build();
    }

    private StateMachineFactory factory(String id, long group) {
        return group % COPY_OFFSET == ON_DISK
                ? StateMachineFactory.onDisk((groupId, replicaId) -> new ReleasedDigest.OnDisk(file(group, id)))
                : StateMachineFactory.inMemory(
                        (groupId, replicaId) -> new ReleasedDigest.InMemory(directory, group == TIMER));
    }
}
