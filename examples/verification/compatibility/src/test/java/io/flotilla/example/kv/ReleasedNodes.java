package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.flotilla.compatibility.ReleasedArchive;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.cli.Cli;
import io.flotilla.example.kv.config.KvConfigReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * Nodes of the current code on the data of a release. The constants describe the data of 6ee8358 and a3cde04: 300 keys,
 * each written twice, every seventh deleted; nodes 1 and 2 were stopped, and node 3 was killed.
 */
final class ReleasedNodes implements AutoCloseable {
    static final int KEYS = 300;
    static final int NODES = 3;

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<KvNode> nodes = new ArrayList<>();

    /**
     * Starts the nodes on the data from {@link #unpack}, and waits until all can serve. They get new addresses each
     * time.
     */
    ReleasedNodes(Path directory) throws Exception {
        this(onFreePorts(directory));
    }

    /** Starts one node for each list of flags, and waits until all can serve. */
    ReleasedNodes(List<List<String>> flags) throws Exception {
        try {
            for (List<String> ofNode : flags) {
                nodes.add(KvNode.start(KvConfigReader.read(ofNode)));
            }
            for (int i = 0; i < nodes.size(); i++) {
                int node = i;
                Awaitility.await()
                        .atMost(Duration.ofSeconds(60))
                        .until(() -> send(node, "GET", "/readyz").statusCode() == 200);
            }
        } catch (Exception e) {
            close();
            throw e;
        }
    }

    /** Starts nodes from their recorded settings alone, on the loopback ports that the release used. */
    static ReleasedNodes asRecorded(Path directory, int count) throws Exception {
        return new ReleasedNodes(IntStream.rangeClosed(1, count)
                .mapToObj(node -> List.of("--data.dir=" + directory.resolve("n" + node)))
                .toList());
    }

    /** Restores {@code backup.fkvb} to a new cluster of one node, with further flags for the restore, and starts it. */
    static ReleasedNodes fromBackup(Path directory, String... flags) throws Exception {
        String dataDir =
                "--data.dir=" + Files.createTempDirectory(directory, "restored").resolve("n5");
        List<String> restore = new ArrayList<>(List.of(
                "restore",
                directory.resolve("backup.fkvb").toString(),
                "--deployment=copy",
                "--host.id=n5",
                "--members=n5=127.0.0.1:" + Ports.nonEphemeral(1).get(0),
                dataDir));
        restore.addAll(List.of(flags));
        assertCommandSucceeds(restore);
        return new ReleasedNodes(List.of(List.of(dataDir, "--http.port=0")));
    }

    /** Runs a command of the command line, which must exit with 0. */
    static void assertCommandSucceeds(List<String> arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);

        int exitCode = Cli.run(arguments, Map.of(), out, out);

        assertThat(exitCode).as(output.toString(UTF_8)).isZero();
    }

    private static List<List<String>> onFreePorts(Path directory) throws IOException {
        List<String> members = new ArrayList<>();
        for (int port : Ports.nonEphemeral(NODES)) {
            members.add("n" + (members.size() + 1) + "=127.0.0.1:" + port);
        }
        List<List<String>> flags = new ArrayList<>();
        for (int i = 1; i <= NODES; i++) {
            flags.add(List.of(
                    "--host.id=n" + i,
                    "--members=" + String.join(",", members),
                    "--data.dir=" + directory.resolve("n" + i),
                    "--http.port=0",
                    "--groups=4",
                    "--deployment=golden"));
        }
        return flags;
    }

    /** Copies the released data: a directory {@code n1}, {@code n2}, {@code n3} for each node. */
    static void unpack(String release, Path directory) throws IOException {
        ReleasedArchive.unpack("kv-nodes-" + release, directory);
    }

    /** The key of a number, ready for a URL. */
    static String key(int number) {
        return URLEncoder.encode("schlüssel-" + number, UTF_8);
    }

    /** The value that the release stored under a key; null if it deleted the key. */
    static @Nullable String value(int number) {
        return number % 7 == 0
                ? null
                : "wert " + number + " äöü 世界 " + sha256(number).repeat(number % 9);
    }

    KvNode node(int node) {
        return nodes.get(node);
    }

    /** Asks node {@code node}, from 0. */
    HttpResponse<String> send(int node, String method, String target) throws IOException, InterruptedException {
        return send(node, method, target, "");
    }

    HttpResponse<String> send(int node, String method, String target, String body)
            throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + nodes.get(node).httpPort() + target);
        HttpRequest request = HttpRequest.newBuilder(uri)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .timeout(Duration.ofSeconds(20))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString(UTF_8));
    }

    /** The result in the answer to a request that must succeed. */
    JsonElement result(int node, String method, String target) throws IOException, InterruptedException {
        HttpResponse<String> answer = send(node, method, target);
        if (answer.statusCode() != 200) {
            throw new AssertionError(method + " " + target + " on node " + (node + 1) + ": " + answer.body());
        }
        return JsonParser.parseString(answer.body()).getAsJsonObject().get("result");
    }

    /** Reads the keys with a prefix linearizably. Each key maps to its value, revision and TTL. */
    Map<String, JsonObject> scan(int node, String prefix) throws IOException, InterruptedException {
        Map<String, JsonObject> found = new TreeMap<>();
        JsonObject page = result(
                        node, "GET", "/raft/keys?sync=true&limit=1000&prefix=" + URLEncoder.encode(prefix, UTF_8))
                .getAsJsonObject();
        assertThat(page.get("next").isJsonNull()).as("all keys fit in one page").isTrue();
        for (JsonElement element : page.getAsJsonArray("items")) {
            JsonObject item = element.getAsJsonObject();
            found.put(item.remove("key").getAsString(), item);
        }
        return found;
    }

    @Override
    public void close() {
        nodes.parallelStream().forEach(KvNode::close);
    }

    private static String sha256(int number) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256")
                    .digest(Integer.toString(number).getBytes(UTF_8));
            return HexFormat.of().formatHex(digest);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JVM has SHA-256", e);
        }
    }
}
