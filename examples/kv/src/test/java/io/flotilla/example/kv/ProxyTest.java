package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.flotilla.example.kv.api.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Clients behind a real nginx with the manual's configuration. Skipped without nginx or Chromium. */
@Tag("long")
@Tag("release")
class ProxyTest extends NodesTestBase {
    /** The proxy takes the HTTP address of this unused node. */
    private static final int PROXY = 8;

    private static final long GRACE_NS = 5_000_000_000L;

    /** A leader without a quorum may still append a timer entry for this long. */
    private static final long STEP_DOWN_NS = 4_000_000_000L;

    private static final String PAGE = """
        location = /page {
            default_type text/html;
            return 200 "<script>
                const source = new EventSource('/raft/watch?prefix=config/');
                source.addEventListener('cursor', () => console.log('started!'));
                source.addEventListener('put', event => console.log('put ' + JSON.parse(event.data).key));
                source.onerror = event => console.log(event.data ? 'refused!' : 'reconnecting!');
            </script>";
        }
        """;

    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void stopProcesses() throws InterruptedException {
        for (Process process : processes) {
            List<ProcessHandle> children = process.descendants().toList();
            process.destroyForcibly();
            children.forEach(ProcessHandle::destroyForcibly);
            process.waitFor();
        }
    }

    @Test
    void browserAndCommandsOutlastRestartsAndALossOfQuorum() throws Exception {
        String[] browser =
                Programs.chromium(directory, "--enable-logging=stderr", "http://" + nodes.http(PROXY) + "/page");
        startProxy();
        nodes.start(nodes.members(1, 2, 3) + " --groups=1 --request.timeout=2s", 1, 2, 3);
        spawn("browser.log", browser);
        TestNodes.await(() -> assertThat(logged("started!")).isNotEmpty());
        assertThat(nodes.send(
                        PROXY, "POST", "/raft/drain?host=n1&undo=true", "", "Origin", "http://" + nodes.http(PROXY)))
                .startsWith("200");
        nodes.succeeds(PROXY, "put", "large", "%".repeat(1_000_000));
        nodes.put(PROXY, "key=job&val=taken");
        CompletableFuture<String> lock = CompletableFuture.supplyAsync(
                () -> nodes.succeeds(PROXY, "lock", "--wait=5m", "job", "true"), task -> new Thread(task).start());
        TestNodes.await(() -> assertThat(IntStream.rangeClosed(1, 3)
                        .mapToLong(node -> nodes.metric(node, "watchers"))
                        .sum())
                .isEqualTo(2));

        for (int node = 1; node <= 3; node++) {
            nodes.stop(node);
            writeAndAwaitEvent(node);
            nodes.start("--request.timeout=2s", node);
        }
        assertThat(loseQuorumWhileAKeyRunsOut(10) || loseQuorumWhileAKeyRunsOut(25) || loseQuorumWhileAKeyRunsOut(60))
                .as("a key that ran out during the outage was renewed")
                .isTrue();
        writeAndAwaitEvent(4);

        nodes.stop(1, 2, 3);
        int attempts = logged("reconnecting!").size();
        TestNodes.await(() -> assertThat(logged("reconnecting!")).hasSizeGreaterThan(attempts + 1));
        nodes.start("", 1, 2, 3);
        writeAndAwaitEvent(5);
        assertThat(lock).isNotDone();
        nodes.succeeds(1, "del", "job");
        assertThat(lock).succeedsWithin(TestNodes.TIMEOUT);
    }

