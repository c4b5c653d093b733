package io.flotilla.example.ondisk.tcp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.example.ondisk.OnDiskRaft;
import io.flotilla.example.ondisk.ThriftBytes;
import io.flotilla.example.ondisk.node.ThreeNodes;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
import io.flotilla.example.ondisk.thrift.ReadArgument;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three whole nodes, written and read over TCP. */
@Tag("slow")
class RaftServerTest {
    @Test
    void clientWritesAreReadableAtEveryNode(@TempDir Path directory) throws Exception {
        try (var nodes = new ThreeNodes<>(directory, RaftServer.GROUPS, settings -> RaftServer.start(settings, 0))) {
            List<String> servers = IntStream.range(0, 3)
                    .mapToObj(i -> "127.0.0.1:" + nodes.get(i).port())
                    .toList();

            // A busy machine may change leaders in the middle of a run, which fails some writes.
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> RaftClient.run(servers, new Load(6, 1, 20), 1), run -> run.errors() == 0);

            RaftAttribute first = new RandomAttributes(1).next();
            ReadArgument wanted = new ReadArgument(OnDiskRaft.keyOf(first), first.getAttrID(), true);
            for (int i = 0; i < 3; i++) {
                byte[] found = ask(nodes.get(i), "read", ThriftBytes.encode(wanted));
                assertThat((char) found[0]).isEqualTo(Message.OK);
                RaftAttribute read =
                        ThriftBytes.decode(java.util.Arrays.copyOfRange(found, 1, found.length), new RaftAttribute());
                assertThat(read.setTimestamp(0)).isEqualTo(first.deepCopy().setTimestamp(0));
            }
            refusesWhatCannotBe(nodes.get(0));
        }
    }

    private static void refusesWhatCannotBe(RaftServer server) throws IOException {
        assertThat(words(server, "read", ThriftBytes.encode(new ReadArgument("k", 1, true))))
                .isEqualTo("0not found: k");
        assertThat(words(server, "increment", new byte[0])).startsWith("0the command \"increment\" is unknown");
        assertThat(words(server, "upsert", new byte[] {1, 2}))
                .startsWith("02 bytes are not a valid Thrift RaftAttribute");
        assertThat(words(server, "upsert", ThriftBytes.encode(new RaftAttribute())))
                .isEqualTo("0AttrName is missing");
    }

    private static String words(RaftServer server, String command, byte[] payload) throws IOException {
        return new String(ask(server, command, payload), UTF_8);
    }

    private static byte[] ask(RaftServer server, String command, byte[] payload) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            Frame.write(socket.getOutputStream(), new Message(command, payload).encode());
            byte[] frame = Frame.read(new DataInputStream(socket.getInputStream()));
            Message answer = Message.decode(frame == null ? new byte[0] : frame);
            assertThat(answer.command()).isEqualTo(command);
            return answer.payload();
        }
    }
}
