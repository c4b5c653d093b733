package io.flotilla.cli;

import static io.flotilla.server.TestCluster.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.StoppedServer;
import io.flotilla.server.TestCluster;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.statemachine.Result;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The commands that look inside keys, against a real server. */
@Tag("long")
class KeyToolTest {
    /** Stores a command, and emits it. */
    private static final class Notes implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView view) {
            Partition partition = Partition.of(view);
            partition.put(new byte[] {1}, command.payload());
            partition.index("notes");
            partition.setTimer("expiry", Duration.ofHours(1));
            partition.emit(command.payload());
            return Result.of(7);
        }

        @Override
        public byte @Nullable [] lookup(byte[] query, ReadView partition) {
            return partition.get(new byte[] {1});
        }
    }

    private final CompletableFuture<Boolean> gate = new CompletableFuture<>();
    private final AtomicInteger applied = new AtomicInteger();
    private Map<String, String> environment = Map.of();

    @Test
    void operatorFindsAndSkipsAStuckEvent(@TempDir Path root) throws IOException {
        try (TestCluster cluster = new TestCluster(root, "notes", "a");
                RocksDbStores stores = new RocksDbStores(root.resolve("state"), 16 << 20)) {
            ShardService service = ShardService.builder(stores, Notes::new)
                    .groups(2)
                    .sink(EventSink.forEach(event -> {
                        if (event.payload()[0] == 'b') {
                            throw new IOException("refused \u001b[2J");
                        }
                    }))
                    .build();
            start(cluster, "notes", service);
            try {
                check(root);
            } finally {
                cluster.stop("a");
            }
        }
    }

    @Test
    void commandThatProposePrintsAfterATimeoutAppliesOnce(@TempDir Path root) throws Exception {
        String text = "it's \"$HOME\" \\ `id`\n\u001b\u00fc";
        withGate(root, () -> {
            String output = run(Flotilla.UNFINISHED, "propose", "--timeout=3s", "--", "-k", text);
            gate.complete(true);
            String command = output.lines()
                    .filter(line -> line.startsWith("  flotilla "))
                    .findFirst()
                    .orElseThrow();
            Process shell =
                    new ProcessBuilder("bash", "-c", "flotilla() { printf '%s\\0' \"$@\"; };" + command).start();
            String[] arguments = new String(shell.getInputStream().readAllBytes(), UTF_8).split("\0", 0);

            assertThat(arguments).endsWith("-k", text);
            assertThat(run(0, arguments)).contains("with the value 1.");
            assertThat(run(0, "propose", "k", "next", "--json")).contains("\"value\": 2", "\"requestId\"");
            assertThat(run(Flotilla.PROBLEM, "read", "k", "any")).contains("no queries");
            assertThat(run(Flotilla.USAGE, "propose", "k", "x".repeat(2 << 20))).contains("bytes");
            assertThat(run(Flotilla.USAGE, "propose", "m\ufffd\ufffdller", "x")).contains("LC_ALL");
        });
    }

    /** Counts all commands, each of which waits for the gate. */
    private final class Gated implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView view) {
            gate.join();
            return Result.of(applied.incrementAndGet());
        }

        @Override
        public byte[] lookup(byte[] query, ReadView partition) {
            throw new IllegalStateException("it has no queries");
        }
    }

    private void withGate(Path root, Executable test) throws Exception {
        try (TestCluster cluster = new TestCluster(root, "gated", "a");
                RocksDbStores stores = new RocksDbStores(root.resolve("state"), 16 << 20)) {
            start(cluster, "gated", ShardService.builder(stores, Gated::new).build());
            try {
                Assertions.assertAll(test);
            } finally {
                gate.complete(true);
                cluster.stop("a");
            }
        }
    }

    private void start(TestCluster cluster, String deployment, ShardService service) {
        cluster.replicas = 1;
        cluster.adjust = builder -> builder.groups(0).extension(new ShardServer(service, (request, key) -> {}));
        StoppedServer.bootstrap(cluster.settings("a").build());
        cluster.start(cluster.settings("a").build());
        cluster.server("a").ready(TIMEOUT).join();
        environment = Map.of("FLOTILLA_DEPLOYMENT", deployment, "FLOTILLA_SEEDS", cluster.address("a"));
        run(0, "status", "--wait", "--timeout=1m");
    }

    private void check(Path root) throws IOException {
        assertThat(run(0, "events")).contains("Nothing waits.");
        Path file = Files.write(root.resolve("payload"), "bad\u001b".getBytes(UTF_8));
        assertThat(run(0, "propose", "k\\x00", "--file=" + file, "--request-id=r1"))
                .contains("value 7");
        assertThat(run(2, "propose", "k\\x00", "other", "--request-id=r1")).contains("another command");
        assertThat(run(0, "read", "k\\x00", "")).isEqualToIgnoringNewLines("bad\\x1b");
        for (int i = 0; i < 4; i++) {
            run(0, "propose", "j" + i, "bad");
        }

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(run(0, "events"))
                        .containsPattern("k.x00.*refused .x1b")
                        .doesNotContain("\u001b"));
        assertThat(run(0, "key", "k\\x00")).contains("a (leader)", "expiry", "notes", "r1", "bad\\x1b");
        assertThat(allPages("kind", "key", "k\\x00")).containsExactly("timer", "request-id", "event", "term", "row");
        assertThat(allPages("key", "events")).containsExactlyInAnyOrder("k\\x00", "j0", "j1", "j2", "j3");

        String id = allPages("name", "key", "k\\x00").get(2);
        assertThat(run(Flotilla.RISK, "events", "--skip", id)).contains("would be deleted");
        assertThat(run(0, "events", "--skip", id, "--force")).contains("Skipped event", "bad\\x1b");
        assertThat(run(Flotilla.RISK, "events", "--skip", "order/Expire")).contains("0 failed timers");
        assertThat(run(0, "events", "--skip", "order/Expire", "--force"))
                .contains("Skipped 0 failed timers", "warning: no failed timer has the type order/Expire");
        assertThat(allPages("key", "events")).hasSize(4);
        for (List<String> bad : List.of(
                List.of("events", "--skip", id, "--force"),
                List.of("events", "--skip", "order/", "--force"),
                List.of("events", "--from=x"),
                List.of("events", "--limit=0"),
                List.of("key", "k", "--from=x"),
                List.of("key", "a\\b"),
                List.of("key", ""),
                List.of("read", "k"),
                List.of("propose", "k", "--file=" + root.resolve("none")))) {
            run(2, bad.toArray(String[]::new));
        }
    }

    private List<String> allPages(String field, String... command) {
        List<String> values = new ArrayList<>();
        for (List<String> from = List.of(); ; ) {
            JsonObject page = JsonParser.parseString(run(
                            0,
                            Stream.of(List.of(command), List.of("--json", "--limit=2"), from)
                                    .flatMap(List::stream)
                                    .toArray(String[]::new)))
                    .getAsJsonObject();
            page.getAsJsonArray("items")
                    .forEach(
                            item -> values.add(item.getAsJsonObject().get(field).getAsString()));
            if (!page.has("next")) {
                return values;
            }
            from = List.of("--from=" + page.get("next").getAsString());
        }
    }

    private String run(int exitCode, String... arguments) {
        StringWriter out = new StringWriter();
        int found = Flotilla.run(arguments, environment, new PrintWriter(out), new PrintWriter(out));
        assertThat(found).as("%s:%n%s", List.of(arguments), out).isEqualTo(exitCode);
        return out.toString();
    }
}
