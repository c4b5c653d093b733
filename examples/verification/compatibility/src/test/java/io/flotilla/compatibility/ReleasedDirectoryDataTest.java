package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedVersionedDigest.ALARM;
import static io.flotilla.compatibility.ReleasedVersionedDigest.BIG;
import static io.flotilla.compatibility.ReleasedVersionedDigest.DEADLINE;
import static io.flotilla.compatibility.ReleasedVersionedDigest.DIGEST;
import static io.flotilla.compatibility.ReleasedVersionedDigest.POISON;
import static io.flotilla.compatibility.ReleasedVersionedDigest.SMALL;
import static io.flotilla.compatibility.ReleasedVersionedDigest.decode;
import static io.flotilla.compatibility.ReleasedVersionedDigest.digestOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.logdb.LmdbLogDb;
import io.flotilla.model.MemberRole;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.transport.NettyTransport;
import io.flotilla.transport.NettyTransportConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens the data of three library hosts of 6927f259, with large commands in the log, application versions, directory
 * and RocksDB state, exports, an interrupted transfer, two unfinished rebuilds, and records of failed updates. The
 * hosts ran application version 3. Host d is new. The data records the hosts' loopback ports.
 */
@Tag("slow")
class ReleasedDirectoryDataTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> STORED_HOSTS = List.of("a", "b", "c");
    private static final Map<String, String> ADDRESSES =
            Map.of("a", "127.0.0.1:27620", "b", "127.0.0.1:27621", "c", "127.0.0.1:27622", "d", "127.0.0.1:27623");

    /** Has large commands with every kind of tail. */
    private static final long LARGE = 1;
    /** Has the parts of a large command without a tail. */
    private static final long TORN = 2;
    /** Version 2 is in snapshots and an export, and version 3 only in the log. */
    private static final long VERSIONED = 3;
    /** An update threw on b. This is the last group whose state is in memory. */
    private static final long THREW = 4;
    /** Its root is outside the host's directory. */
    private static final long ROCKS = 5;
    /** Its last command is only in the log. */
    private static final long FILES = 6;
    /** A rebuild has removed the voter on c. */
    private static final long REMOVED = 7;
    /** A rebuild has removed the learner on c, and added it again. */
    private static final long ADDED = 8;
    /** An update threw on b after it had stored its command. */
    private static final long FAILED = 9;
    /** As {@link #FAILED}, but on b alone, and resumed since. */
    private static final long ACCEPTED = 10;
    /** On a alone. Its state machine read its batches, and now skips them. */
    private static final long READER = 11;
    /** On a alone. */
    private static final long DISCARDED = 12;
    /** The hosts closed during a transfer from a to c. */
    private static final long MOVING = 13;

    /** Added to the id of a group to get that of its imported copy. */
    private static final long COPY_OFFSET = 100;

    private static final long REBUILT_REPLICA = 4;
    private static final List<Long> HEALTHY_GROUPS = List.of(LARGE, TORN, VERSIONED, ROCKS, FILES);

    private final Path directory;
    private final Map<String, NodeHost> hosts = new ConcurrentHashMap<>();
    private final Map<String, RocksDbStores> stores = new ConcurrentHashMap<>();

    ReleasedDirectoryDataTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        ReleasedArchive.unpack("library-hosts-6927f259", directory);
    }

    @AfterEach
    void closeHosts() {
        List.copyOf(hosts.keySet()).parallelStream().forEach(this::close);
    }

    @Test
    void stoppedHostsVerifyAndDiscardTheirReplicas() throws IOException {
        for (String id : STORED_HOSTS) {
            try (StoppedHost stopped = StoppedHost.open(config(id, 3))) {
                for (long group : HEALTHY_GROUPS) {
                    stopped.verify(group);
                }
            }
        }
        try (StoppedHost stopped = StoppedHost.open(config("a", 3))) {
            stopped.verify(MOVING);
            Path state = directory.resolve("a/state/" + DISCARDED + "-1");
            assertThat(state).exists();
            stopped.discard(DISCARDED);
            assertThat(state).doesNotExist();
        }
    }

    @Test
    @Tag("long")
    void hostsKeepTheirStateAndFinishTheirWork() throws IOException {
        assertThat(open("a", 4)).isEmpty();
        assertThat(open("b", 4)).containsOnly(FAILED, ACCEPTED);
        assertVersionOfStoppedPeerIsKnown();
        assertFailedUpdatesAreRemembered();
        assertRolledBackHostFinishesItsRebuilds();
        assertThat(open("c", 3)).isEmpty();
        assertThat(open("d", 3)).isEmpty();
        host("b").groups().rebuild(FAILED, TIMEOUT).join();
        assertHistory("b", FAILED, SMALL, POISON);
        for (String id : STORED_HOSTS) {
            assertStoredState(id);
        }
        assertStateHashIsUnchanged();
        assertLargeCommandsAreInTheLog();
        assertDuplicatesAreSkippedAndNewMemberCatchesUp();
        assertExportsAreImported();
        assertTimerFiresAndMovedDirectoryIsDeleted();
    }

    private void assertVersionOfStoppedPeerIsKnown() {
        host("a").groups().requireVersion(THREW, 3, TIMEOUT).join();
        assertThatThrownBy(host("a").groups().requireVersion(THREW, 4, TIMEOUT)::join)
                .hasCauseInstanceOf(FlotillaException.Unsupported.class);
    }

    private void assertFailedUpdatesAreRemembered() throws IOException {
        var unused = host("a").propose(READER, SMALL, TIMEOUT, Routing.FORWARD);
        await(() -> host("a").info(READER).replicaRole() == ReplicaRole.QUARANTINED);
        host("b").groups().resume(FAILED).join();
        close("b");
        try (StoppedHost stopped = StoppedHost.open(config("b", 4))) {
            stopped.acceptState(ACCEPTED);
        }
        assertThat(open("b", 4)).containsOnly(FAILED);
        assertHistory("b", THREW, SMALL, POISON);
        assertHistory("b", ACCEPTED, SMALL, POISON);
    }

    private void assertRolledBackHostFinishesItsRebuilds() {
        assertThat(open("c", 2)).isEmpty();
        await(() -> host("c").info(VERSIONED).replicaRole() == ReplicaRole.WAITING);
        await(() -> host("a").info(REMOVED).membership().voters().containsKey(REBUILT_REPLICA));
        for (long group : List.of(REMOVED, ADDED, MOVING)) {
            assertHistory("c", group, SMALL);
        }
        assertThat(host("a")
                        .groups()
                        .membership(ADDED, TIMEOUT)
                        .join()
                        .membership()
                        .members())
                .hasEntrySatisfying(
                        REBUILT_REPLICA, member -> assertThat(member.target()).isEqualTo(MemberRole.LEARNER));
        close("c");
    }

    private void assertStoredState(String id) throws IOException {
        assertHistory(id, LARGE, SMALL, BIG, BIG, BIG, BIG, BIG);
        assertHistory(id, TORN, SMALL, BIG, SMALL);
        assertHistory(id, VERSIONED, SMALL, 2, SMALL, SMALL, 3, SMALL);
        assertThat(host(id).info(VERSIONED).membership().features().applicationVersion())
                .isEqualTo(3);
        assertHistory(id, FILES, SMALL, ALARM, BIG);
        assertHistory(id, ROCKS, SMALL, ALARM, BIG);
        assertThat(read(id, ROCKS, DEADLINE)).isEqualTo(Files.readAllBytes(file(ROCKS, "deadline")));
        assertThat(read(id, ROCKS, SMALL)).asString(UTF_8).isEqualTo("[, 00, 0000, 000102030405060708090a0b0c, ff]");
    }

    /** Hosts of two releases compare these hashes during an upgrade. */
    private void assertStateHashIsUnchanged() throws IOException {
        String hash = Files.readString(file(ROCKS, "hash"));
        assertThat(host("a").groups().checkConsistency(ROCKS, TIMEOUT).join().hashes())
                .isEqualTo(Map.of("a", hash, "b", hash, "c", hash));
    }

    private void assertLargeCommandsAreInTheLog() {
        int found = 0;
        long index = 1;
        while (index <= host("b").info(LARGE).appliedIndex()) {
            for (LogEntry entry : host("b").reads().log(LARGE, index, 1 << 20)) {
                index = entry.index() + 1;
                found += Arrays.equals(BIG, entry.command()) ? 1 : 0;
            }
        }
        assertThat(found).isGreaterThanOrEqualTo(5); // a session may have repeated one
    }

    private void assertDuplicatesAreSkippedAndNewMemberCatchesUp() throws IOException {
        for (Path command :
                List.of(file(LARGE, "untimed"), file(LARGE, "timed"), file(ROCKS, "early"), file(FILES, "early"))) {
            Throwable failure = host("d")
                    .propose(SessionCommand.fromBytes(Files.readAllBytes(command)), TIMEOUT)
                    .handle((result, e) -> e)
                    .join();
            if (failure != null) { // results are cached only in memory
                assertThat(failure).isInstanceOf(FlotillaException.ResultUnavailable.class);
            }
        }
        for (long group : HEALTHY_GROUPS) {
            host("b").groups().transferLeadership(group, "b", TIMEOUT).join();
            host("b").addMember(group, "d", "", TIMEOUT).join();
        }
        assertStoredState("d");
    }

    private void assertExportsAreImported() {
        for (long group : List.of(VERSIONED, ROCKS, FILES)) {
            long copy = COPY_OFFSET + group;
            host("d")
                    .groups()
                    .importSnapshot(
                            GroupConfig.founding(copy, 1, Map.of(1L, "d")),
                            file(group, "snapshot"),
                            factory("d", group));
            host("d").ready(copy, TIMEOUT).join();
            host("d").propose(copy, SMALL, TIMEOUT, Routing.FORWARD).join();
        }
        assertHistory("d", COPY_OFFSET + VERSIONED, SMALL, 2, SMALL, SMALL);
        assertHistory("d", COPY_OFFSET + ROCKS, SMALL, ALARM, SMALL);
        assertHistory("d", COPY_OFFSET + FILES, SMALL, ALARM, SMALL);
    }

    /** The data was written in another directory, so the recorded root of RocksDB is out of date. */
    private void assertTimerFiresAndMovedDirectoryIsDeleted() {
        host("a").sessions().propose(ROCKS, DEADLINE, TIMEOUT).join();
        await(() -> read("c", ROCKS, DEADLINE) == null);
        host("b").groups().removeMember(ROCKS, "a", TIMEOUT).join();
        await(() -> Files.notExists(directory.resolve("a-rocks/" + ROCKS + "-1")));
    }

    private void assertHistory(String id, long group, Object... history) {
        assertThat(decode(read(id, group, DIGEST)))
                .as("group %d on %s", group, id)
                .isEqualTo(digestOf(history));
    }

    private byte @Nullable [] read(String id, long group, byte[] query) {
        await(() -> host(id).groups().recorded().stream().anyMatch(replica -> replica.groupId() == group));
        host(id).ready(group, TIMEOUT).join();
        return (byte[]) host(id).read(group, query, TIMEOUT).join();
    }

    /** Opens a host, and returns the groups whose replicas fail to start. */
    private Set<Long> open(String id, int applicationVersion) {
        hosts.put(id, NodeHost.open(config(id, applicationVersion)));
        return host(id).groups()
                .startAllAsync(group -> factory(id, group))
                .join()
                .keySet();
    }

    private void close(String id) {
        host(id).close();
        hosts.remove(id);
        RocksDbStores opened = stores.remove(id);
        if (opened != null) {
            opened.close();
        }
    }

    private NodeHostConfig config(String id, int applicationVersion) {
        return NodeHostConfig.builder(
                        "released",
                        id,
                        directory.resolve(id),
                        LmdbLogDb.factory(),
                        NettyTransport.factory(NettyTransportConfig.loopback()))
                .listenAddress(Objects.requireNonNull(ADDRESSES.get(id)))
                .addresses(ADDRESSES)
                .engine(EngineConfig.DEFAULT)
                .maxMessageBytes(2 << 20)
                .applicationVersion(applicationVersion)
                .resolver(group -> factory(id, group % COPY_OFFSET))
                .build();
    }

    private StateMachineFactory factory(String id, long group) {
        if (group <= THREW) {
            return StateMachineFactory.inMemory((groupId, replicaId) -> new ReleasedVersionedDigest.InMemory());
        }
        if (group == ROCKS) {
            return stores.computeIfAbsent(
                            id,
                            host -> new RocksDbStores(
                                    directory.resolve(host + "-rocks"),
                                    16 << 20,
                                    options -> options.setMaxOpenFiles(64)))
                    .factory((groupId, replicaId) -> new ReleasedVersionedDigest.OnRocksDb());
        }
        byte[] nestedContent = group == FILES || group == MOVING ? BIG : SMALL;
        return StateMachineFactory.inDirectory(
                directory.resolve(id + "/state"),
                (groupId, replicaId) -> new ReleasedVersionedDigest.InDirectory(nestedContent, group == READER));
    }

    private NodeHost host(String id) {
        return Objects.requireNonNull(hosts.get(id), id);
    }

    private Path file(long group, String name) {
        return directory.resolve(group + "." + name);
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await().pollDelay(Duration.ZERO).atMost(TIMEOUT).until(condition);
    }
}
