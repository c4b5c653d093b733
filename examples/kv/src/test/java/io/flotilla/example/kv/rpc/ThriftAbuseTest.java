package io.flotilla.example.kv.rpc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.flotilla.example.kv.FakeKvService;
import io.flotilla.example.kv.server.ClientTimeouts;
import io.flotilla.example.kv.thrift.KeyValue;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.thrift.TApplicationException;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.protocol.TCompactProtocol;
import org.apache.thrift.protocol.TField;
import org.apache.thrift.protocol.TList;
import org.apache.thrift.protocol.TMessage;
import org.apache.thrift.protocol.TMessageType;
import org.apache.thrift.protocol.TProtocol;
import org.apache.thrift.protocol.TType;
import org.apache.thrift.transport.TMemoryBuffer;
import org.apache.thrift.transport.TSocket;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Misbehaving clients get a typed error with a message, without affecting other clients. */
@Tag("slow")
class ThriftAbuseTest {
    private static final ThriftLimits LIMITS = ThriftLimits.DEFAULT;
    private static final byte[] KEY = "k".getBytes(UTF_8);

    private final FakeKvService service = new FakeKvService();
    private final List<ThriftServer> servers = new ArrayList<>();

    @AfterEach
    void stop() {
        servers.forEach(ThriftServer::close);
    }

    /** Where the next call begins is known: the connection goes on. */
    @ParameterizedTest(name = "{0}")
    @MethodSource("badCalls")
    void badCallIsAnsweredWithItsNumberAndTheNextOneIsServed(String what, byte[] message, int type, String words)
            throws Exception {
        int port = start(LIMITS);
        try (RawClient client = new RawClient(port)) {
            client.send(RawClient.frame(message));
            client.call("get", 6, new KeyValue.get_args(ByteBuffer.wrap(KEY), true));

            RawClient.Reply refused = client.reply();
            assertThat(refused.head().seqid).isEqualTo(5);
            assertError(refused, type, words);
            assertThat(client.reply().head()).isEqualTo(new TMessage("get", TMessageType.REPLY, 6));
        }
        assertThat(service.index).hasValue(0);
    }

    static Stream<Arguments> badCalls() throws Exception {
        int unreadable = TApplicationException.PROTOCOL_ERROR;
        byte[] whole = put("put", TMessageType.CALL, protocol -> {});
        return Stream.of(
                Arguments.of("unknown method", put("steal", TMessageType.CALL, p -> {}), 1, "no method \"steal\""),
                Arguments.of(
                        "long name",
                        put("x".repeat(9999), TMessageType.CALL, p -> {}),
                        1,
                        "xxx…\"; valid methods: get"),
                Arguments.of("a reply", put("put", TMessageType.REPLY, p -> {}), 2, "type 2 is not supported"),
                Arguments.of("cut", Arrays.copyOf(whole, whole.length - 3), unreadable, "truncated"),
                Arguments.of("two calls", Arrays.copyOf(whole, whole.length + 9), unreadable, "9 trailing bytes"),
                Arguments.of("nested", put("put", TMessageType.CALL, ThriftAbuseTest::nest), unreadable, "depth"),
                Arguments.of(
                        "a list of 2 billion",
                        put("put", TMessageType.CALL, ThriftAbuseTest::announce),
                        unreadable,
                        "truncated"),
                Arguments.of(
                        "2 GiB of text",
                        put("put", TMessageType.CALL, p -> text(p, Integer.MAX_VALUE)),
                        unreadable,
                        "truncated"),
                Arguments.of(
                        "text of -1", put("put", TMessageType.CALL, p -> text(p, -1)), unreadable, "Negative length"));
    }

    private static byte[] put(String method, byte type, RawClient.Writing more) throws Exception {
        return RawClient.message(protocol -> {
            protocol.writeMessageBegin(new TMessage(method, type, 5));
            more.to(protocol);
            new KeyValue.put_args(ByteBuffer.wrap(KEY), ByteBuffer.wrap(KEY)).write(protocol);
        });
    }

    private static void nest(TProtocol protocol) throws org.apache.thrift.TException {
        for (int depth = 0; depth < 100_000; depth++) {
            protocol.writeFieldBegin(new TField("", TType.STRUCT, (short) 9));
        }
    }

    private static void announce(TProtocol protocol) throws org.apache.thrift.TException {
        protocol.writeFieldBegin(new TField("", TType.LIST, (short) 9));
        protocol.writeListBegin(new TList(TType.STRUCT, Integer.MAX_VALUE));
    }

    private static void text(TProtocol protocol, int length) throws org.apache.thrift.TException {
        protocol.writeFieldBegin(new TField("", TType.STRING, (short) 1));
        protocol.writeI32(length);
    }

