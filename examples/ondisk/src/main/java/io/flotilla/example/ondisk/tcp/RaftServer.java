package io.flotilla.example.ondisk.tcp;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.FlotillaException;
import io.flotilla.example.ondisk.OnDiskRaft;
import io.flotilla.example.ondisk.ThriftBytes;
import io.flotilla.example.ondisk.node.DiskNode;
import io.flotilla.example.ondisk.node.Flags;
import io.flotilla.example.ondisk.node.Program;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
import io.flotilla.example.ondisk.thrift.ReadArgument;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

/** A node of the attribute store that is written and read over TCP. Listens once every group has a leader. */
public final class RaftServer implements AutoCloseable {
    private static final String USAGE = """
            nodeID tcpPort [directory, ./raftdata-tcp by default]
              the nodes are 10000, 10001 and 10002; the client expects them on the ports 25700, 25800 and 25900""";

    private static final Map<Long, String> PEERS =
            Map.of(10_000L, "127.0.0.1:54000", 10_001L, "127.0.0.1:54100", 10_002L, "127.0.0.1:54200");
    static final List<Long> GROUPS = LongStream.range(250_000, 250_010).boxed().toList();
    private static final int MAX_PORT = 65_535;

    private final OnDiskRaft raft;
    private final TcpServer server;

    private RaftServer(OnDiskRaft raft, int port) throws IOException {
        this.raft = raft;
        this.server = new TcpServer(port, TcpServer.DEADLINE, this::handle);
    }

    /** Serves until SIGTERM or SIGINT. */
    public static void main(String[] arguments) {
        Program.serve(arguments, USAGE, all -> {
            if (all.size() < 2 || all.size() > 3) {
                throw new IllegalArgumentException("two or three arguments are needed, not " + all.size());
            }
            long node = Flags.number("nodeID", all.get(0), 1, MAX_PORT);
            int port = Flags.number("tcpPort", all.get(1), 0, MAX_PORT);
            Path directory = Path.of(all.size() > 2 ? all.get(2) : "./raftdata-tcp");
            return start(new DiskNode.Settings("tcp-benchmark", node, PEERS, GROUPS, directory, false), port);
        });
    }

    static RaftServer start(DiskNode.Settings settings, int port) throws IOException, InterruptedException {
        OnDiskRaft raft = OnDiskRaft.start(settings);
        try {
            return new RaftServer(raft, port);
        } catch (IOException e) {
            raft.close();
            throw e;
        }
    }

    int port() {
        return server.port();
    }

    @Override
    public void close() throws IOException {
        server.close();
        raft.close();
    }

    private byte[] handle(byte[] frame) {
        Message request = new Message("", new byte[0]);
        try {
            request = Message.decode(frame);
            return request.response(Message.OK, perform(request)).encode();
        } catch (IllegalArgumentException | FlotillaException e) {
            return request.response(
                            Message.FAILED, String.valueOf(e.getMessage()).getBytes(UTF_8))
                    .encode();
        }
    }

    private byte[] perform(Message request) {
        switch (request.command()) {
            case "upsert" -> raft.upsert(ThriftBytes.decode(request.payload(), new RaftAttribute()));
            case "delete" -> raft.delete(ThriftBytes.decode(request.payload(), new RaftAttribute()));
            case "read" -> {
                ReadArgument wanted = ThriftBytes.decode(request.payload(), new ReadArgument());
                String key = String.valueOf(wanted.getKey());
                byte[] found = raft.read(key, wanted.getHashKey(), wanted.isSync());
                if (found == null) {
                    throw new IllegalArgumentException("not found: " + key);
                }
                return found;
            }
            default ->
                throw new IllegalArgumentException("the command \"" + request.command()
                        + "\" is unknown; valid commands: read, upsert and delete");
        }
        return new byte[0];
    }
}
