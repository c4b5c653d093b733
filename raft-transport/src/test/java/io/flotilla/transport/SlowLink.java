package io.flotilla.transport;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A TCP proxy that limits the rate of each connection, in each direction. */
final class SlowLink implements AutoCloseable {
    private static final int PACKET_BYTES = 1_400;
    /** One accepts, and each direction of a connection blocks one. */
    private static final int THREADS = 5;

    private final ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(THREADS);
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final long bytesPerSecond;

    SlowLink(String target, long bytesPerSecond) throws IOException {
        this.bytesPerSecond = bytesPerSecond;
        HostAddress to = HostAddress.parse(target);
        var unused = threads.submit(() -> {
            while (!server.isClosed()) {
                Socket near = server.accept();
                Socket far = new Socket(to.host(), to.port());
                sockets.addAll(List.of(near, far));
                forward(near, far);
                forward(far, near);
            }
            return true;
        });
    }

    String address() {
        return "127.0.0.1:" + server.getLocalPort();
    }

    /** Passes one packet per interval, until either socket fails. */
    private void forward(Socket from, Socket to) throws IOException {
        to.setTcpNoDelay(true);
        byte[] packet = new byte[PACKET_BYTES];
        long intervalNs = PACKET_BYTES * 1_000_000_000L / bytesPerSecond;
        var unused = threads.scheduleWithFixedDelay(() -> copy(from, to, packet), 0, intervalNs, TimeUnit.NANOSECONDS);
    }

    private static void copy(Socket from, Socket to, byte[] packet) {
        try {
            int size = from.getInputStream().read(packet);
            if (size < 0) {
                to.close();
                throw new EOFException();
            }
            to.getOutputStream().write(packet, 0, size);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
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
