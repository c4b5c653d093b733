package io.flotilla.compatibility;

import static io.flotilla.compatibility.ReleasedFleet.DESTROYED;
import static io.flotilla.compatibility.ReleasedFleet.DESTROYED_WITHOUT_C;
import static io.flotilla.compatibility.ReleasedFleet.FIRST_PLACED;
import static io.flotilla.compatibility.ReleasedFleet.HOSTS;
import static io.flotilla.compatibility.ReleasedFleet.IMPORTED;
import static io.flotilla.compatibility.ReleasedFleet.ON_DISK;
import static io.flotilla.compatibility.ReleasedFleet.PLACED_GROUPS;
import static io.flotilla.compatibility.ReleasedFleet.RECONFIGURED;
import static io.flotilla.compatibility.ReleasedFleet.TYPED;
import static io.flotilla.compatibility.ReleasedFleet.WITNESSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.RecordedReplica;
import io.flotilla.ReplicaRole;
import io.flotilla.StoppedHost;
import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.GroupConfig;
import io.flotilla.model.Membership;
import io.flotilla.placement.PlacementConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens the data of four library hosts of a30804b1, with sessions, a lease, a witness, destroyed groups and placement.
 */
@Tag("long")
class ReleasedFleetDataTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final long TOTAL = 1111;

    private final Path directory;
    private final ReleasedFleet fleet;

    ReleasedFleetDataTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        this.fleet = new ReleasedFleet(directory);
    }

    @AfterEach
    void closeHosts() {
        fleet.close();
    }

    @Test
    void logsAndSnapshotsPassVerification() {
        for (String id : HOSTS) {
            try (StoppedHost stopped = StoppedHost.open(fleet.config(id))) {
                (id.equals("d") ? List.of(IMPORTED) : List.of(TYPED, ON_DISK, WITNESSED)).forEach(stopped::verify);
            }
        }
    }

    @Test
    void groupsKeepTheirStateMembershipAndFeatures() throws Exception {
        start();

        Map<Long, Long> totals =
                new TreeMap<>(Map.of(TYPED, TOTAL, ON_DISK, TOTAL, WITNESSED, 33L, IMPORTED, TOTAL, RECONFIGURED, 7L));
        for (long group = FIRST_PLACED; group < FIRST_PLACED + PLACED_GROUPS; group++) {
            totals.put(group, group);
        }
        for (String id : HOSTS) {
            totals.forEach((group, total) ->
                    assertThat(total(id, group)).as("group %d on %s", group, id).isEqualTo(total));
        }
        assertThat(membership(TYPED).features().leaseMs()).isEqualTo(300);
        assertThat(membership(RECONFIGURED).voters().values()).containsExactly("a", "b");
        assertThat(membership(RECONFIGURED).learners().values()).containsExactly("d");
        assertThat(fleet.host("c").info(WITNESSED).replicaRole()).isEqualTo(ReplicaRole.WITNESS);
        assertThat(add("c", WITNESSED, 300)).isEqualTo(333);
        assertThat(retried(() -> fleet.host("d").groups().checkConsistency(ON_DISK, TIMEOUT))
                        .isConsistent())
                .isTrue();
    }

    /**
     * The release applied "early" before its snapshot and "late" after it, closed the session of "expired", and only
     * prepared "unsent".
     */
    @Test
    void sessionsApplyEachPreparedCommandAtMostOnce() throws Exception {
        start();

        for (long group : List.of(TYPED, ON_DISK)) {
            assertRepeated(group, "early", 11);
            assertRepeated(group, "late", TOTAL);
            assertThatThrownBy(() -> submit(group, "expired"))
                    .hasCauseInstanceOf(FlotillaException.SessionExpired.class);
            assertThat(total("d", group)).isEqualTo(TOTAL);
            assertThat(submit(group, "unsent")).isEqualTo(11_111);
        }
        fleet.close();
        start();

        for (long group : List.of(TYPED, ON_DISK)) {
            assertRepeated(group, "unsent", 11_111);
            assertThat(add("b", group, 1)).isEqualTo(11_112);
        }
    }

    @Test
    void destroyedGroupsStayDestroyedAndTheStoppedMemberDeletesItsReplica() {
        assertThat(fleet.stateFile("c", DESTROYED_WITHOUT_C)).exists();

        start();

        await().atMost(TIMEOUT).until(() -> !Files.exists(fleet.stateFile("c", DESTROYED_WITHOUT_C)));
        for (String id : List.of("a", "b", "c")) {
            assertThat(fleet.host(id).groups().recorded())
                    .extracting(RecordedReplica::groupId)
                    .doesNotContain(DESTROYED, DESTROYED_WITHOUT_C);
            assertThatThrownBy(() ->
                            fleet.client(id, DESTROYED).propose(1L, TIMEOUT).get())
                    .hasCauseInstanceOf(FlotillaException.GroupDestroyed.class);
        }
    }

    @Test
    void placementConfigurationIsReadAndCanBeUpdated() throws Exception {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        HOSTS.forEach(id -> hosts.put(id, new PlacementConfig.Host(ReleasedFleet.address(id), "zone-" + id, false)));
        PlacementConfig released = PlacementConfig.of(FIRST_PLACED, PLACED_GROUPS, 3, hosts)
                .withVersion(2)
                .withPins(Map.of(FIRST_PLACED, List.of("b", "c", "d")))
                .withBalancing(new PlacementConfig.Balancing(8, 4, 0, Duration.ofHours(1)));

        start();

        HOSTS.forEach(id -> assertThat(fleet.host(id).placement().cached()).isEqualTo(released));
        assertThat(retried(() -> fleet.host("d").placement().read(TIMEOUT))).isEqualTo(released);
        assertThat(fleet.host("c")
                        .placement()
                        .update(released.withPins(Map.of()), TIMEOUT)
                        .get()
                        .version())
                .isEqualTo(3);
    }

    @Test
    void exportedSnapshotCanBeImported() {
        long group = 8;
        start();

        fleet.host("d")
                .groups()
                .importSnapshot(
                        GroupConfig.founding(group, 1, Map.of(1L, "d")),
                        directory.resolve("exported.snapshot"),
                        fleet.factory("d", group));

        assertThat(total("d", group)).isEqualTo(TOTAL);
    }

    private void start() {
        fleet.start();
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        HOSTS.forEach(id -> assertThat(fleet.host(id).health().ready())
                                .as(fleet.host(id).status())
                                .isTrue()));
    }

    /** Results are cached in memory only, so a repeat may learn only that its command was applied. */
    private void assertRepeated(long group, String name, long firstResult) throws Exception {
        try {
            assertThat(submit(group, name)).isEqualTo(firstResult);
        } catch (ExecutionException e) {
            assertThat(e).hasCauseInstanceOf(FlotillaException.ResultUnavailable.class);
        }
    }

    private long submit(long group, String name) throws Exception {
        SessionCommand command = SessionCommand.fromBytes(Files.readAllBytes(directory.resolve(group + "." + name)));
        return fleet.client("d", group).submit(command, TIMEOUT).get().result();
    }

    private long add(String id, long group, long amount) throws Exception {
        Session session = retried(() -> fleet.host(id).openSession(group, TIMEOUT));
        return fleet.client(id, group).propose(session, amount, TIMEOUT).get().result();
    }

    private long total(String id, long group) {
        return retried(() -> fleet.client(id, group).read("total", TIMEOUT));
    }

    private Membership membership(long group) {
        return retried(() -> fleet.host("d").membership(group, TIMEOUT)).membership();
    }

    /** Repeats a call that a change of leader can fail. */
    private static <T> T retried(Callable<CompletableFuture<T>> call) {
        return await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .ignoreExceptionsMatching(e -> e.getCause() instanceof FlotillaException)
                .until(() -> call.call().get(), Objects::nonNull);
    }
}