    /** The start of the next call cannot be found, so the connection is closed. */
    @ParameterizedTest(name = "{0}")
    @MethodSource("strangers")
    void nonThriftInputIsRefusedAndTheServerStaysUp(String what, byte[] bytes, String words) throws Exception {
        int port = start(LIMITS);
        try (RawClient client = new RawClient(port)) {
            client.send(bytes);

            assertError(client.reply(), TApplicationException.PROTOCOL_ERROR, words);
            assertThat(client.ended()).isTrue();
        }
        assertAlive(port);
    }

    static Stream<Arguments> strangers() throws Exception {
        TMemoryBuffer lax = new TMemoryBuffer(64);
        new TBinaryProtocol(lax, false, false).writeMessageBegin(new TMessage("get", TMessageType.CALL, 1));
        TMemoryBuffer compact = new TMemoryBuffer(64);
        new TCompactProtocol(compact).writeMessageBegin(new TMessage("get", TMessageType.CALL, 1));
        return Stream.of(
                Arguments.of(
                        "HTTP", "GET /readyz HTTP/1.1\r\n\r\n".getBytes(ISO_8859_1), "1195725856 bytes is outside"),
                Arguments.of("TLS", new byte[] {0x16, 3, 1, 2, 0, 1, 0, 1}, "same TLS setting"),
                Arguments.of("no bytes", new byte[4], "a frame of 0 bytes"),
                Arguments.of("4 GiB", new byte[] {-1, -1, -1, -1}, "a frame of 4294967295 bytes"),
                Arguments.of("one byte", RawClient.frame(new byte[1]), "strict binary protocol"),
                Arguments.of("not strict", RawClient.frame(bytes(lax)), "strict binary protocol"),
                Arguments.of("compact", RawClient.frame(bytes(compact)), "strict binary protocol"));
    }

    private static byte[] bytes(TMemoryBuffer buffer) {
        return Arrays.copyOf(buffer.getArray(), buffer.length());
    }

    @Test
    void unframedClientGetsAnErrorThatNamesFramedTransport() throws Exception {
        int port = start(LIMITS);
        try (TSocket socket = new TSocket("127.0.0.1", port, 30_000)) {
            socket.open();
            KeyValue.Client unframed = new KeyValue.Client(new TBinaryProtocol(socket));

            TApplicationException refused =
                    catchThrowableOfType(TApplicationException.class, () -> unframed.get(ByteBuffer.wrap(KEY), true));
            assertThat(refused).hasMessageContaining("wrap the socket in TFramedTransport");
            assertThat(refused.getType()).isEqualTo(TApplicationException.INVALID_TRANSFORM);
        }
        assertAlive(port);
    }

    @Test
    void serverSurvivesRandomBytes() throws Exception {
        int port = start(LIMITS);
        Random random = new Random(20_261);
        for (int round = 0; round < 50; round++) {
            byte[] bytes = new byte[1 + random.nextInt(3000)];
            random.nextBytes(bytes);
            try (RawClient client = new RawClient(port)) {
                client.send(round % 2 == 0 ? RawClient.frame(bytes) : bytes);
                assertThat(catchThrowable(
                                () -> assertThat(client.reply().head().type).isEqualTo(TMessageType.EXCEPTION)))
                        .satisfiesAnyOf(
                                none -> assertThat(none).isNull(),
                                some -> assertThat(some).isInstanceOf(IOException.class));
            }
        }
        assertAlive(port);
    }

    @Test
    void slowSendersTimeOutAndDoNotBlockOthers() throws Exception {
        int port = start(LIMITS.withTimeouts(new ClientTimeouts(300, 60_000, 60_000)));
        List<RawClient> slow = new ArrayList<>();
        try {
            for (int i = 0; i < 20; i++) {
                slow.add(new RawClient(port));
                slow.get(i).send(new byte[] {0, 0, 1, 0, (byte) 0x80});
            }
            assertAlive(port);
            for (RawClient client : slow) {
                assertError(client.reply(), TApplicationException.PROTOCOL_ERROR, "did not arrive within 300 ms");
                assertThat(client.ended()).isTrue();
            }
        } finally {
            for (RawClient client : slow) {
                client.close();
            }
        }
    }

    @Test
    void clientThatNeverReadsIsDisconnectedAndDoesNotBlockOthers() throws Exception {
        int port = start(LIMITS.withTimeouts(new ClientTimeouts(2_000, 4_000, 500)));
        int calls = 60;
        try (RawClient client = new RawClient(port);
                RawClient idle = new RawClient(port)) {
            client.call("put", 0, new KeyValue.put_args(ByteBuffer.wrap(KEY), ByteBuffer.wrap(new byte[1_000_000])));
            client.reply();
            for (int i = 1; i <= calls; i++) {
                client.call("get", i, new KeyValue.get_args(ByteBuffer.wrap(KEY), false));
            }
            assertAlive(port);
            assertThat(idle.ended()).as("the watch has gone round").isTrue();

            int answered = 0;
            Throwable end = null;
            while (end == null && answered <= calls) {
                end = catchThrowable(client::reply);
                answered++;
            }
            assertThat(end).isInstanceOfAny(EOFException.class, SocketException.class);
        }
        assertAlive(port);
    }

