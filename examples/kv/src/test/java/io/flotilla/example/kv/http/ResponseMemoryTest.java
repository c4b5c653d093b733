package io.flotilla.example.kv.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.FakeKvService;
import io.flotilla.example.kv.api.ResponseMemory;
import io.flotilla.example.kv.store.KvValue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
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
        Response held = service.memory.admit(large);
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
        assertThat(service.memory.admit(large).status()).isEqualTo(200);
    }

    @Test
    void requestStartsInItsTurnOnceEarlierOnesNeedLessMemory() {
        ResponseMemory memory = new ResponseMemory(1 << 20, TIMEOUT, Runnable::run);
        List<ResponseMemory.Permit> started = new ArrayList<>();
        CompletableFuture<byte[]> read = new CompletableFuture<>();
        List<CompletableFuture<Response>> responses = Stream.generate(() -> memory.respond(
                        permit -> permit.reserve(200_000, () -> {
                            started.add(permit);
                            return read;
                        }),
                        Response::raw))
                .limit(3)
                .toList();
        assertThat(started).hasSize(1);

        started.get(0).reduceTo(1000);
        assertThat(started).hasSize(2);
        assertThat(memory.heldBytes()).isEqualTo(201_000);

        read.complete(new byte[500]);
        assertThat(started).hasSize(3);
        assertThat(memory.heldBytes()).isBetween(1500L, 2000L);
        responses.forEach(response -> response.join().release().run());
        assertThat(memory.heldBytes()).isZero();
    }

    @Test
    void requestThatHasRunIsAnsweredAlthoughTheExecutorIsFull() {
        ResponseMemory memory = new ResponseMemory(1 << 20, TIMEOUT, task -> {
            throw new FlotillaException.Busy("the queue is full");
        });

        assertThat(memory.respond(
                        permit -> permit.reserve(100_000, () -> CompletableFuture.completedFuture(new byte[1])),
                        Response::raw))
                .isCompletedWithValueMatching(response -> response.status() == 200);
        assertThat(memory.heldBytes()).isZero();
    }

    @Test
    void operatorsReadsAreCountedButProbesAreNot() {
        service.memory = new ResponseMemory(1 << 20, TIMEOUT, Runnable::run);
        Router router = new Router(service);
        Function<String, Response> get =
                path -> router.handle(Request.of("GET", path, "", new byte[0])).join();
        Response info = get.apply("/raft/info");
        assertThat(service.memory.heldBytes()).isEqualTo(info.heapBytes());

        assertThat(service.memory.admit(Response.raw(new byte[1 << 20])).status())
                .isEqualTo(200);

        assertThat(get.apply("/raft/info").status()).isEqualTo(429);
        assertThat(get.apply("/healthz").status()).isEqualTo(200);
        assertThat(get.apply("/readyz").status()).isEqualTo(200);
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
        Response held = service.memory.admit(large);
        assertThatThrownBy(() -> service.memory.admit(large)).isInstanceOf(FlotillaException.Busy.class);
        CompletableFuture<Response> get =
                new Router(service).handle(Request.of("GET", "/raft/key?key=a", "", new byte[0]));
        assertThat(get).isNotDone();
        held.release().run();
        assertThat(get.join().status()).isEqualTo(200);
    }
}
