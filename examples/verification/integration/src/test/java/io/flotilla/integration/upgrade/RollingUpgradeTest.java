package io.flotilla.integration.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.example.infrastructure.Hosts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three processes get a new command under load. One of them is then rolled back, upgraded again and rebuilt. */
class RollingUpgradeTest {
    private static final List<String> IDS = List.of("h1", "h2", "h3");

    private final SortedSet<Long> placed = new ConcurrentSkipListSet<>();
    private final SortedSet<Long> cancelled = new ConcurrentSkipListSet<>();
    private volatile boolean loading = true;

    @Test
    @Tag("long")
    @Tag("release")
    void upgradeAndRollbackLoseNothing(@TempDir Path directory) throws Exception {
        try (Hosts hosts = new Hosts(OrderServer.class, directory)) {
            for (String id : IDS) {
                Files.writeString(directory.resolve(id + ".build"), "1");
            }
            hosts.start(IDS);
            Hosts.retry(() -> hosts.get("h1").call("create", "h1", "h2", "h3"));
            CompletableFuture<?> load = CompletableFuture.runAsync(() -> load(hosts), task -> new Thread(task).start());
            try {
                upgradeAll(hosts, directory, load);
                rollBackOne(hosts, directory, load);
            } finally {
                loading = false;
            }
            load.join();

            assertThat(cancelled).isNotEmpty();
            for (String id : IDS) {
                assertThat(Hosts.retry(() -> hosts.get(id).call("orders")))
                        .as(id)
                        .isEqualTo(placed + " " + cancelled);
            }
        }
    }

    private void upgradeAll(Hosts hosts, Path directory, CompletableFuture<?> load) throws Exception {
        for (String id : IDS) {
            awaitProgress(placed, load);
            assertThat(cancelled).as("before %s is upgraded", id).isEmpty();
            await().atMost(Hosts.TIMEOUT)
                    .untilAsserted(
                            () -> assertThatThrownBy(() -> hosts.get("h1").call("cancel", -1))
                                    .hasMessageContainingAll("Unsupported", id + " (version 1)"));
            deploy(hosts, directory, id, 2);
            Hosts.retry(() -> hosts.get(id).call("ready"));
        }
        awaitProgress(cancelled, load);
    }

    private void rollBackOne(Hosts hosts, Path directory, CompletableFuture<?> load) throws Exception {
        Hosts.retry(() -> hosts.get("h3").call("snapshot"));
        deploy(hosts, directory, "h3", 1);
        await().atMost(Hosts.TIMEOUT)
                .until(() -> hosts.get("h3").call("status").contains("requires application version 2"));

        // The group now needs the votes and the log of the host that was rolled back.
        hosts.remove("h2").kill();
        awaitProgress(cancelled, load);
        hosts.start(List.of("h2"));

        deploy(hosts, directory, "h3", 2);
        Hosts.retry(() -> hosts.get("h3").call("ready"));
        Hosts.retry(() -> hosts.get("h2").call("rebuild"));
        awaitProgress(cancelled, load);
    }

    private static void deploy(Hosts hosts, Path directory, String id, int build) throws Exception {
        hosts.remove(id).stop();
        Files.writeString(directory.resolve(id + ".build"), Integer.toString(build));
        hosts.start(List.of(id));
    }

    /** Places orders through any host, and cancels each one as soon as the service can. */
    private void load(Hosts hosts) {
        for (long next = 1; loading; next++) {
            long order = next;
            assertThat(Hosts.retry(() -> hosts.any().call("place", order))).isEqualTo("0");
            placed.add(order);
            if (tryCancel(hosts, order)) {
                cancelled.add(order);
            }
        }
    }

    /** Returns false if the group refuses the version. Once it has accepted it, every failure is retried. */
    private boolean tryCancel(Hosts hosts, long order) {
        return Hosts.retry(() -> {
            try {
                assertThat(hosts.any().call("cancel", order)).isEqualTo("0");
                return true;
            } catch (CompletionException e) {
                if (cancelled.isEmpty() && String.valueOf(e.getMessage()).contains("Unsupported")) {
                    return false;
                }
                throw e;
            }
        });
    }

    private static void awaitProgress(SortedSet<Long> orders, CompletableFuture<?> load) {
        int before = orders.size();
        await().atMost(Hosts.TIMEOUT).until(() -> orders.size() >= before + 20 || load.isDone());
        assertThat(load).isNotDone();
    }
}
