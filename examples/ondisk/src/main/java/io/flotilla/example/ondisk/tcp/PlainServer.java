package io.flotilla.example.ondisk.tcp;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.ondisk.ThriftBytes;
import io.flotilla.example.ondisk.node.Flags;
import io.flotilla.example.ondisk.node.Program;
import io.flotilla.example.ondisk.thrift.RaftAttribute;
import java.io.IOException;
import java.time.Duration;

/**
 * The baseline without Raft. It decodes and discards attributes, and responds with {@code done} or the decoding error.
 */
public final class PlainServer {
    private static final String USAGE = "[port, 25701 by default]";
    private static final int MAX_PORT = 65_535;

    private PlainServer() {}

    /** Serves until SIGTERM or SIGINT. */
    public static void main(String[] arguments) {
        Program.serve(arguments, USAGE, all -> {
            String port = all.isEmpty() ? "25701" : all.get(0);
            return start(Flags.number("the port", port, 0, MAX_PORT));
        });
    }

    static TcpServer start(int port) throws IOException {
        return start(port, TcpServer.DEADLINE);
    }

    static TcpServer start(int port, Duration deadline) throws IOException {
        return new TcpServer(port, deadline, PlainServer::handle);
    }

    private static byte[] handle(byte[] frame) {
        try {
            ThriftBytes.decode(frame, new RaftAttribute());
            return "done".getBytes(UTF_8);
        } catch (IllegalArgumentException e) {
            return String.valueOf(e.getMessage()).getBytes(UTF_8);
        }
    }
}
