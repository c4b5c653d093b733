package io.flotilla.example.kv.load;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.example.infrastructure.ChildJvm;
import io.flotilla.example.infrastructure.Ports;
import io.flotilla.example.kv.KvNode;
import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import io.flotilla.example.kv.thrift.Op;
import io.flotilla.example.kv.thrift.OpKind;
import io.flotilla.example.kv.thrift.Outcome;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.thrift.TApplicationException;
import org.apache.thrift.TException;
import org.apache.thrift.protocol.TBinaryProtocol;
import org.apache.thrift.transport.TSocket;
import org.apache.thrift.transport.layered.TFramedTransport;

/** A node in a process with the documented heap, which exits if that runs out, and requests for it. Thread safe. */
final class SmallNode implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofMinutes(2);
    static final int GROUPS = 32;

    private final List<Integer> ports = Ports.nonEphemeral(3);
    private final Path log;
    private final Process process;

    /** A call on a Thrift connection. */
    interface Call {
        void send(KeyValue.Client store) throws TException;
    }

    /** @param collector Serial or G1 */
    SmallNode(Path directory, String collector, String... flags) throws IOException {
        List<String> command = ChildJvm.command(
                KvNode.class,
                "-Xmx256m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:+Use" + collector + "GC",
                "-Xlog:gc:file=" + directory.resolve("gc.log"));
        if (collector.equals("Serial")) {
            command.add(1, "@src/dist/lib/serial.options"); // as the launchers do
        }
        command.addAll(List.of(
                "--host.id=n1",
                "--members=n1=127.0.0.1:" + ports.get(0),
                "--http.port=" + ports.get(1),
                "--thrift.port=" + ports.get(2),
                "--groups=" + GROUPS,
                "--data.dir=" + directory.resolve("data")));
        command.addAll(List.of(flags));
        log = directory.resolve("node.log");
        ProcessBuilder builder = new ProcessBuilder(command);
        // The tests measure this collector, so the user's options must not select another.
        builder.environment().keySet().removeAll(ChildJvm.OPTION_VARIABLES);
        process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    }

    /** Returns one key for each of the first groups. */
    static List<String> keys(String prefix, int groupCount) {
        KeyGroups groups = new KeyGroups(GROUPS, false);
        return IntStream.range(0, groupCount)
                .mapToObj(group -> Stream.iterate(0, i -> i + 1)
                        .map(i -> prefix + i)
                        .filter(key -> groups.groupOf(key.getBytes(UTF_8)) == group)
                        .findFirst()
                        .orElseThrow())
                .toList();
    }

    /** Returns the JSON of gets, without the brackets of the array. */
    static String jsonGets(List<String> keys) {
        return keys.stream().map(key -> "{\"get\":\"" + key + "\"}").collect(Collectors.joining(","));
    }

    static List<Op> thriftGets(List<String> keys) {
        return keys.stream().map(key -> new Op(OpKind.GET, bytes(key))).toList();
    }

    static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(ISO_8859_1));
    }

    int httpPort() {
        return ports.get(1);
    }

    /** Stores a value, given in ISO 8859-1, under each key. Waits for the node to start. */
    void fill(List<String> keys, String value) {
        keys.forEach(key -> awaitStatus(200, "POST", "/raft/key?key=" + key, "val=" + value));
    }

    void awaitStatus(int status, String method, String target, String body) {
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .failFast(this::assertAlive)
                .ignoreException(ConnectException.class)
                .until(() -> http(method, target, body) == status);
    }

    /** Sends a request, reads the whole response, and returns its status. */
    int http(String method, String target, String body) throws IOException {
        try (Socket socket = send(method, target, body)) {
            int status = status(socket);
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
            return status;
        }
    }

    /** Sends a request, and leaves its response unread. */
    Socket send(String method, String target, String body) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), httpPort());
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        String head = method + " " + target + " HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n"
                + "content-type: application/x-www-form-urlencoded\r\ncontent-length: " + body.length() + "\r\n\r\n";
        socket.getOutputStream().write(head.getBytes(ISO_8859_1));
        socket.getOutputStream().write(body.getBytes(ISO_8859_1));
        return socket;
    }

    static int status(Socket socket) throws IOException {
        String start = new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), ISO_8859_1);
        if (!start.matches("HTTP/1.1 \\d{3}")) {
            throw new IOException("the response starts with \"" + start + "\"");
        }
        return Integer.parseInt(start.substring("HTTP/1.1 ".length()));
    }

    /** Returns the HTTP status that corresponds to the result of a call. */
    int thrift(Call call) throws TException {
        try (TFramedTransport transport =
                new TFramedTransport(new TSocket("127.0.0.1", ports.get(2), (int) TIMEOUT.toMillis()))) {
            transport.open();
            call.send(new KeyValue.Client(new TBinaryProtocol(transport)));
            return 200;
        } catch (KeyValueException e) {
            if (e.isRetryable()) {
                return String.valueOf(e.getMessage()).contains("no memory left") ? 429 : 503;
            }
            return e.isHistoryGone() ? 410 : e.getOutcome() == Outcome.NOT_APPLIED ? 400 : 504;
        } catch (TApplicationException e) {
            return e.getType() == TApplicationException.INTERNAL_ERROR ? 503 : 400;
        }
    }

    void assertAlive() throws IOException {
        assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
    }

    void assertServing() throws IOException {
        awaitStatus(200, "POST", "/raft/key?key=after&val=1", "");
        awaitStatus(200, "GET", "/raft/keys?sync=true", "");
        awaitStatus(200, "GET", "/readyz", "");
        assertThat(Files.readString(log)).doesNotContain("OutOfMemoryError", "LEAK", "failed unexpectedly");
    }

    /** Fails with the node's log if the node has exited, which explains a closed connection. */
    @Override
    public void close() throws IOException {
        try {
            assertAlive();
        } finally {
            process.destroyForcibly().onExit().join();
        }
    }
}
