package io.flotilla.server;

import static io.flotilla.Blocking.await;
import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ClusterClient;
import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.NodeHost;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Named groups on real servers. Each group counts its commands. */
class NamedGroupsTest {
    private final byte[] command = new byte[1];
    private final byte[] query = new byte[0];
    private final Duration timeout = TIMEOUT;
    private final Path root;
    private final Path file;

    NamedGroupsTest(@TempDir Path root) {
        this.root = root;
        this.file = root.resolve("acme.snapshot");
    }

    @Test
    @Tag("slow")
    void callsOfTheManual() throws InterruptedException {
        try (TestCluster cluster = new TestCluster(root, "tenants").startReady("a")) {
            ClusterClient client = cluster.client();
            NamedGroups tenants = NamedGroups.of(client);
            long id = await(tenants.create("acme", timeout));
            await(tenants.propose("acme", command, timeout)); // at most once
            byte[] rows = await(tenants.query("acme", query, timeout));
            await(tenants.export("acme", file, timeout));
            await(tenants.restore("copy", file, timeout)); // the name must be free
            await(tenants.replace("acme", id, file, timeout)); // the id is from create, list or idOf
            await(tenants.destroy("acme", timeout));

            assertThat(rows).endsWith((byte) 1);
            assertThat(count(tenants, "copy")).isEqualTo(1);
            assertThatThrownBy(() -> count(tenants, "acme")).hasCauseInstanceOf(FlotillaException.UnknownGroup.class);
        }
    }

    @Test
    @Tag("slow")
    void newGroupsStartAtTheVersionThatWasJustRequired() {
        try (TestCluster cluster = new TestCluster(root, "tenants")) {
            cluster.adjust = builder -> builder.host(host -> host.applicationVersion(9));
            NodeHost host = cluster.startReady("a").server("a").host();
            NamedGroups tenants = NamedGroups.of(host);
            tenants.create("old", timeout).join();
            tenants.export("old", file, timeout).join();
            List<Supplier<Long>> ways = List.of(
                    () -> tenants.create("new", timeout).join(),
                    () -> tenants.restore("copy", file, timeout).join(),
                    () -> host.groups()
                            .create(77, timeout)
                            .thenApply(done -> 77L)
                            .join());
            int version = 0;
            for (Supplier<Long> way : ways) {
                ServiceState.requiring(++version).store(host, timeout).join();

                assertThat(host.membership(way.get(), timeout)
                                .join()
                                .membership()
                                .features()
                                .applicationVersion())
                        .isEqualTo(version);
            }
        }
    }

    @Test
    @Tag("long")
    void statusStaysHealthyWhileNamesComeAndGo() {
        try (TestCluster cluster = new TestCluster(root, "jobs", "a", "b", "c")) {
            NamedGroups jobs = NamedGroups.of(cluster.startReady("a", "b", "c").client());
            jobs.create("first", timeout).join();
            cluster.awaitSettled();
            CompletableFuture<?> work =
                    CompletableFuture.runAsync(() -> IntStream.range(0, 150).forEach(job -> {
                        jobs.create("job", timeout).join();
                        jobs.destroy("job", timeout).join();
                    }));

            while (!work.isDone()) {
                assertThat(cluster.admin().status(timeout)).matches(ClusterStatus::isHealthy);
            }
            work.join();
        }
    }