    /** Returns whether the key was renewed. Its loss fails the test, unless the test itself was too slow. */
    private boolean loseQuorumWhileAKeyRunsOut(int ttlSeconds) throws IOException {
        long expiryNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(ttlSeconds);
        AtomicReference<String> revision = new AtomicReference<>();
        TestNodes.await(
                () -> assertThat(nodes.request(1, "POST", "/raft/key?key=service&val=up&ttl=" + ttlSeconds + "s", "")
                                .headers()
                                .firstValue("flotilla-revision"))
                        .hasValueSatisfying(revision::set));
        int refusals = logged("refused!").size();
        nodes.stop(2, 3);
        if (System.nanoTime() + STEP_DOWN_NS - expiryNs > 0) {
            nodes.start("", 2, 3);
            return false;
        }
        // The first error ends the running stream, and the second answers a reconnect.
        TestNodes.await(() -> assertThat(logged("refused!")).hasSizeGreaterThan(refusals + 1));
        TestNodes.await(() -> assertThat(nodes.result(1, "/raft/key?key=service&sync=false")
                        .getAsJsonObject()
                        .get("ttlMs")
                        .getAsLong())
                .isLessThanOrEqualTo(1));
        long launchNs = System.nanoTime();
        // The grace period can begin before the launch returns.
        CompletableFuture<?> launch =
                CompletableFuture.runAsync(() -> nodes.launch("", 2), task -> new Thread(task).start());
        String renewal;
        boolean inTime;
        try {
            // Without a grace period, the key expires no later than this write.
            TestNodes.await(() -> nodes.put(1, "key=other&val=v"));
            renewal = nodes.send(1, "POST", "/raft/key?key=service&val=up&ifRevision=" + revision.get());
            inTime = System.nanoTime() - launchNs < GRACE_NS;
        } finally {
            launch.join();
        }
        if (inTime) {
            assertThat(renewal).doesNotStartWith("412");
        }
        nodes.start("", 3);
        return renewal.startsWith("200");
    }

    private void writeAndAwaitEvent(int number) {
        TestNodes.await(() -> assertThat(nodes.send(PROXY, "POST", "/raft/key?ifRevision=0&val=v&key=config/" + number))
                .matches("(200|412) .*"));
        TestNodes.await(() -> assertThat(logged("put config/\\d"))
                .isEqualTo(IntStream.rangeClosed(1, number)
                        .mapToObj(each -> "put config/" + each)
                        .toList()));
    }

    @Test
    void writeSkipsAStoppedNodeButIsNeverSentTwice() throws IOException {
        startProxy();
        List<String> received = new CopyOnWriteArrayList<>();
        List<HttpServer> dying = new ArrayList<>();
        try {
            for (int node = 2; node <= 3; node++) {
                HttpServer stub = HttpServer.create(
                        new InetSocketAddress(
                                InetAddress.getLoopbackAddress(),
                                HostPort.parse(nodes.http(node)).port()),
                        0);
                dying.add(stub);
                stub.createContext("/", exchange -> {
                    received.add(exchange.getRequestMethod() + " "
                            + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
                    exchange.close();
                });
                stub.start();
            }
            assertThat(nodes.send(PROXY, "PUT", "/raft/config", "{}")).startsWith("502");
            nodes.fails(6, PROXY, "del", "k");
            assertThat(received).containsExactly("PUT {}", "DELETE ");
        } finally {
            dying.forEach(stub -> stub.stop(0));
        }
        nodes.fails(6, PROXY, "del", "k");
        assertThat(nodes.send(PROXY, "GET", "/raft/watch")).startsWith("502");
    }

    private void startProxy() throws IOException {
        String nginx = Programs.require("nginx");
        String manual = Files.readString(Path.of("docs/proxy.md"))
                .split("```(nginx)?", -1)[1]
                .replace("127.0.0.1:7000;", nodes.http(PROXY) + ";\n" + PAGE);
        for (int node = 1; node <= 3; node++) {
            manual = manual.replace("127.0.0.1:70" + (node - 1) + "2", nodes.http(node));
        }
        Files.writeString(directory.resolve("nginx.conf"), """
            daemon off; master_process off; pid nginx.pid; events {}
            http {
                access_log off; gzip on; client_body_temp_path body; proxy_temp_path proxy;
                fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
                %s
            }
            """.formatted(manual));
        spawn("nginx.log", nginx, "-p", directory.toString(), "-c", "nginx.conf", "-e", "stderr");
        TestNodes.await(() -> assertThat(directory.resolve("nginx.pid"))
                .as(Files.readString(directory.resolve("nginx.log")))
                .exists());
    }

    private void spawn(String log, String... command) throws IOException {
        processes.add(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(log).toFile())
                .start());
    }

    /** The messages in the browser's console that match. */
    private List<String> logged(String regex) throws IOException {
        return Pattern.compile(regex)
                .matcher(Files.readString(directory.resolve("browser.log")))
                .results()
                .map(MatchResult::group)
                .toList();
    }
}
