package io.flotilla.example.kv.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Outcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.transport.TSocket;
import org.apache.thrift.transport.TTransport;
import org.apache.thrift.transport.TTransportException;
import org.apache.thrift.transport.layered.TFramedTransport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes as processes, and stock Thrift clients in Java and Python: one store, whichever way and whichever node is
 * asked.
 */
@Tag("long")
@Tag("release")
class ThriftClusterTest {
    private static final int NODES = 3;
    private static final int PATIENCE_SECONDS = 90;
    private static final int HTTP_MS = 10_000;
    private static final Path MODULE = Path.of(System.getProperty("project.basedir", "."), "..");
    private static final Path PYTHON_CLIENT = MODULE.resolve("src/main/python/client.py");

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit before each test
    Path directory;

    private final List<NodeProcess> nodes = new ArrayList<>();
    private final List<Integer> thriftPorts = new ArrayList<>();

    @BeforeEach
    void startNodes() throws IOException {
        List<Integer> ports = Ports.nonEphemeral(3 * NODES);
        List<String> members = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            members.add("n" + i + "=127.0.0.1:" + ports.get(i));
        }
        for (int i = 0; i < NODES; i++) {
            int thriftPort = ports.get(2 * NODES + i);
            thriftPorts.add(thriftPort);
            nodes.add(new NodeProcess(
                            "n" + i, ports.get(NODES + i), ports.get(i), directory, String.join(",", members), 4)
                    .with("--thrift.port=" + thriftPort));
        }
        for (NodeProcess node : nodes) {
            node.start();
        }
        for (NodeProcess node : nodes) {
            node.awaitReady(PATIENCE_SECONDS);
        }
    }

    @AfterEach
    void endNodes() {
        nodes.forEach(NodeProcess::end);
    }

    @Test
    void keysAreTheSameOverHttpAndThriftOnEveryNodeAndThroughAKill() throws Exception {
        try (StockClient first = new StockClient(thriftPorts.get(0));
                StockClient second = new StockClient(thriftPorts.get(1));
                NodeClient http = new NodeClient(nodes.get(2).httpPort(), HTTP_MS)) {
            for (int i = 0; i < 20; i++) {
                String key = "clé-" + i;
                String encoded = "cl%C3%A9-" + i;
                long revision = first.store.put(bytes(key), bytes("over Thrift"));
                assertThat(http.get(encoded).text()).isEqualTo("over Thrift");
                assertThat(second.store.get(bytes(key), true).getRevision()).isEqualTo(revision);

                assertThat(http.put(encoded, "over HTTP".getBytes(UTF_8)).status())
                        .isEqualTo(200);
                assertThat(first.store.get(bytes(key), true).getValue()).isEqualTo("over HTTP".getBytes(UTF_8));
            }
            second.store.remove(bytes("clé-0"));
            assertThat(http.get("cl%C3%A9-0").status()).isEqualTo(404);

            nodes.get(2).kill();
            Awaitility.await()
                    .atMost(Duration.ofSeconds(PATIENCE_SECONDS))
                    .ignoreExceptionsInstanceOf(KeyValueException.class)
                    .until(() -> first.store.put(bytes("clé-1"), bytes("two are enough")) > 0);
            nodes.get(1).kill();
            KeyValueException alone = catchThrowableOfType(
                    KeyValueException.class, () -> first.store.put(bytes("clé-1"), bytes("one is not")));
            assertThat(alone.getOutcome()).isIn(Outcome.UNKNOWN, Outcome.NOT_APPLIED);
            assertThat(alone.getMessage()).isNotEmpty();
        }
    }

    @Test
    void pythonClientIsServed() throws Exception {
        assumeTrue(
                python("-c", "import thrift").code() == 0,
                "skipped: python3 has no package thrift; install it with `python3 -m pip install thrift`, or python3-thrift of Debian");

        Run client = python(PYTHON_CLIENT.toString(), thriftPorts.get(1).toString());
        assertThat(client).isEqualTo(new Run(0, "hello, world\n"));
        try (NodeClient http = new NodeClient(nodes.get(0).httpPort(), HTTP_MS)) {
            assertThat(http.get("greeting").text()).isEqualTo("hello, world");
        }

        Run refused = python("-c", """
                import sys
                from flotilla_kv import KeyValue, ttypes
                from thrift.protocol.TBinaryProtocol import TBinaryProtocol
                from thrift.transport import TSocket, TTransport
                transport = TTransport.TFramedTransport(TSocket.TSocket("127.0.0.1", int(sys.argv[1])))
                transport.open()
                store = KeyValue.Client(TBinaryProtocol(transport))
                try:
                    store.put(bytes([255]), b"")
                except ttypes.KeyValueException as e:
                    print(ttypes.Outcome._VALUES_TO_NAMES[e.outcome], e.message)
                print(store.get(b"nothing", True))
                """, thriftPorts.get(2).toString());
        assertThat(refused)
                .isEqualTo(new Run(0, "NOT_APPLIED the key is not UTF-8\nValue(value=None, revision=0, ttlMs=None)\n"));
    }

    /** The generated client on libthrift's own transports. */
    private static final class StockClient implements AutoCloseable {
        private final TTransport transport;
        final KeyValue.Client store;

        StockClient(int port) throws TTransportException {
            transport = new TFramedTransport(new TSocket("127.0.0.1", port, 30_000));
            transport.open();
            store = new KeyValue.Client(new TBinaryProtocol(transport));
        }

        @Override
        public void close() {
            transport.close();
        }
    }

    private record Run(int code, String output) {}

    private Run python(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("python3", "-B"));
        command.addAll(List.of(arguments));
        Path output = directory.resolve("python.txt");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment()
                .put("PYTHONPATH", MODULE.resolve("src/generated/python").toString());
        Process process;
        try {
            process = builder.start();
        } catch (IOException e) {
            return new Run(-1, "there is no python3");
        }
        try {
            assertThat(process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        return new Run(process.exitValue(), Files.readString(output));
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(UTF_8));
    }
}
