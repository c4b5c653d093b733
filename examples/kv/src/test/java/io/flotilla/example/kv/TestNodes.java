package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.api.ClusterStatus;
import io.flotilla.example.kv.cli.Cli;
import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.config.KvConfigException;
import io.flotilla.example.kv.config.KvConfigReader;
import io.flotilla.example.kv.store.KvStoreException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.agrona.IoUtil;
import org.awaitility.Awaitility;

/** Whole nodes n1, n2, ... in this process, and requests and commands for them. */
final class TestNodes implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int MAX_NODES = 8;

    /** The output of a command. */
    record Output(int exitCode, String out, String err) {}

    private final Path directory;
    private final Map<Integer, KvNode> running = new ConcurrentHashMap<>();
    private final Map<Integer, String> names = new ConcurrentHashMap<>();
    private final List<Integer> ports;
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private int raftPorts = 2 * MAX_NODES;

    TestNodes(Path directory) throws IOException {
        this.directory = directory;
        this.ports = Ports.nonEphemeral(4 * MAX_NODES);
    }

    Path dataDir(int node) {
        return directory.resolve("n" + node);
    }

    /** Uses a host name in the node's addresses. It must resolve to 127.0.0.1. */
    void name(int node, String name) {
        names.put(node, name);
    }

    private String host(int node) {
        return names.getOrDefault(node, "127.0.0.1");
    }

    String http(int node) {
        return host(node) + ":" + ports.get(node - 1);
    }

    String thrift(int node) {
        return host(node) + ":" + ports.get(MAX_NODES + node - 1);
    }

    String raft(int node) {
        return host(node) + ":" + ports.get(raftPorts + node - 1);
    }

    /** Gives every node another Raft address from its next start on. */
    void changeRaftAddresses() {
        raftPorts += MAX_NODES;
    }

    /** The flags with which these nodes are the seeds. */
    String seeds(int... nodes) {
        return "--bootstrap.expect=" + nodes.length + " --join="
                + Arrays.stream(nodes).mapToObj(this::http).collect(Collectors.joining(","));
    }

    String members(int... nodes) {
        return "--members="
                + Arrays.stream(nodes)
                        .mapToObj(node -> "n" + node + "=" + raft(node))
                        .collect(Collectors.joining(","));
    }

    /** Starts nodes at the same time. Flags are separated by spaces, and # stands for the node's number. */
    void launch(String flags, int... nodes) {
        Arrays.stream(nodes)
                .mapToObj(node -> CompletableFuture.runAsync(
                                () -> launchOne(flags, node), task -> new Thread(task).start())
                        .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** As {@link #launch}, in the background, for nodes that wait for init. */
    CompletableFuture<Void> launchWaiting(String flags, int... nodes) {
        return CompletableFuture.runAsync(() -> launch(flags, nodes), task -> new Thread(task).start());
    }

    private void launchOne(String flags, int node) {
        List<String> arguments = new ArrayList<>(List.of(
                "--host.id=n" + node,
                "--data.dir=" + dataDir(node),
                "--host.address=" + raft(node),
                "--http.port=" + ports.get(node - 1),
                "--thrift.port=" + ports.get(MAX_NODES + node - 1)));
        Arrays.stream(flags.replace("#", Integer.toString(node)).split(" ", -1))
                .filter(flag -> !flag.isEmpty())
                .forEach(arguments::add);
        try {
            running.put(node, KvNode.start(KvConfigReader.read(arguments)));
        } catch (KvConfigException | KvStoreException | IOException e) {
            throw new CompletionException(e);
        }
    }

    /** As {@link #launch}, and waits until they are ready. */
    void start(String flags, int... nodes) {
        launch(flags, nodes);
        Arrays.stream(nodes)
                .forEach(node ->
                        await(() -> assertThat(send(node, "GET", "/readyz")).startsWith("200")));
    }

    void stop(int... nodes) {
        Arrays.stream(nodes).mapToObj(running::remove).filter(Objects::nonNull).toList().parallelStream()
                .forEach(KvNode::close);
    }

    void wipe(int node) {
        stop(node);
        IoUtil.delete(dataDir(node).toFile(), false);
    }

    /** Returns the status, a space and the body. */
    String send(int node, String method, String target) {
        return send(node, method, target, "");
    }

    String send(int node, String method, String target, String body, String... headers) {
        HttpResponse<String> response = request(node, method, target, body, headers);
        return response.statusCode() + " " + response.body();
    }

    HttpResponse<String> request(int node, String method, String target, String body, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + http(node) + target))
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        try {
            return http.send(
                    (headers.length == 0 ? request : request.headers(headers)).build(),
                    HttpResponse.BodyHandlers.ofString());
        } catch (IOException | InterruptedException e) {
            throw new CompletionException(e);
        }
    }

    JsonElement result(int node, String target) {
        String answer = send(node, "GET", target);
        assertThat(answer).startsWith("200");
        return JsonParser.parseString(answer.substring(4)).getAsJsonObject().get("result");
    }

    /** Puts a key, and requires success. */
    void put(int node, String query) {
        assertThat(send(node, "POST", "/raft/key?" + query)).startsWith("200");
    }

    KvClient client(int... nodes) {
        return KvClient.connect(Arrays.stream(nodes).mapToObj(this::thrift).toArray(String[]::new));
    }

    /** Returns the value of the metric flotilla_kv_NAME. */
    long metric(int node, String name) {
        String line = send(node, "GET", "/metrics")
                .lines()
                .filter(each -> each.startsWith("flotilla_kv_" + name + "{"))
                .findFirst()
                .orElseThrow();
        return (long) Double.parseDouble(line.substring(line.lastIndexOf(' ')));
    }

    ClusterStatus status(int node) {
        return new Gson().fromJson(result(node, "/raft/status"), ClusterStatus.class);
    }

    /** Changes fields of the configuration; a node may update its own entry at the same time. */
    void configure(int node, String fields) {
        await(() -> assertThat(send(
                        node,
                        "PUT",
                        "/raft/config",
                        "{\"version\":"
                                + result(node, "/raft/config").getAsJsonObject().get("version") + "," + fields + "}"))
                .startsWith("200"));
    }

    /** Writes the keys k0, k1, ... with their number as the value. */
    void fill(int node, int count) {
        assertThat(send(
                        node,
                        "POST",
                        "/raft/batch",
                        IntStream.range(0, count)
                                .mapToObj(i -> "{\"put\":\"k" + i + "\",\"val\":\"" + i + "\"}")
                                .collect(Collectors.joining(",", "{\"ops\":[", "]}"))))
                .startsWith("200");
    }

    void assertFilled(int node, int count) {
        Map<String, String> found = new HashMap<>();
        result(node, "/raft/keys?prefix=k&limit=1000")
                .getAsJsonObject()
                .getAsJsonArray("items")
                .forEach(item -> found.put(
                        item.getAsJsonObject().get("key").getAsString(),
                        item.getAsJsonObject().get("value").getAsString()));
        assertThat(found)
                .isEqualTo(IntStream.range(0, count).boxed().collect(Collectors.toMap(i -> "k" + i, String::valueOf)));
    }

    /** Runs a command, with a node as the default endpoint. */
    Output cli(int node, String... arguments) {
        return cli(Map.of("FLOTILLA_ENDPOINTS", http(node)), arguments);
    }

    Output cli(Map<String, String> environment, String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        assertThat(Cli.isCommand(List.of(arguments))).isTrue();
        int exitCode = Cli.run(
                List.of(arguments), environment, new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
        return new Output(exitCode, out.toString(UTF_8), err.toString(UTF_8));
    }

    String succeeds(int node, String... arguments) {
        Output output = cli(node, arguments);
        assertThat(output.exitCode).as(output.toString()).isZero();
        return output.out;
    }

    /** Returns the only line of the command's error message. */
    String fails(int exitCode, int node, String... arguments) {
        Output output = cli(node, arguments);
        assertThat(output.exitCode).as(output.toString()).isEqualTo(exitCode);
        assertThat(output.err).hasLineCount(1);
        return output.err;
    }

    static void await(org.awaitility.core.ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(200))
                .pollDelay(Duration.ZERO)
                .untilAsserted(assertion);
    }

    @Override
    public void close() {
        stop(running.keySet().stream().mapToInt(node -> node).toArray());
    }
}
