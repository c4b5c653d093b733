package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.cli.Cli;
import io.flotilla.example.kv.config.KvConfigReader;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the repair procedure when one of three nodes is left, with in-process nodes and real stores. */
@Tag("slow")
class RepairCommandTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    private final HttpClient http = HttpClient.newHttpClient();

    @Test
    void theLastNodeIsRepairedAndAnotherComesBack() throws Exception {
        List<Integer> ports = Ports.nonEphemeral(3);
        String members = "--members=n1=127.0.0.1:" + ports.get(0) + ",n2=127.0.0.1:" + ports.get(1) + ",n3=127.0.0.1:"
                + ports.get(2);
        String cursor;
        try (KvNode first = start("n1", members);
                KvNode second = start("n2", members);
                KvNode third = start("n3", members)) {
            for (KvNode node : List.of(first, second, third)) {
                awaitReady(node);
            }
            assertThat(send(first, "POST", "/raft/key?key=a&val=1")).contains("OK");
            assertThat(send(first, "GET", "/raft/key?key=a&sync=true&raw=true")).isEqualTo("1");
            cursor = scanCursor(first);
            assertThat(repair(1, "--data.dir=" + directory.resolve("n1"))).contains("in use");
        }
        assertThat(repair(0, "--data.dir=" + directory.resolve("n1")))
                .contains("group 2: last entry has term")
                .contains("current members [n1, n2, n3], after repair [n1]; the repair loses")
                .contains("Nothing was changed");
        assertThat(repair(0, "--data.dir='" + directory.resolve("n1") + "'", "--groups=1\r", "--discard=\"true\""))
                .contains("group 1: delete")
                .doesNotContain("group 0");
        assertThat(repair(0, "--groups=", "--apply=", "--data.dir=" + directory.resolve("n1")))
                .contains("Nothing was changed");
        Path file = Files.writeString(
                directory.resolve("repair.properties"), "apply=true\ndata.dir=" + directory.resolve("n1"));
        assertThat(repair(0, file.toString(), "--apply=false", "--groups=")).contains("Nothing was changed");
        assertThat(repair(0, "--data.dir=" + directory.resolve("n1"), "--apply"))
                .contains("3 groups repaired");
        assertThat(repair(0, "--data.dir=" + directory.resolve("n2"), "--discard", "--apply"))
                .contains("3 groups discarded");
        try (KvNode first = start("n1")) {
            awaitReady(first);
            assertThat(send(first, "GET", "/raft/key?key=a&sync=true&raw=true")).isEqualTo("1");
            assertThat(watchStatus(first, cursor)).isEqualTo(410);
            try (KvNode second = start("n2")) {
                send(first, "POST", "/raft/join?host=n2&addr=127.0.0.1:" + ports.get(1));
                awaitReady(second);
                String fresh = scanCursor(second);
                send(first, "POST", "/raft/key?key=b&val=2");
                assertThat(watchStatus(second, cursor)).isEqualTo(410);
                assertThat(watchStatus(first, fresh)).isEqualTo(200);
                assertThat(send(second, "GET", "/raft/key?key=a&sync=true&raw=true"))
                        .isEqualTo("1");
            }
        }
    }

    @Test
    void invalidArgumentsAreExplained() {
        assertThat(repair(0, "--help")).contains("usage:").contains("--discard");
        assertThat(repair(2)).contains("data.dir is missing");
        assertThat(repair(2, "--data.dir=" + directory)).contains("is not a node's data directory");
        assertThat(repair(2, "--data.dir=" + directory, "--groups=1,x")).contains("groups must be numbers");
        assertThat(repair(2, "--data.dir=" + directory, "--keep=n1")).contains("--keep");
    }

    /** Returns the command's output on both streams. */
    private static String repair(int exitCode, String... arguments) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, UTF_8);
        assertThat(Cli.run(
                        Stream.concat(Stream.of("repair"), Stream.of(arguments)).toList(),
                        Map.of("FLOTILLA_DATA_DIR", "ignored"),
                        out,
                        out))
                .as(() -> bytes.toString(UTF_8))
                .isEqualTo(exitCode);
        return bytes.toString(UTF_8);
    }

    private KvNode start(String id, String... settings) throws Exception {
        List<String> arguments = new ArrayList<>(List.of("--data.dir=" + directory.resolve(id)));
        if (settings.length > 0) {
            arguments.addAll(List.of("--host.id=" + id, "--http.port=0"));
            arguments.addAll(List.of(settings));
        }
        return KvNode.start(KvConfigReader.read(arguments));
    }

    private String scanCursor(KvNode node) throws Exception {
        return send(node, "GET", "/raft/keys?sync=true").replaceAll("(?s).*\"cursor\":\"([^\"]+)\".*", "$1");
    }

    private int watchStatus(KvNode node, String cursor) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + node.httpPort() + "/raft/watch?cursor=" + cursor);
        var response = http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofInputStream());
        response.body().close();
        return response.statusCode();
    }

    private void awaitReady(KvNode node) {
        Awaitility.await()
                .atMost(PATIENCE)
                .until(() -> send(node, "GET", "/readyz").contains("\"code\":0"));
    }

    private String send(KvNode node, String method, String target) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.httpPort() + target))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString(UTF_8)).body();
    }
}
