package io.flotilla.server;

import static io.flotilla.server.TestCluster.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.config.EngineConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Health, warnings, probes and settings on real servers. */
@Tag("slow")
class MonitorTest {
    private final Path root;

    MonitorTest(@TempDir Path root) {
        this.root = root;
    }

    @Test
    void problemOfAnExtensionReachesHealthMetersAndStatus() throws IOException {
        List<String> problems = new CopyOnWriteArrayList<>();
        AtomicBoolean initialized = new AtomicBoolean();
        try (TestCluster cluster = new TestCluster(root, "orders")) {
            String address = cluster.address("monitor");
            cluster.adjust = builder -> builder.host(config -> config.resolver(group -> null))
                    .meters(meters -> meters.counter("orders.placed", "Orders", () -> 7))
                    .extension(new ServerExtension() {
                        @Override
                        public List<String> problems() {
                            return problems;
                        }

                        @Override
                        public void initialize(Duration timeout) {
                            if (!initialized.get()) {
                                throw new FlotillaException.Busy("no tables yet");
                            }
                        }
                    });
            ClusterServer server =
                    cluster.start(cluster.settings("a").monitorAddress(address).build());
            ServerStartTest.awaitProblem(server, "no tables yet");
            assertThat(get(address, "/readyz")).startsWith("HTTP/1.1 503");
            assertThat(get(address, "/livez")).startsWith("HTTP/1.1 200");
            initialized.set(true);
            assertThat(cluster.awaitStatus(ClusterStatus::isSettled).warnings())
                    .singleElement()
                    .asString()
                    .contains("resolver in host(...) is ignored");

            problems.add("key secret is stuck");
            assertThat(server.health().problems()).containsExactly("key secret is stuck");
            assertThat(cluster.admin().status(TIMEOUT).isSettled()).isFalse();
            assertThat(get(address, "/readyz?verbose")).startsWith("HTTP/1.1 200");
            assertThat(get(address, "/metrics"))
                    .contains(
                            "flotilla_server_problems{host_id=\"a\"} 1",
                            "flotilla_server_has_problem{host_id=\"a\",kind=\"EXTENSION\"} 1",
                            "flotilla_server_has_problem{host_id=\"a\",kind=\"QUARANTINED\"} 0",
                            "flotilla_server_warnings{host_id=\"a\"} 1",
                            "orders_placed_total{host_id=\"a\"} 7",
                            "jvm_memory_used_bytes",
                            "flotilla_latency_seconds_bucket")
                    .doesNotContain(
                            "secret", "NO_QUORUM", "SERVER_DOWN", "DOWN_", "SHARD_UNAVAILABLE", "kind=\"WARNING\"");
            assertThatThrownBy(() -> cluster.start(
                            cluster.settings("b").monitorAddress(address).build()))
                    .hasMessageContaining("cannot listen on monitor.listen");
        }
    }

    @Test
    void slowAndOversizedRequestsAffectOnlyThemselves() throws IOException {
        String address = new TestCluster(root, "unused").address("monitor");
        List<Socket> slow = new ArrayList<>();
        try (HttpEndpoint endpoint = new HttpEndpoint(address)) {
            endpoint.start(Thread::new, path -> new HttpEndpoint.Response("200 OK", path));
            for (int i = 0; i < 100; i++) {
                slow.add(connect(address));
            }
            assertThat(get(address, "/page")).startsWith("HTTP/1.1 200").endsWith("/page");
            assertThat(slow.get(0).getInputStream().read()).isEqualTo(-1);
            assertThat(get(address, "http://a:7100/page?x"))
                    .startsWith("HTTP/1.1 200")
                    .endsWith("/page");
            assertThat(send(address, "x".repeat(16 << 10))).startsWith("HTTP/1.1 431");
            assertThat(send(address, "hello\n\n")).startsWith("HTTP/1.1 400");
            assertThat(send(address, "POST / HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 405");
            assertThat(send(address, "HEAD / HTTP/1.0\r\n\r\n")).endsWith("\r\n\r\n");
        } finally {
            slow.forEach(CloseHelper::quietClose);
        }
    }

    @Test
    void settingsTakeEffectOnAnExistingCluster() {
        try (TestCluster cluster = new TestCluster(root, "orders")) {
            cluster.startReady("a").stop("a");
            // With this heartbeat, no replica can start under its stored timeout of one second.
            cluster.adjust =
                    builder -> builder.host(config -> config.engine(EngineConfig.DEFAULT.withHeartbeatIntervalMs(600)));
            ClusterServer server = cluster.start(cluster.settings("a")
                    .electionTimeout(Duration.ofSeconds(2))
                    .replaceAfter(Duration.ofMinutes(10))
                    .logBudgetBytes(1 << 28)
                    .build());
            server.ready(TIMEOUT).join();
            await().atMost(TIMEOUT)
                    .until(() ->
                            Objects.requireNonNull(server.host().placement().cached())
                                            .balancing()
                                            .replaceAfter()
                                            .toMinutes()
                                    == 10);
            assertThat(server.host().info().logBudget().toString()).contains("=" + (1 << 28));
        }
    }

    @Test
    void emptyServerAnswersWithWhatTheSurvivorKnows() {
        try (TestCluster cluster = new TestCluster(root, "orders", "a", "b")) {
            cluster.startReady("a", "b").stopAtOnce(List.of("a", "b"));
            cluster.wipe("a");
            cluster.start("a");
            assertThat(cluster.admin().status(TIMEOUT).unknown()).containsExactly("groups", "requiredVersion");
            cluster.start("b");
            byte[] request = Json.encode(AdminCall.Request.NONE.to("", TIMEOUT));
            await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> {
                ClusterStatus status = AdminCall.STATUS.decode(cluster.client()
                        .call("a", AdminCall.STATUS.name(), request, TIMEOUT)
                        .join());
                assertThat(status.groups()).isEqualTo(TestCluster.GROUPS);
                assertThat(status.unknown()).containsExactly("requiredVersion");
                assertThat(status.problemsOf(ProblemKind.METADATA_UNAVAILABLE)).isNotEmpty();
                assertThat(cluster.server("b").health().problemsOf(ProblemKind.NO_LEADER))
                        .anyMatch(problem -> problem.text().matches("\\[metadata:.* on a.*"));
            });
        }
    }

    @Test
    void callersShareOnlyAPollThatHasNotBegun() {
        Queue<Runnable> tasks = new ArrayDeque<>();
        AtomicInteger runs = new AtomicInteger();
        SharedPoll<Integer> poll = new SharedPoll<>(runs::incrementAndGet, tasks::add);
        List<CompletableFuture<Integer>> early = List.of(poll.get(), poll.get(), poll.get());
        tasks.remove().run();
        CompletableFuture<Integer> late = poll.get();
        tasks.remove().run();
        assertThat(early).allSatisfy(each -> assertThat(each).isCompletedWithValue(1));
        assertThat(late).isCompletedWithValue(2);
    }

    private static String get(String address, String path) throws IOException {
        return send(address, "GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n");
    }

    private static String send(String address, String request) throws IOException {
        try (Socket socket = connect(address)) {
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    private static Socket connect(String address) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(address.replaceFirst(".*:", "")));
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        return socket;
    }
}
