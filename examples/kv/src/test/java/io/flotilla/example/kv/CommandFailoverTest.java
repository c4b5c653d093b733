package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.flotilla.example.kv.store.KvPage;
import io.flotilla.example.kv.store.KvValue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands whose first endpoint is a bad node. That node is a stub, and the second endpoint is a real node. */
@Tag("long")
@Tag("release")
class CommandFailoverTest extends NodesTestBase {
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Queue<String> received = new ConcurrentLinkedQueue<>();

    @SuppressWarnings("NullAway.Init") // set before each test
    private HttpServer bad;

    @BeforeEach
    void start() throws IOException {
        nodes.start(nodes.members(1) + " --groups=1", 1);
        bad = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        bad.setExecutor(threads);
        bad.createContext("/", exchange -> {
            received.add(exchange.getRequestURI().getPath());
            end.join();
        });
        bad.start();
    }

    @AfterEach
    void stop() {
        end.complete(null);
        bad.stop(0);
        threads.shutdownNow();
    }

    private String endpoints() {
        return "--endpoints=127.0.0.1:" + bad.getAddress().getPort() + "," + nodes.http(1);
    }

    /** An empty body stands for the status 503. */
    private void answer(String path, Supplier<byte[]> bodies) {
        bad.createContext(path, exchange -> {
            byte[] body = bodies.get();
            exchange.sendResponseHeaders(body.length == 0 ? 503 : 200, 0);
            exchange.getResponseBody().write(body.length == 0 ? result("null") : body);
            exchange.close();
        });
    }

    private static byte[] result(String json) {
        return ("{\"msg\":\"\",\"result\":" + json + "}").getBytes(UTF_8);
    }

    @Test
    void writeIsNotSentToAFrozenNode() {
        nodes.succeeds(1, "put", "key", "value", endpoints());

        assertThat(received).doesNotContain("/raft/key");
    }

    @Test
    void nodeThatFreezesDuringACallFailsOnlyAWrite() {
        answer("/readyz", () -> result("null"));

        assertThat(nodes.succeeds(1, "check", "--group=0", endpoints())).contains("agree");
        assertThat(nodes.fails(6, 1, "put", "key", "value", endpoints())).contains("may have been applied");
        nodes.fails(3, 1, "get", "key");
    }

    @Test
    void checkReportsDifferencesAlthoughALaterGroupFails() {
        Queue<byte[]> answers =
                new ConcurrentLinkedQueue<>(List.of(result("{\"index\":7,\"divergent\":[\"n9\"],\"failures\":{}}")));
        answer("/readyz", () -> result("null"));
        answer("/raft/members", () -> result("{\"deployment\":\"d\",\"groups\":2,\"hosts\":[]}"));
        answer("/raft/check", () -> answers.isEmpty() ? new byte[0] : answers.remove());

        assertThat(nodes.fails(
                        4,
                        1,
                        "check",
                        "--endpoints=127.0.0.1:" + bad.getAddress().getPort()))
                .contains("in group 0, n9 differs at index 7");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void backupRestartsIfANodeFailsAfterTheFirstPage(boolean perGroup) {
        nodes.fill(1, 5);
        byte[] page =
                new KvPage(List.of(new KvPage.Item(new byte[] {'z'}, new KvValue(new byte[1], 1))), true).encode();
        String view = "{\"host\":\"n9\",\"id\":1,\"index\":1}";
        Queue<byte[]> answers = new ConcurrentLinkedQueue<>(List.of(result(perGroup ? view : "[" + view + "]"), page));
        answer("/readyz", () -> result("null"));
        answer("/raft/members", () -> result("{\"deployment\":\"d\",\"groups\":1,\"hosts\":[]}"));
        answer("/raft/backup", () -> answers.isEmpty() ? new byte[0] : answers.remove());
        String file = directory.resolve("backup").toString();

        assertThat(nodes.succeeds(1, "backup", file, "--per-group=" + perGroup, endpoints()))
                .contains("5 keys");

        assertThat(answers).isEmpty();
        assertThat(nodes.succeeds(1, "verify", file)).contains("intact: 5 keys");
    }
}