    @Test
    @Tag("long")
    void backupDuringASwitchHasTheSuccessorAndItsRestoreKeepsTheNames() {
        Path backup = root.resolve("backup");
        Backup taken;
        try (TestCluster old = new TestCluster(root, "old", "a", "b", "c")) {
            NamedGroups tenants = NamedGroups.of(old.startReady("a", "b", "c").client());
            List<String> names =
                    IntStream.range(0, 3).mapToObj(number -> "t" + number).toList();
            names.stream().map(name -> tenants.create(name, timeout)).toList().forEach(CompletableFuture::join);
            NamedGroups.Entry last = tenants.list("", "", 100, timeout).join().stream()
                    .max(Comparator.comparingLong(NamedGroups.Entry::groupId))
                    .orElseThrow();
            tenants.propose(last.name(), command, timeout).join();
            tenants.export(last.name(), file, timeout).join();
            tenants.propose(last.name(), command, timeout).join();

            NamedGroups switching = afterListing(
                    tenants,
                    () -> tenants.replace(last.name(), last.groupId(), file, timeout)
                            .join());
            taken = new BackupWriter(
                            new AdminCaller(old.client()),
                            switching,
                            backup,
                            AdminCaller.Deadline.after(timeout),
                            line -> {},
                            () -> old.admin().groups(timeout))
                    .run(false);
            long successor = tenants.idOf(last.name(), timeout).join();
            assertThat(successor).isNotEqualTo(last.groupId());
            assertThat(taken.groups()).filteredOn(group -> group.name() != null).hasSize(names.size());
            assertThat(taken.groups())
                    .filteredOn(group -> last.name().equals(group.name()))
                    .extracting(Backup.Group::id)
                    .containsExactly(successor);
            tenants.restore("one", backup.resolve(Backup.fileOf(successor)), timeout)
                    .join();
            assertThat(count(tenants, "one")).isEqualTo(1);
        }
        try (TestCluster restored = new TestCluster(root, "new", "p", "q", "r")) {
            List.of("p", "q", "r")
                    .forEach(id -> StoppedServer.restore(restored.settings(id).build(), backup, line -> {}));
            NamedGroups tenants =
                    NamedGroups.of(restored.startReady("p", "q", "r").client());
            List<NamedGroups.Entry> listed = tenants.list("", "", 100, timeout).join();
            assertThat(listed)
                    .containsExactlyInAnyOrderElementsOf(taken.groups().stream()
                            .filter(group -> group.name() != null)
                            .map(group -> new NamedGroups.Entry(Objects.requireNonNull(group.name()), group.id()))
                            .toList());
            assertThat(listed.stream()
                            .mapToLong(entry -> count(tenants, entry.name()))
                            .sum())
                    .isEqualTo(1);
        }
    }

    @Test
    @Tag("long")
    void recoveryKeepsTheNames() {
        try (TestCluster cluster = new TestCluster(root, "tenants", "a", "b", "c").startReady("a", "b", "c")) {
            NamedGroups tenants = NamedGroups.of(cluster.client());
            long id = tenants.create("acme", timeout).join();
            tenants.propose("acme", command, timeout).join();
            cluster.awaitReplicated();
            cluster.stopAtOnce(List.of("a", "b", "c"));

            cluster.recover(List.of("c"));
            cluster.startReady("c");
            assertThatThrownBy(
                            () -> tenants.create("next", Duration.ofSeconds(3)).join())
                    .hasMessageContaining("not every host has reported");
            for (String lost : List.of("a", "b")) {
                cluster.wipe(lost);
                cluster.start(lost);
            }
            assertThat(tenants.create("acme", timeout).join()).isEqualTo(id);
            assertThat(count(tenants, "acme")).isEqualTo(1);
            tenants.create("next", timeout).join();
            assertThat(count(tenants, "next")).isZero();
        }
    }

    @Test
    @Tag("long")
    void backupWithoutNamesNeedsNoLostServerAfterARecovery() {
        long groupId = 1L << 52;
        try (TestCluster cluster = new TestCluster(root, "plain", "a", "b", "c").startReady("a", "b", "c")) {
            cluster.server("a").host().groups().create(groupId, timeout).join();
            cluster.awaitReplicated();
            cluster.stopAtOnce(List.of("a", "b", "c"));
            cluster.recover(List.of("c"));
            cluster.startReady("c");

            Backup taken = cluster.admin().backup(root.resolve("backup"), timeout, line -> {});

            assertThat(taken.groups()).extracting(Backup.Group::id).contains(groupId);
        }
    }

    /** Runs the action once a list has been read, and before its caller sees it. */
    private static NamedGroups afterListing(NamedGroups real, Runnable action) {
        return (NamedGroups) Proxy.newProxyInstance(
                NamedGroups.class.getClassLoader(), new Class<?>[] {NamedGroups.class}, (proxy, method, arguments) -> {
                    CompletableFuture<?> result = (CompletableFuture<?>) method.invoke(real, arguments);
                    if (method.getName().equals("list")) {
                        result.join();
                        action.run();
                    }
                    return result;
                });
    }

    private long count(NamedGroups tenants, String name) {
        return ByteBuffer.wrap(Objects.requireNonNull(
                        tenants.query(name, query, timeout).join()))
                .getLong();
    }
}
