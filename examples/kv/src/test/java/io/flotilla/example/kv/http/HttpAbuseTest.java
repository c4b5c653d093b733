package io.flotilla.example.kv.http;

import static io.flotilla.example.kv.http.HttpServerTest.assertError;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.flotilla.example.kv.FakeKvService;
import io.flotilla.example.kv.http.RawClient.Reply;
import io.flotilla.example.kv.server.TimeoutHandler;
import io.flotilla.transport.internal.DirectMemory;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Misbehaving clients get an error message and are disconnected, without affecting other clients. */
@SuppressWarnings("StringConcatToTextBlock") // lines of HTTP end with CR LF
@Tag("slow")
class HttpAbuseTest {
    private static final HttpLimits LIMITS = HttpLimits.DEFAULT.withBodyBytes(1000);

    private final FakeKvService service = new FakeKvService();
    private final List<HttpServer> servers = new ArrayList<>();

    @AfterEach
    void stop() {
        servers.forEach(HttpServer::close);
    }

    @Test
    void requestLineThatIsTooLongIsRefused() throws Exception {
        int port = start(LIMITS);

        assertError(RawClient.once(port, "GET", "/raft/key?key=" + "k".repeat(5000)), 414, "not_applied");
        assertAlive(port);
    }

    @Test
    void headersThatAreTooLongAreRefused() throws Exception {
        int port = start(LIMITS);
        try (RawClient client = new RawClient(port)) {
            client.send("GET /healthz HTTP/1.1\r\nhost: x\r\nfiller: " + "f".repeat(9000) + "\r\n\r\n");

            assertError(client.reply(), 431, "not_applied");
            assertThat(client.ended()).isTrue();
        }
        assertAlive(port);
    }

    @Test
    void bodyThatAnnouncesTooMuchIsRefusedBeforeItIsRead() throws Exception {
        int port = start(LIMITS);
        try (RawClient client = new RawClient(port)) {
            client.send("POST /raft/key HTTP/1.1\r\nhost: x\r\ncontent-length: 9223372036854775807\r\n\r\n");

            assertError(client.reply(), 413, "not_applied");
        }
        assertAlive(port);
    }

    @Test
    void refusedClientThatKeepsSendingStillGetsTheError() throws Exception {
        int port = start(LIMITS);
        try (RawClient client = new RawClient(port)) {
            client.send("POST /raft/key HTTP/1.1\r\nhost: x\r\ncontent-length: 300000\r\n\r\n");
            for (int i = 0; i < 300; i++) {
                client.send("x".repeat(1000));
            }

            assertError(client.reply(), 413, "not_applied");
        }
    }

    @Test
    void bodyThatGrowsTooLongInChunksIsRefused() throws Exception {
        int port = start(LIMITS);
        try (RawClient client = new RawClient(port)) {
            client.send("POST /raft/key HTTP/1.1\r\nhost: x\r\ntransfer-encoding: chunked\r\n\r\n");
            for (int i = 0; i < 3; i++) {
                client.send("200\r\n" + "x".repeat(0x200) + "\r\n");
            }

            assertError(client.reply(), 413, "not_applied");
        }
        assertAlive(port);
    }

    @Test
    void serverClosesItsConnectionsButNotBorrowedEventLoops() throws Exception {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try {
            ServerBootstrap bootstrap = new ServerBootstrap().group(loops).channel(NioServerSocketChannel.class);
            HttpServer server = HttpServer.start(address(0), bootstrap, LIMITS, service);
            try (RawClient client = new RawClient(server.port())) {
                client.send("GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n");
                assertThat(client.reply().status()).isEqualTo(200);
                server.close();

                assertThat(client.ended()).isTrue();
            }
            assertThat(loops.submit(() -> "alive").get()).isEqualTo("alive");
        } finally {
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
        }
    }

