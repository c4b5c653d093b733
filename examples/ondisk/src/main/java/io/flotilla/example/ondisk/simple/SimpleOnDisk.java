package io.flotilla.example.ondisk.simple;

import io.flotilla.example.ondisk.node.DiskNode;
import io.flotilla.example.ondisk.node.Flags;
import io.flotilla.example.ondisk.node.HttpFailure;
import io.flotilla.example.ondisk.node.HttpFront;
import io.flotilla.example.ondisk.node.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A node of the counter service, with its HTTP routes. */
public final class SimpleOnDisk implements AutoCloseable {
    private static final String USAGE = """
            -node N -port N [-dir ./raftdata-simpleondisk] [-ip 127.0.0.1] [-base-raft-port 34000] [-insecure false]
              -node            this node: 10000, 10001 or 10002
              -port            HTTP port
              -base-raft-port  Raft port of node 10000; node 10001 uses the next port, and so on
              -insecure true   allows plaintext when -ip is not a loopback address""";

    private static final List<Long> GROUPS = List.of(234_000L, 234_100L, 234_200L);
    private static final int FIRST_NODE = 10_000;
    private static final int NODES = 3;
    private static final int MAX_PORT = 65_535;

    private final DiskNode node;
    private final HttpFront http;

    private SimpleOnDisk(DiskNode node, HttpFront http) {
        this.node = node;
        this.http = http;
    }

    /** Serves until SIGTERM or SIGINT. */
    public static void main(String[] arguments) {
        Program.serve(arguments, USAGE, all -> {
            Flags flags = Flags.parse(
                    all,
                    Map.of(
                            "node", "",
                            "port", "",
                            "dir", "./raftdata-simpleondisk",
                            "ip", "127.0.0.1",
                            "base-raft-port", "34000",
                            "insecure", "false"));
            int port = flags.number("port", 0, MAX_PORT);
            return start(settings(flags), flags.text("ip"), port);
        });
    }

    private static DiskNode.Settings settings(Flags flags) {
        int firstPort = flags.number("base-raft-port", 1, MAX_PORT - NODES + 1);
        Map<Long, String> peers = new TreeMap<>();
        for (int i = 0; i < NODES; i++) {
            peers.put((long) FIRST_NODE + i, flags.text("ip") + ":" + (firstPort + i));
        }
        return new DiskNode.Settings(
                "simpleondisk",
                flags.number("node", FIRST_NODE, FIRST_NODE + NODES - 1),
                peers,
                GROUPS,
                Path.of(flags.text("dir")),
                Boolean.parseBoolean(flags.text("insecure")));
    }

    /**
     * Starts a node; requests fail until their group has a leader.
     *
     * @param port the HTTP port; 0 selects a free one
     */
    static SimpleOnDisk start(DiskNode.Settings settings, String ip, int port) throws IOException {
        DiskNode node = DiskNode.start(settings, CounterMachine::new);
        try {
            return new SimpleOnDisk(node, HttpFront.start(ip, port, routes(node)));
        } catch (IOException | RuntimeException e) {
            node.close();
            throw e;
        }
    }

    private static Map<String, HttpFront.Route> routes(DiskNode node) {
        return Map.of(
                "GET /msimpleraft/key",
                        request -> {
                            Object counter = node.read(request.unsigned("hashKey"), request.text("key"), true);
                            if (counter == null) {
                                throw new HttpFailure(404, "not found: " + request.text("key"));
                            }
                            return counter;
                        },
                "POST /msimpleraft/key",
                        request -> {
                            String val = Long.toUnsignedString(request.unsigned("val"));
                            node.write(
                                    request.unsigned("hashKey"),
                                    new CounterMachine.Add(request.text("key"), val).encode());
                            return "OK";
                        });
    }

    int port() {
        return http.port();
    }

    @Override
    public void close() {
        http.close();
        node.close();
    }
}
