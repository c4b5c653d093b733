package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedFleet.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.GroupClient;
import io.flotilla.GroupState;
import io.flotilla.Groups;
import io.flotilla.LogPosition;
import io.flotilla.NodeHost;
import io.flotilla.RecordedReplica;
import io.flotilla.StoppedHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.model.Compression;
import io.flotilla.placement.Placement;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens the data of four library hosts of 81fb7912, with the group registry, an unfinished creation, pending timers,
 * compression, retained log and managed sessions. Host d has no replicas. The data records the hosts' loopback ports.
 */
@Tag("long")
class ReleasedRegistryDataTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> HOSTS = List.of("a", "b", "c", "d");
    private static final int FIRST_PORT = 24410;
    private static final long TOTAL = 1111;

    private static final long IN_MEMORY = 1;
    private static final long ON_DISK = 2;
    private static final long CREATED_BEFORE_REGISTRY = 3;
    private static final long DESTROYED = 4;
    private static final long FORCE_DESTROYED = 5;
    private static final long IMPORTED = 6;
    private static final long UNFINISHED = 7;
    private static final long UNUSED = 8;
    private static final long CREATED_WITHOUT_C = -10;

    private final Path directory;
    private final List<NodeHost> hosts = new ArrayList<>();

    ReleasedRegistryDataTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("library-hosts-81fb7912", directory);
    }

    @AfterEach
    void closeHosts() {
        hosts.parallelStream().forEach(NodeHost::close);
    }

    @Test
    void logsAndSnapshotsPassVerification() {
        for (String id : HOSTS.subList(0, 3)) {
            try (StoppedHost stopped = StoppedHost.open(config(id))) {
                List.of(IN_MEMORY, ON_DISK, CREATED_BEFORE_REGISTRY, IMPORTED, Placement.METADATA_GROUP)
                        .forEach(stopped::verify);
            }
        }
    }

    @Test
    void hostsKeepTheirStateAndFinishPendingWork() throws Exception {
        for (String id : HOSTS) {
            hosts.add(NodeHost.open(config(id)));
            assertThat(host(id).groups().startAll(group -> factory(id, group))).isEmpty();
        }

        assertRegistry();
        for (long group : List.of(IN_MEMORY, ON_DISK)) {
            assertValue(group, "alarms", 2);
            assertThat(host("a").info(group).membership().features().compression())
                    .isEqualTo(Compression.LZ4);
            assertRetainedCommands(group);
            assertSessions(group);
        }
        host("a")
                .groups()
                .importSnapshot(
                        GroupConfig.founding(UNUSED, 1, Map.of(1L, "a")),
                        directory.resolve("exported.snapshot"),
                        factory("a", UNUSED));
        assertValue(UNUSED, "total", TOTAL);
    }

    private void assertRegistry() {
        Groups groups = host("d").groups();
        Map<Long, Long> totals = Map.of(
                IN_MEMORY,
                TOTAL,
                ON_DISK,
                TOTAL,
                CREATED_BEFORE_REGISTRY,
                3L,
                IMPORTED,
                TOTAL,
                UNFINISHED,
                0L,
                CREATED_WITHOUT_C,
                9L);
        await(() -> {
            assertThat(groups.list(TIMEOUT).join())
                    .containsOnlyKeys(totals.keySet())
                    .allSatisfy((group, state) -> assertThat(state).isEqualTo(GroupState.ACTIVE));
            assertThat(groups.state(DESTROYED, TIMEOUT).join()).isEqualTo(GroupState.DESTROYED);
            assertThat(groups.state(FORCE_DESTROYED, TIMEOUT).join()).isEqualTo(GroupState.DESTROYED);
            assertThat(host("c").groups().recorded())
                    .extracting(RecordedReplica::groupId)
                    .containsAll(totals.keySet());
        });
        totals.forEach((group, total) -> assertValue(group, "total", total));
    }

    /** The log reaches back before the snapshot. A subscriber gets neither its duplicates nor its timers. */
    private void assertRetainedCommands(long group) {
        List<Object> received = new CopyOnWriteArrayList<>();
        client("d", group).subscribe(LogPosition.START).subscribe(new Flow.Subscriber<GroupClient.Executed<Long>>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(GroupClient.Executed<Long> item) {
                received.add(item.command());
            }

            @Override
            public void onError(Throwable cause) {
                received.add(cause);
            }

            @Override
            public void onComplete() {}
        });
        await(() -> assertThat(received).containsExactly(1L, 10L, -200L, 100L, 1000L, -10_000L));
    }

    /** Two stored commands have run, before and after the snapshot. The third was only prepared, and adds 10,000. */
    private void assertSessions(long group) throws IOException {
        for (String name : List.of("early", "late", "unsent", "unsent")) {
            ReleasedFleet.proposeStored(host("d"), directory.resolve(group + "." + name));
        }
        assertValue(group, "total", TOTAL + 10_000);
    }

    private void assertValue(long group, String query, long expected) {
        for (String id : HOSTS) {
            await(() -> assertThat(client(id, group).read(query, TIMEOUT).join())
                    .as("%s of group %d on %s", query, group, id)
                    .isEqualTo(expected));
        }
    }

    private NodeHost host(String id) {
        return hosts.get(HOSTS.indexOf(id));
    }

    private GroupClient<Long, String, Long> client(String id, long group) {
        return GroupClient.of(host(id), group, ReleasedAlarmCounter.CODEC);
    }

    private NodeHostConfig config(String id) {
        return ReleasedFleet.builder(directory, id, FIRST_PORT)
                .resolver(group -> factory(id, group))
                .build();
    }

    private StateMachineFactory factory(String id, long group) {
        StateMachineFactory.Maker<ReleasedAlarmCounter> maker =
                (groupId, replicaId) -> new ReleasedAlarmCounter(directory.resolve(id + "-" + group + ".state"));
        return group == ON_DISK ? StateMachineFactory.onDisk(maker) : StateMachineFactory.inMemory(maker);
    }
}