    @Test
    void callMayTakeLongerToServeThanToSend() throws Exception {
        int port = start(LIMITS.withTimeouts(new ClientTimeouts(100, 200, 60_000)));
        service.heldKey = "k";
        try (RawClient client = new RawClient(port);
                RawClient idle = new RawClient(port)) {
            client.call("get", 1, new KeyValue.get_args(ByteBuffer.wrap(KEY), true));
            assertThat(idle.ended()).isTrue(); // the watch has gone round meanwhile
            service.release.complete(null);

            assertThat(client.reply().head().seqid).isEqualTo(1);
        }
    }

    @Test
    void stockClientOverTheConnectionLimitGetsAnError() throws Exception {
        int port = start(LIMITS.withConnections(1));
        service.heldKey = "k";
        try (StockClient first = new StockClient(port)) {
            first.store.send_get(ByteBuffer.wrap(KEY), true);
            Awaitility.await().until(() -> service.held.get() == 1);
            try (StockClient second = new StockClient(port)) {
                assertThat(catchThrowable(() -> second.store.get(ByteBuffer.wrap(KEY), true)))
                        .isInstanceOf(TApplicationException.class)
                        .hasMessageContaining("all 1 connections are in use");
            }
            service.release.complete(null);
            first.store.recv_get();
        }
    }

    @Test
    void idleConnectionIsClosedWhenSlotsRunOut() throws Exception {
        int port = start(LIMITS.withConnections(1));
        try (RawClient idle = new RawClient(port)) {
            idle.call("get", 1, new KeyValue.get_args(ByteBuffer.wrap(KEY), true));
            idle.reply();
            assertAlive(port);
            assertThat(idle.ended()).isTrue();
        }
    }

    @Test
    void idleConnectionHasNoTimeout() throws Exception {
        assertThat(LIMITS.timeouts().idleMs()).isEqualTo(ClientTimeouts.UNLIMITED);
        int port = start(LIMITS.withTimeouts(new ClientTimeouts(300, ClientTimeouts.UNLIMITED, 300)));
        try (StockClient idle = new StockClient(port);
                RawClient slow = new RawClient(port)) {
            slow.send(new byte[1]);
            assertError(slow.reply(), TApplicationException.PROTOCOL_ERROR, "within 300 ms"); // the timers have fired
            assertThat(idle.store.get(ByteBuffer.wrap(KEY), true).isSetValue()).isFalse();
        }
    }

    @Test
    void onewayMessagesGetNoReplyAndHaveNoEffect() throws Exception {
        try (RawClient client = new RawClient(start(LIMITS))) {
            for (int i = 0; i < 2_000; i++) {
                client.send(RawClient.frame(put(i % 2 == 0 ? "put" : "unknown", TMessageType.ONEWAY, p -> {})));
            }
            client.call("get", 6, new KeyValue.get_args(ByteBuffer.wrap(KEY), true));
            assertThat(client.reply().head()).isEqualTo(new TMessage("get", TMessageType.REPLY, 6));
            client.send(RawClient.frame(Arrays.copyOf(put("put", TMessageType.ONEWAY, p -> {}), 2_000_000)));
            assertThat(client.ended()).isTrue();
        }
        assertThat(service.index).hasValue(0);
    }

    @Test
    void oversizedCallIsRefusedWithItsNameAndSequenceId() throws Exception {
        try (RawClient client = new RawClient(start(LIMITS))) {
            client.call("put", 9, new KeyValue.put_args(ByteBuffer.wrap(KEY), ByteBuffer.allocate(2_000_000)));
            RawClient.Reply reply = client.reply();
            assertThat(reply.head()).isEqualTo(new TMessage("put", TMessageType.EXCEPTION, 9));
            assertError(reply, TApplicationException.PROTOCOL_ERROR, "outside the allowed range");
        }
    }

    @Test
    void addressInUseIsRefusedWithItsPort() throws Exception {
        int port = start(LIMITS);

        assertThat(catchThrowable(() -> ThriftServer.start(address(port), 1, LIMITS, null, service)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("Thrift cannot listen on")
                .hasMessageContaining(Integer.toString(port));
    }

    private int start(ThriftLimits limits) throws IOException {
        ThriftServer server = ThriftServer.start(address(0), 1, limits, null, service);
        servers.add(server);
        return server.port();
    }

    private static InetSocketAddress address(int port) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    private static void assertError(RawClient.Reply reply, int type, String words) throws Exception {
        TApplicationException error = reply.error();
        assertThat(error).hasMessageContaining(words);
        assertThat(error.getType()).isEqualTo(type);
    }

    private static void assertAlive(int port) throws Exception {
        try (StockClient client = new StockClient(port)) {
            client.store.get(ByteBuffer.wrap("other".getBytes(UTF_8)), true);
        }
    }
}
