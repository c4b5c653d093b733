package io.flotilla.example.kv.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.FakeKvService;
import io.flotilla.example.kv.store.KvCommand;
import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Outcome;
import io.flotilla.example.kv.thrift.Value;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.stream.Stream;
import org.apache.thrift.protocol.TMessageType;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the replies to a stock client for valid calls, invalid arguments and store failures. */
class ThriftServerTest {
    private static final byte[] KEY = "a key, é".getBytes(UTF_8);

    private final FakeKvService service = new FakeKvService();

    @SuppressWarnings("NullAway.Init") // set before each test
    private ThriftServer server;

    @SuppressWarnings("NullAway.Init") // set before each test
    private StockClient client;

    @BeforeEach
    void start() throws Exception {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        server = ThriftServer.start(address, 2, ThriftLimits.DEFAULT, null, service);
        client = new StockClient(server.port());
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    @Test
    void valueThatWasPutIsReadWithItsRevision() throws Exception {
        byte[] any = {(byte) 0xff, 0, (byte) 0x80, 'x'};

        long revision = client.store.put(wrap(KEY), wrap(any));
        Value found = client.store.get(wrap(KEY), true);

        assertThat(found.getValue()).isEqualTo(any);
        assertThat(found.getRevision()).isEqualTo(revision).isEqualTo(1);
        assertThat(service.lastReadWasLinearizable).isTrue();
        client.store.get(wrap(KEY), false);
        assertThat(service.lastReadWasLinearizable).isFalse();
    }

    @Test
    void readWithoutItsFlagIsLinearizable() {
        // The server decodes a call into these, so an omitted field keeps the value that they begin with.
        assertThat(new KeyValue.get_args().isLinearizable()).isTrue();
        assertThat(new KeyValue.scan_args().isLinearizable()).isTrue();
    }

    @Test
    void absentKeyHasNoValueAndRevisionZeroAndAnEmptyValueIsOne() throws Exception {
        client.store.put(wrap(KEY), wrap(new byte[0]));
        assertThat(client.store.get(wrap(KEY), true).getValue()).isEmpty();

        client.store.remove(wrap(KEY));
        Value absent = client.store.get(wrap(KEY), true);
        assertThat(absent.isSetValue()).isFalse();
        assertThat(absent.getRevision()).isZero();
    }

    @Test
    void longestKeyAndValueFitAndALongerValueIsRefused() throws Exception {
        byte[] key = "k".repeat(KvCommand.MAX_KEY_BYTES).getBytes(UTF_8);
        client.store.put(wrap(key), wrap(new byte[KvCommand.MAX_VALUE_BYTES]));
        assertThat(client.store.get(wrap(key), true).getValue()).hasSize(KvCommand.MAX_VALUE_BYTES);

        assertRefused(
                () -> client.store.put(wrap(key), wrap(new byte[KvCommand.MAX_VALUE_BYTES + 1])),
                "at most " + KvCommand.MAX_VALUE_BYTES);
        assertThat(service.index).hasValue(1);
    }

    @Test
    void emptyOverlongOrNonUtf8KeyIsRefused() throws Exception {
        assertRefused(() -> client.store.put(wrap(new byte[] {(byte) 0xff}), wrap(KEY)), "the key is not UTF-8");
        assertRefused(() -> client.store.get(wrap(new byte[0]), true), "the key is empty");
        assertRefused(() -> client.store.remove(wrap(new byte[481])), "at most 480 are allowed");
        assertThat(service.index).hasValue(0);
    }

    @Test
    void argumentThatIsMissingIsNamed() throws Exception {
        try (RawClient raw = new RawClient(server.port())) {
            raw.call("get", 1, new KeyValue.get_args());
            KeyValue.get_result get = new KeyValue.get_result();
            get.read(raw.reply().body());
            assertThat(requireNonNull(get.getFailure()).getMessage()).isEqualTo("the key is missing");

            raw.call("put", 2, new KeyValue.put_args().setKey(KEY));
            KeyValue.put_result put = new KeyValue.put_result();
            put.read(raw.reply().body());
            assertThat(requireNonNull(put.getFailure()).getMessage())
                    .isEqualTo("the value is missing (an empty value is allowed)");
        }
    }

    @ParameterizedTest
    @MethodSource("failures")
    void storeFailureCarriesItsOutcomeAndMessage(RuntimeException thrown, Outcome outcome) throws Exception {
        service.failure = thrown;

        KeyValueException put = failure(() -> client.store.put(wrap(KEY), wrap(KEY)));
        KeyValueException get = failure(() -> client.store.get(wrap(KEY), true));

        assertThat(put.getOutcome()).isEqualTo(outcome);
        assertThat(put.getMessage()).contains(thrown.getMessage());
        assertThat(get.getOutcome()).as("a read never has an effect").isEqualTo(Outcome.NOT_APPLIED);
    }

    static Stream<Arguments> failures() {
        return Stream.of(
                Arguments.of(new FlotillaException.NoLeader(3), Outcome.NOT_APPLIED),
                Arguments.of(new FlotillaException.Busy("full"), Outcome.NOT_APPLIED),
                Arguments.of(
                        new FlotillaException.DeadlineExceeded(io.flotilla.Outcome.UNKNOWN, "late"), Outcome.UNKNOWN),
                Arguments.of(
                        new FlotillaException.LeadershipLost(io.flotilla.Outcome.APPLIED, "lost"), Outcome.APPLIED),
                Arguments.of(new IllegalStateException("surprise"), Outcome.UNKNOWN));
    }

    @Test
    void removalThatWasAppliedHasSucceededThoughItsAnswerIsLost() throws Exception {
        service.failure = new FlotillaException.LeadershipLost(io.flotilla.Outcome.APPLIED, "lost");
        client.store.remove(wrap(KEY));

        service.failure = new FlotillaException.Stopped(io.flotilla.Outcome.NOT_APPLIED, "stopping");
        assertRefused(() -> client.store.remove(wrap(KEY)), "stopping");
    }

    @Test
    void pipelinedCallsAreAnsweredInOrder() throws Exception {
        service.heldKey = "slow";
        try (RawClient raw = new RawClient(server.port())) {
            raw.call("put", 7, new KeyValue.put_args(wrap("slow".getBytes(UTF_8)), wrap(KEY)));
            raw.call("get", 8, new KeyValue.get_args(wrap("slow".getBytes(UTF_8)), false));
            raw.call("nonsense", 9, new KeyValue.get_args());
            raw.call("remove", 10, new KeyValue.remove_args(wrap(KEY)));
            raw.endOutput();
            client.store.put(wrap(KEY), wrap(KEY)); // others do not wait for it
            service.release.complete(null);

            for (int sequence = 7; sequence <= 10; sequence++) {
                RawClient.Reply reply = raw.reply();
                assertThat(reply.head().seqid).isEqualTo(sequence);
                assertThat(reply.head().type).isEqualTo(sequence == 9 ? TMessageType.EXCEPTION : TMessageType.REPLY);
                if (sequence == 8) {
                    KeyValue.get_result result = new KeyValue.get_result();
                    result.read(reply.body());
                    assertThat(requireNonNull(result.getSuccess()).getValue())
                            .as("what was put before")
                            .isEqualTo(KEY);
                }
            }
            assertThat(raw.ended()).isTrue();
        }
    }

    /** The client gets an error, the call has no effect, and the connection stays open. */
    private void assertRefused(ThrowingCallable call, String words) throws Exception {
        KeyValueException refused = failure(call);
        assertThat(refused.getOutcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(refused.getMessage()).contains(words);
    }

    private static KeyValueException failure(ThrowingCallable call) {
        return catchThrowableOfType(KeyValueException.class, call);
    }

    private static java.nio.ByteBuffer wrap(byte[] bytes) {
        return java.nio.ByteBuffer.wrap(bytes);
    }
}
