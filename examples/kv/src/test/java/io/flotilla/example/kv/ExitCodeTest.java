package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.flotilla.example.kv.cli.Cli;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.store.Sha256;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A command exits with 0 only if it has done exactly what was typed. */
@Tag("long")
class ExitCodeTest extends NodesTestBase {
    private final List<HttpServer> stubs = new ArrayList<>();

    @AfterEach
    void stopStubs() {
        stubs.forEach(stub -> stub.stop(0));
    }

    @Test
    void textArrivesAsTypedOrIsRefused() throws IOException {
        String token = "a$$b${sys:user.name}%n\\'0123";
        String hash = HexFormat.of().formatHex(Sha256.create().digest(token.getBytes(UTF_8)));
        Path rules = Files.writeString(directory.resolve("auth"), "admin token a sha256:" + hash);
        nodes.start(nodes.members(1) + " --groups=1 --auth.file=" + rules, 1);
        Map<String, String> variables = Map.of("FLOTILLA_ENDPOINTS", nodes.http(1), "FLOTILLA_TOKEN", token);
        for (String text : List.of("-h db.example", "-hX3kq9", "-h", "--help", "-h=true")) {
            assertThat(List.of(
                            nodes.fails(2, 1, "put", "k", text),
                            nodes.fails(2, 1, "put", text, "v"),
                            nodes.fails(2, 1, "lock", text, "true")))
                    .allSatisfy(
                            error -> assertThat(error).contains("put -- before").doesNotContain("X3kq9"));
        }
        for (String text : List.of("-h", "--", "--ttl=1s", "@" + rules, "\"q\"", " a+b,%20\n", "help", token)) {
            assertThat(nodes.cli(variables, "put", "--", text, text).exitCode())
                    .as(text)
                    .isZero();
            assertThat(nodes.cli(variables, "get", "--raw", "--", text).out()).isEqualTo(text);
            assertThat(nodes.cli(variables, "scan", "--output=json", "--prefix=" + text)
                            .out())
                    .as(text)
                    .contains("\"key\"");
        }
        assertThat(nodes.cli(variables, "txn", "{\"then\":[{\"put\":\"a\",\"val\":\"\\ud800\"}]}")
                        .exitCode())
                .isEqualTo(2);
        assertThat(nodes.fails(2, 1, "put", "k", "caf\ufffd")).contains("argument 3", "standard input");
        assertThat(nodes.cli(variables, "scan", "--prefix=-h").out()).hasLineCount(2);
        assertThat(nodes.succeeds(1, "put", "-h")).contains("Usage");
    }

    @Test
    void propertiesFileDropsNoBackslashOfAToken() throws Exception {
        Path file = Files.writeString(directory.resolve("node.properties"), "auth.token=a\\\\b\\=");
        List<String> arguments =
                List.of(file.toString(), "--host.id=n1", nodes.members(1), "--data.dir=" + nodes.dataDir(1));
        assertThat(KvConfigReader.read(arguments).clients().token()).isEqualTo("a\\b=");
        Files.writeString(file, "auth.token=a\\b");
        assertThatThrownBy(() -> KvConfigReader.read(arguments)).hasMessageContaining("each backslash twice");
    }

    @Test
    void tokenLosesOnePairOfQuotesAndIsRefusedWithAnother() throws IOException {
        String token = "0123456789abcdef";
        Path rules = Files.writeString(directory.resolve("auth"), "admin token a " + token);
        nodes.start(nodes.members(1) + " --groups=1 --auth.file=" + rules, 1);
        String join = "--join=" + nodes.http(1) + " --auth.token=";
        assertThatThrownBy(() -> nodes.launch(join + "\"'" + token + "'\"", 2))
                .hasStackTraceContaining("auth.token: it is in quotes");
        nodes.start(join + '"' + token + '"', 2);
    }

    @Test
    void outputThatCannotBeWrittenFailsEveryCommand() {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        String cursor = nodes.result(1, "/raft/keys?sync=true")
                .getAsJsonObject()
                .get("cursor")
                .getAsString();
        for (String line : List.of(
                "put k v", "get k --raw", "scan --all", "watch --cursor=" + cursor, "members", "completion", "help")) {
            PrintStream broken = new PrintStream(OutputStream.nullOutputStream(), true, UTF_8);
            broken.close();
            ByteArrayOutputStream err = new ByteArrayOutputStream();
            assertThat(Cli.run(
                            List.of(line.split(" ", -1)),
                            Map.of("FLOTILLA_ENDPOINTS", nodes.http(1)),
                            broken,
                            new PrintStream(err, true, UTF_8)))
                    .as(line)
                    .isOne();
            assertThat(err.toString(UTF_8)).contains("output is incomplete");
        }
    }

    @Test
    void pageOfAProxyIsNoAnswerOfANode() throws IOException {
        for (int status : new int[] {200, 502, 503, 504}) {
            String endpoint = stub(status, true);
            for (String read : List.of("get k", "scan", "watch", "status", "lock l true")) {
                nodes.fails(status == 200 ? 1 : 4, 1, (endpoint + " " + read).split(" ", -1));
            }
            for (String write : List.of("put k v", "del k", "txn {}", "transfer 0 n1")) {
                nodes.fails(status == 200 ? 1 : 6, 1, (endpoint + " " + write).split(" ", -1));
            }
        }
    }

    @Test
    void deadlineCoversABodyThatNeverEnds() throws IOException {
        String endpoint = stub(200, false);
        assertThat(Stream.of("lock --wait=1s l true", "remove --wait=1s n1")
                        .map(line -> CompletableFuture.supplyAsync(
                                () -> nodes.fails(4, 1, (endpoint + " " + line).split(" ", -1)),
                                task -> new Thread(task).start()))
                        .toList())
                .allSatisfy(error -> assertThat(error)
                        .succeedsWithin(TestNodes.TIMEOUT)
                        .asString()
                        .containsPattern("after \\d{1,4} ms|timed out"));
    }

    /** Starts a server that answers everything with HTML, and returns the option that selects it. */
    private String stub(int status, boolean endsBody) throws IOException {
        HttpServer stub = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        stubs.add(stub);
        stub.createContext("/", exchange -> {
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write("<html>".getBytes(UTF_8));
            exchange.getResponseBody().flush();
            if (endsBody) {
                exchange.close();
            }
        });
        stub.start();
        return "--endpoints=127.0.0.1:" + stub.getAddress().getPort();
    }
}
