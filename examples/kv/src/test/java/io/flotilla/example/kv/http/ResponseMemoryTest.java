package io.flotilla.example.kv.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.FakeKvService;
import io.flotilla.example.kv.api.ResponseMemory;
import io.flotilla.example.kv.store.KvValue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ResponseMemoryTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private final FakeKvService service = new FakeKvService();

    @Test
    void unreadResponseBlocksOnlyLargeReadsUntilItsConnectionCloses() throws IOException {
        service.memory = new ResponseMemory(1 << 20, Duration.ofMillis(100), Runnable::run);
        service.values.put("large", new KvValue(new byte[3 << 20], 1));
        service.values.put("small", new KvValue(new byte[1], 2));
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try (HttpServer server = HttpServer.start(address, 1, HttpLimits.DEFAULT, service)) {
            try (RawClient stalled = new RawClient(server.port())) {
                stalled.request("GET", "/raft/key?key=large");
                assertThat(stalled.head().status()).isEqualTo(200);
                assertThat(status(server, "large")).isEqualTo(429);
                assertThat(status(server, "small")).isEqualTo(200);
            }
            await().atMost(TIMEOUT).until(() -> status(server, "large") == 200);
            assertThat(status(server, "large")).isEqualTo(200);
        }
    }

    @Test
    void allWaitingGetsAreAnsweredIfTheExecutorRejectsThem() {
        service.memory = new ResponseMemory(1 << 20, TIMEOUT, task -> {
            throw new FlotillaException.Busy("the queue is full");
        });
        service.values.put("a", new KvValue(new byte[1000], 1));
        Response large = Response.raw(new byte[1 << 20]);
        Response held = service.memory.admit(large, false);
        Router router = new Router(service);
        List<CompletableFuture<Response>> gets = Stream.generate(
                        () -> router.handle(Request.of("GET", "/raft/key?key=a", "", new byte[0])))
                .limit(2048)
                .toList();

        held.release().run();

        assertThat(gets.stream()
                        .map(get -> get.isDone() ? get.join().status() : 0)
                        .distinct())
                .containsExactly(429);
        assertThat(service.memory.admit(large, false).status()).isEqualTo(200);
    }

    private static int status(HttpServer server, String key) throws IOException {
        return RawClient.once(server.port(), "GET", "/raft/key?raw=true&key=" + key)
                .status();
    }

    @Test
    void getWaitsForMemoryAndOtherResponsesAreRefused() {
        service.memory = new ResponseMemory(1 << 20, TIMEOUT, Runnable::run);
        service.values.put("a", new KvValue(new byte[1000], 1));
        Response large = Response.raw(new byte[1 << 20]);
        Response held = service.memory.admit(large, false);
        assertThatThrownBy(() -> service.memory.admit(large, false)).isInstanceOf(FlotillaException.Busy.class);
        assertThatThrownBy(() -> service.memory.admit(large, true))
                .matches(failure -> ((FlotillaException) failure).outcome() == Outcome.UNKNOWN);
        CompletableFuture<Response> get =
                new Router(service).handle(Request.of("GET", "/raft/key?key=a", "", new byte[0]));
        assertThat(get).isNotDone();
        held.release().run();
        assertThat(get.join().status()).isEqualTo(200);
    }
}
