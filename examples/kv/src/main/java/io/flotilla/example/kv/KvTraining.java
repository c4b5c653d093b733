package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.KvConfigReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Briefly runs a single node and sends it typical requests, so that {@code -XX:ArchiveClassesAtExit} archives the
 * classes that a node loads. Nodes start faster with that class data sharing (CDS) archive.
 */
final class CdsTrainingRun {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(20);
    private static final long PAUSE_MS = 20;

    private CdsTrainingRun() {}

    /** @param args a scratch data directory */
    public static void main(String[] args) throws Exception {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        KvConfig config = KvConfigReader.read(List.of(
                "--host.id=n1",
                "--members=n1=127.0.0.1:" + port,
                "--http.port=0",
                "--data.dir=" + Path.of(args[0]).toAbsolutePath()));
        try (KvNode node = KvNode.start(config)) {
            long startNs = System.nanoTime();
            while (!send(node, "GET /readyz").startsWith("HTTP/1.1 200")) {
                if (System.nanoTime() - startNs > TIMEOUT_NS) {
                    throw new IOException("the node did not become ready: " + send(node, "GET /readyz"));
                }
                Thread.sleep(PAUSE_MS);
            }
            for (String request : List.of(
                    "POST /raft/key?key=k&val=v",
                    "GET /raft/key?key=k&sync=true",
                    "GET /raft/key?key=k&raw=true",
                    "DELETE /raft/key?key=k",
                    "GET /raft/info")) {
                String answer = send(node, request);
                if (!answer.startsWith("HTTP/1.1 200")) {
                    throw new IOException(request + " returned " + answer);
                }
            }
        }
    }

    private static String send(KvNode node, String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.httpPort())) {
            socket.getOutputStream()
                    .write((request + " HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n").getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }
}
