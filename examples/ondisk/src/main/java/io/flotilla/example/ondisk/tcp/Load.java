package io.flotilla.example.ondisk.tcp;

import io.flotilla.example.ondisk.node.Flags;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** A client's load: each of {@code threads} has {@code connections}, and each connection sends {@code requests}. */
record Load(int threads, int connections, int requests) {
    private static final int MAX_COUNT = 200;
    private static final int MAX_REQUESTS = 1_000_000;

    /** The work of one connection. */
    @FunctionalInterface
    interface ConnectionTask {
        void run(Socket socket, int connection) throws IOException;
    }

    static Load of(Flags flags) {
        return new Load(
                flags.number("threads", 1, MAX_COUNT),
                flags.number("connections", 1, MAX_COUNT),
                flags.number("requests", 1, MAX_REQUESTS));
    }

    long total() {
        return (long) threads * connections * requests;
    }

    /**
     * Opens all connections, spreading the threads over the servers, and then runs them concurrently. Returns the
     * elapsed nanoseconds.
     */
    long run(List<String> servers, ConnectionTask part) throws IOException, InterruptedException {
        List<Socket> sockets = new ArrayList<>();
        ExecutorService pool = Executors.newFixedThreadPool(threads * connections);
        try {
            for (int i = 0; i < threads * connections; i++) {
                sockets.add(connect(servers.get(i / connections % servers.size())));
            }
            long start = System.nanoTime();
            List<Future<?>> running = new ArrayList<>();
            for (int i = 0; i < sockets.size(); i++) {
                int connection = i;
                running.add(pool.submit(() -> {
                    part.run(sockets.get(connection), connection);
                    return null;
                }));
            }
            for (Future<?> each : running) {
                each.get();
            }
            return System.nanoTime() - start;
        } catch (ExecutionException e) {
            throw new IOException("a connection failed: " + e.getCause(), e);
        } finally {
            pool.shutdownNow();
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    private static Socket connect(String server) throws IOException {
        int colon = server.lastIndexOf(':');
        int port = Flags.number("the port of " + server, server.substring(colon + 1), 1, 65_535);
        try {
            Socket socket = new Socket(server.substring(0, Math.max(colon, 0)), port);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout((int) TcpServer.DEADLINE.toMillis());
            return socket;
        } catch (IOException e) {
            throw new IOException(server + " cannot be reached: " + e.getMessage(), e);
        }
    }
}
