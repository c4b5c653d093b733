package io.flotilla.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.flotilla.cli.Flotilla;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.RocksDbStores;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.server.ClusterServer;
import io.flotilla.server.ServerSettings;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.Partition;
import io.flotilla.shards.PartitionCommand;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardServer;
import io.flotilla.shards.ShardService;
import io.flotilla.statemachine.Result;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Scripts and dashboards keep working: the tool has its exit codes, and {@code signatures/tool.txt} lists the JSON
 * fields and the meters of the last release. {@code -Dtool.record=FILE} writes those of this build.
 */
@Tag("long")
class ToolAnswersTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<String> SERVERS = List.of("a", "b", "c");

    private final Path directory;
    /** One for each server, and then the monitoring port of the first. */
    private final List<Integer> ports = Ports.nonEphemeral(SERVERS.size() + 1);

    private final List<ClusterServer> servers = new ArrayList<>();
    private final List<RocksDbStores> stores = new ArrayList<>();
    private final SortedSet<String> found = new TreeSet<>();

    /** Commands wait for it. */
    private volatile CountDownLatch gate = new CountDownLatch(0);

    /** Leaves an event and a timer behind each command. */
    private final class Notes implements PartitionMachine {
        @Override
        public Result update(PartitionCommand command, WriteView rows) throws InterruptedException {
            gate.await();
            rows.put(new byte[1], command.payload());
            ((Partition) rows).emit(command.payload());
            ((Partition) rows).setTimer("later", Duration.ofDays(1));
            return Result.of(command.payload());
        }

        @Override
        public byte[] lookup(byte[] query, ReadView rows) {
            return query;
        }
    }

    ToolAnswersTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
    }

    @AfterEach
    void stop() {
        servers.parallelStream().forEach(ClusterServer::close);
        stores.forEach(RocksDbStores::close);
        servers.clear();
        stores.clear();
    }

    @Test
    void toolAndMetersAnswerAsInTheLastRelease() throws IOException {
        run(0, "certs @pki --deployment=live --servers=a=127.0.0.1 --clients=ops");
        for (String id : SERVERS) {
            start(id);
        }
        useTheService();
        operate();
        readMeters();
        stop();
        repairAndRestore();

        String record = System.getProperty("tool.record");
        if (record != null) {
            Files.write(Path.of(record), found);
        }
        assertThat(Files.readAllLines(SignaturesTest.listOf("tool")))
                .isNotEmpty()
                .filteredOn(line -> !found.contains(line))
                .as("fields and meters that have gone; a break needs an upgrade step in releases.md")
                .isEmpty();
    }

    private void useTheService() {
        until(0, "init");
        until(0, "status --wait");
        until(0, "resize 2");
        until(0, "propose k x --request-id=1");
        until(0, "read k x");
        until(0, "key k");
        until(0, "events");
        until(0, "shards");
    }

    private void operate() {
        until(0, "require-version 1");
        until(0, "groups");
        until(0, "group shard-map");
        until(0, "check");
        until(1, "group 99");
        run(2, "status --colour");
        until(3, "remove c");
        await().atMost(TIMEOUT).untilAsserted(() -> run(5, "drain a --name=reports"));
        until(0, "drain a");
        until(0, "check-stop a");
        until(3, "check-stop b");
        until(0, "undrain a");
        until(0, "resume c");
        until(0, "readmit d");
        until(0, "open-reserve");
        until(0, "backup @backup");
        gate = new CountDownLatch(1);
        try {
            until(6, "propose k x --timeout=3s");
        } finally {
            gate.countDown();
        }
    }

    private void repairAndRestore() throws IOException {
        run(4, "status --timeout=1s");
        Files.writeString(directory.resolve("a.json"), run(0, "inspect --settings=@a.conf"));
        run(3, "recover @a.json --settings=@a.conf");
        run(0, "recover @a.json --force --settings=@a.conf");
        run(3, "discard shard-map --settings=@b.conf");
        run(0, "discard shard-map --force --settings=@b.conf");
        run(3, "repair --all --settings=@c.conf");
        run(0, "repair --all --force --settings=@c.conf");
        run(0, "verify @backup");
        for (String name : List.of("copy", "sole")) {
            Files.write(
                    directory.resolve(name + ".conf"),
                    List.of(
                            "deployment = " + name,
                            "id = a",
                            "directory = " + name,
                            "initial.members = " + member("a")));
        }
        run(0, "restore @backup --settings=@copy.conf");
        run(0, "bootstrap --settings=@sole.conf");
    }

    private void readMeters() throws IOException {
        URI metrics = URI.create("http://127.0.0.1:" + ports.get(SERVERS.size()) + "/metrics");
        try (InputStream in = metrics.toURL().openStream()) {
            new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> line.startsWith("# TYPE flotilla_"))
                    .forEach(line -> found.add("meter: " + line.substring("# TYPE ".length())));
        }
    }

    private void start(String id) throws IOException {
        Path file = Files.write(
                directory.resolve(id + ".conf"),
                List.of(
                        "deployment = live",
                        "id = " + id,
                        "directory = " + id,
                        "initial.members = "
                                + String.join(
                                        ",", SERVERS.stream().map(this::member).toList()),
                        "bootstrap = manual",
                        "clients.admins = ops",
                        "clients.readers = reports",
                        id.equals("a") ? "monitor.listen = 127.0.0.1:" + ports.get(SERVERS.size()) : ""));
        ServerSettings settings = ServerSettings.load(file, "");
        RocksDbStores own = new RocksDbStores(settings.stateDirectory(), 16 << 20);
        stores.add(own);
        ShardService service = ShardService.builder(own, Notes::new)
                .applicationVersion(1)
                .sink(EventSink.forEach(event -> {
                    throw new IllegalStateException("the event must stay");
                }))
                .build();
        servers.add(ShardServer.builder(settings, service).start());
    }

    private String member(String id) {
        return id + "=127.0.0.1:" + ports.get(SERVERS.indexOf(id));
    }

    /** For a command whose answer an election can change. */
    private void until(int exitCode, String command) {
        await().atMost(TIMEOUT).untilAsserted(() -> run(exitCode, command + " --name=ops"));
    }

    /** Runs a command, in which {@code @} stands for the test's directory, and notes the fields of its output. */
    private String run(int exitCode, String command) {
        StringWriter out = new StringWriter();
        StringWriter errors = new StringWriter();
        int actual = Flotilla.run(
                Stream.of((command + " --json").split(" ", -1))
                        .map(word -> word.replace("@", directory + "/"))
                        .toArray(String[]::new),
                Map.of("FLOTILLA_DEPLOYMENT", "live", "FLOTILLA_SEEDS", "127.0.0.1:" + ports.get(0)),
                new PrintWriter(out),
                new PrintWriter(errors));
        assertThat(actual).as("the exit code of %s: %s%s", command, errors, out).isEqualTo(exitCode);
        noteFields(
                command.split(" ", -1)[0] + " with exit code " + exitCode + ": ",
                JsonParser.parseString(out.toString()));
        return out.toString();
    }

    private void noteFields(String path, JsonElement value) {
        if (value.isJsonArray()) {
            value.getAsJsonArray().forEach(element -> noteFields(path + "[]", element));
        } else if (value.isJsonObject()) {
            value.getAsJsonObject().asMap().forEach((name, field) -> {
                if (!name.matches("[0-9]+")) { // a group id
                    found.add(path + "." + name);
                    noteFields(path + "." + name, field);
                }
            });
        }
    }
}