    /** Nor does it keep the buffer that each came in: a client's bytes would cost a hundred times their number. */
    @Test
    void bodyOfTinyChunksIsServedAndKeepsNoneOfThem() {
        EmbeddedChannel channel = new EmbeddedChannel(new HttpConnection(
                new Router(service),
                HttpLimits.DEFAULT,
                DirectMemory.ofJvm().share(),
                new TimeoutHandler(HttpLimits.DEFAULT.timeouts())));
        DefaultHttpRequest head = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/raft/key");
        head.headers().set(HttpHeaderNames.HOST, "kv");
        head.headers().set(HttpHeaderNames.CONTENT_TYPE, "application/x-www-form-urlencoded");
        channel.writeInbound(head);
        for (char letter : "key=k&val=tiny".toCharArray()) {
            ByteBuf chunk = Unpooled.buffer().writeByte(letter);
            channel.writeInbound(new DefaultHttpContent(chunk));
            assertThat(chunk.refCnt()).isZero();
        }
        channel.writeInbound(LastHttpContent.EMPTY_LAST_CONTENT);
        ByteBuf response = channel.readOutbound();
        assertThat(response.toString(StandardCharsets.US_ASCII)).startsWith("HTTP/1.1 200 OK");
        response.release();
        assertThat(Objects.requireNonNull(service.values.get("k")).value())
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("tiny");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "hello\r\n\r\n",
                "GET\r\n\r\n",
                "\u0016\u0003\u0001\u0002\u0000\u0001\r\n\r\n",
                "GET /healthz HTTP/9.9.9\r\n\r\n",
                "GET /healthz HTTP/1.1\r\nno colon here\r\n\r\n",
                "POST /raft/key HTTP/1.1\r\nhost: x\r\ncontent-length: -5\r\n\r\n",
                "POST /raft/key HTTP/1.1\r\nhost: x\r\ncontent-length: many\r\n\r\n",
                "POST /raft/key HTTP/1.1\r\nhost: x\r\ntransfer-encoding: chunked\r\n\r\nzz\r\n"
            })
    void nonHttpInputIsRefusedAndTheServerStaysUp(String bytes) throws Exception {
        int port = start(LIMITS);
        try (RawClient client = new RawClient(port)) {
            client.send(bytes);

            assertError(client.reply(), 400, "not_applied");
            assertThat(client.ended()).isTrue();
        }
        assertAlive(port);
    }

    @Test
    void serverSurvivesRandomBytes() throws Exception {
        int port = start(LIMITS);
        Random random = new Random(20_231);
        for (int round = 0; round < 50; round++) {
            StringBuilder bytes = new StringBuilder();
            random.ints(1 + random.nextInt(3000), 0, 256).forEach(b -> bytes.append((char) b));
            try (RawClient client = new RawClient(port)) {
                Throwable refused = catchThrowable(() -> client.send(bytes.toString()));
                assertThat(refused)
                        .satisfiesAnyOf(
                                none -> assertThat(none).isNull(),
                                some -> assertThat(some).isInstanceOf(IOException.class));
            }
        }
        assertAlive(port);
    }

    @Test
    void slowSenderGets408AndIsDisconnected() throws Exception {
        int port = start(LIMITS.withTimeoutsMs(200, 60_000, 60_000));
        try (RawClient client = new RawClient(port)) {
            client.send("GET /healthz HT");

            Reply reply = client.reply();

            assertError(reply, 408, "not_applied");
            assertThat(client.ended()).isTrue();
        }
        assertAlive(port);
    }

    @Test
    void unfinishedBodyGets408() throws Exception {
        int port = start(LIMITS.withTimeoutsMs(200, 60_000, 60_000));
        try (RawClient client = new RawClient(port)) {
            client.send("POST /raft/key HTTP/1.1\r\nhost: x\r\ncontent-length: 100\r\n\r\nkey=");

            assertError(client.reply(), 408, "not_applied");
        }
    }

    @Test
    void idleConnectionIsClosed() throws Exception {
        int port = start(LIMITS.withTimeoutsMs(100, 150, 60_000));
        try (RawClient client = new RawClient(port)) {
            assertThat(client.ended()).isTrue();
        }
    }

    @Test
    void requestMayTakeLongerToServeThanToSend() throws Exception {
        int port = start(LIMITS.withTimeoutsMs(100, 200, 60_000));
        service.heldKey = "slow";
        try (RawClient client = new RawClient(port);
                RawClient idle = new RawClient(port)) {
            client.request("GET", "/raft/key?key=slow");
            assertThat(idle.ended()).isTrue(); // the watch has gone round meanwhile
            service.release.complete(null);

            assertThat(client.reply().status()).isEqualTo(200);
        }
    }

    @Test
    void connectionOverTheLimitEvictsAnIdleOneOrGets503() throws Exception {
        int port = start(LIMITS.withConnections(1));
        try (RawClient idle = new RawClient(port);
                RawClient busy = new RawClient(port)) {
            service.heldKey = "held";
            busy.request("GET", "/raft/key?key=held");
            assertThat(idle.ended()).as("idle, and in the way").isTrue();
            Awaitility.await().until(() -> service.held.get() == 1);
            try (RawClient refused = new RawClient(port)) {
                refused.request("GET", "/raft/key?key=a");
                Reply reply = refused.reply();
                assertError(reply, 503, "not_applied");
                assertThat(reply.headers()).containsKey("retry-after");
            }
            service.release.complete(null);
            assertThat(busy.reply().status()).isEqualTo(200);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"text/event-stream", "*/*"})
    void eventSourceOverTheConnectionLimitGetsItsErrorInAStream(String accept) throws Exception {
        int port = start(LIMITS.withConnections(1));
        try (RawClient busy = new RawClient(port)) {
            service.heldKey = "held";
            busy.request("GET", "/raft/key?key=held");
            Awaitility.await().until(() -> service.held.get() == 1);
            try (RawClient refused = new RawClient(port)) {
                refused.send("GET /raft/watch?prefix=a HTTP/1.1\r\nhost: x\r\nlast-event-id: AQ\r\naccept: " + accept
                        + "\r\n\r\n");
                Reply reply = refused.reply();
                assertThat(reply.status() + " " + new String(reply.body(), StandardCharsets.UTF_8))
                        .startsWith(accept.equals("*/*") ? "503 {" : "200 id: AQ\nevent: error\n")
                        .contains("connections are in use");
                assertThat(refused.ended()).isTrue();
            }
            service.release.complete(null);
        }
    }

    @Test
    void inFlightRequestIsAnsweredBeforeTheServerStops() throws Exception {
        HttpServer server = HttpServer.start(address(0), 1, LIMITS, service);
        try (RawClient client = new RawClient(server.port())) {
            service.heldKey = "held";
            client.request("GET", "/raft/key?key=held");
            Awaitility.await().until(() -> service.held.get() == 1);
            CompletableFuture<Void> closed = CompletableFuture.runAsync(server::close);
            Awaitility.await().until(() -> !isListening(server.port()));
            service.release.complete(null);
            assertThat(client.reply().status()).isEqualTo(200);
            closed.join();
        }
    }

    /** A client that sends one request after the other has nearly always sent one that the server has not read. */
    @Test
    void busyClientGetsConnectionCloseOnShutdown() throws Exception {
        HttpServer server = HttpServer.start(address(0), 1, LIMITS, service);
        try (RawClient client = new RawClient(server.port())) {
            client.request("GET", "/healthz");
            Reply reply = client.reply();
            CompletableFuture<Void> closed = CompletableFuture.runAsync(server::close);
            while (!reply.headers().containsKey("connection")) {
                client.request("GET", "/healthz");
                reply = client.reply();
            }
            assertThat(reply.headers()).containsEntry("connection", "close");
            client.close();
            closed.join();
        }
    }

    private static boolean isListening(int port) {
        try (RawClient client = new RawClient(port)) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Acts like {@code ab -k}, which hangs unless the response confirms keep-alive. */
    @Test
    void http10ClientGetsAKeepAliveHeader() throws Exception {
        try (RawClient client = new RawClient(start(LIMITS))) {
            for (int i = 0; i < 2; i++) {
                client.send("GET /healthz HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n");
                Reply reply = client.reply();
                assertThat(reply.status()).isEqualTo(200);
                assertThat(reply.headers())
                        .containsEntry("connection", "keep-alive")
                        .containsKey("date");
            }
        }
    }

    @Test
    void missingOrRepeatedHostHeaderIsRejected() throws Exception {
        int port = start(LIMITS);
        for (String hosts : List.of("", "Host: a\r\nHost: b\r\n")) {
            try (RawClient client = new RawClient(port)) {
                client.send("GET /healthz HTTP/1.1\r\n" + hosts + "\r\n");
                assertError(client.reply(), 400, "not_applied");
            }
        }
    }

    @Test
    void misspeltOrUnencodedParameterIsRefused() throws Exception {
        try (RawClient client = new RawClient(start(LIMITS))) {
            client.request("GET", "/raft/key?key=k&synch=true");
            assertError(client.reply(), 400, "not_applied");
            client.request("POST", "/raft/key?key=k&val=R&D");
            Reply reply = client.reply();
            assertError(reply, 400, "not_applied");
            assertThat(reply.text()).contains("\\\"D\\\" is unknown").contains("percent-encoded");
            assertThat(service.values).isEmpty();
        }
    }

    @Test
    void addressInUseIsRefusedWithItsPort() throws Exception {
        int port = start(LIMITS);

        assertThat(catchThrowable(() -> HttpServer.start(address(port), 1, LIMITS, service)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(Integer.toString(port));
    }

    private int start(HttpLimits limits) throws IOException {
        HttpServer server = HttpServer.start(address(0), 1, limits, service);
        servers.add(server);
        return server.port();
    }

    private static InetSocketAddress address(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    private static void assertAlive(int port) throws IOException {
        assertThat(RawClient.once(port, "GET", "/healthz").status()).isEqualTo(200);
    }
}
