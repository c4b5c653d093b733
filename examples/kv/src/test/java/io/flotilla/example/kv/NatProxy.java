package io.flotilla.example.kv;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** A TCP proxy on loopback that can lose its connections silently, like a NAT that restarts. */
final class NatProxy implements AutoCloseable {
    private final ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AtomicInteger accepted = new AtomicInteger();
    /** The connections up to this number drop all data. */
    private volatile int forgotten;

    NatProxy(int targetPort) throws IOException {
        var unused = threads.submit(() -> {
            while (!server.isClosed()) {
                Socket near = server.accept();
                Socket far = new Socket(InetAddress.getLoopbackAddress(), targetPort);
                sockets.addAll(List.of(near, far));
                int number = accepted.incrementAndGet();
                var unusedOut = threads.submit(() -> copy(number, near, far));
                var unusedBack = threads.submit(() -> copy(number, far, near));
            }
            return true;
        });
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    int acceptedCount() {
        return accepted.get();
    }

    void forgetConnections() {
        forgotten = accepted.get();
    }

    private boolean copy(int number, Socket from, Socket to) throws IOException {
        try (from;
                to) {
            byte[] buffer = new byte[8_192];
            for (int size; (size = from.getInputStream().read(buffer)) > 0; ) {
                if (number > forgotten) {
                    to.getOutputStream().write(buffer, 0, size);
                }
            }
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
        threads.shutdownNow();
    }
}
