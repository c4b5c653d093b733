package io.flotilla.example.ondisk.tcp;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves frames in order, with a thread per connection. It closes a connection that is too slow to send a frame or to
 * read a response.
 */
final class TcpServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TcpServer.class);

    /**
     * The timeout for receiving a frame, including idle time, and for sending its response. It exceeds the delays of a
     * busy machine.
     */
    static final Duration DEADLINE = Duration.ofSeconds(20);

    private static final int MAX_CONNECTIONS = 200;
    private static final int BUFFER_BYTES = 5 * 1024;

    private final long deadlineNs;
    private final ServerSocket listening;
    private final UnaryOperator<byte[]> handler;
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();

    /**
     * Listens on a loopback port; 0 selects a free one.
     *
     * @param handler the handler; it may block, must be thread safe and must not throw
     */
    TcpServer(int port, Duration deadline, UnaryOperator<byte[]> handler) throws IOException {
        this.deadlineNs = deadline.toNanos();
        this.handler = handler;
        listening = new ServerSocket();
        try {
            listening.setReuseAddress(true);
            listening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), MAX_CONNECTIONS);
        } catch (IOException e) {
            listening.close();
            throw new IOException("cannot listen on port " + port + ": " + e.getMessage(), e);
        }
        start("tcp-accept", this::accept);
        start("tcp-deadlines", this::closeTimedOut);
        LOG.info("listening on 127.0.0.1:{}", port());
    }

    int port() {
        return listening.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        listening.close();
        connections.forEach(Connection::close);
    }

    private void accept() {
        while (!listening.isClosed()) {
            try {
                Connection connection = new Connection(listening.accept());
                if (connections.size() < MAX_CONNECTIONS) {
                    connections.add(connection);
                    start("tcp-connection", connection::serve);
                } else {
                    LOG.warn("refused a connection: {} are open", MAX_CONNECTIONS);
                    connection.close();
                }
            } catch (IOException e) {
                if (!listening.isClosed()) {
                    LOG.warn("failed to accept a connection: {}", e.getMessage());
                }
            }
        }
    }

    private void closeTimedOut() {
        while (!listening.isClosed()) {
            connections.stream().filter(Connection::hasTimedOut).forEach(Connection::close);
            java.util.concurrent.locks.LockSupport.parkNanos(deadlineNs / 10);
        }
    }

    private static void start(String name, Runnable work) {
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        thread.start();
    }

    private final class Connection {
        private final Socket socket;

        /** When the server started to wait for the client; 0 while it handles a frame. */
        private volatile long waitingSinceNs = System.nanoTime();

        Connection(Socket socket) {
            this.socket = socket;
        }

        void serve() {
            try (socket) {
                socket.setTcpNoDelay(true);
                DataInputStream in =
                        new DataInputStream(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
                OutputStream out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
                for (byte[] frame = Frame.read(in); frame != null; frame = Frame.read(in)) {
                    waitingSinceNs = 0;
                    byte[] answer = handler.apply(frame);
                    waitingSinceNs = System.nanoTime();
                    Frame.write(out, answer);
                    out.flush();
                }
            } catch (IOException e) {
                LOG.info(
                        "closed a connection: {}",
                        hasTimedOut() ? "timed out waiting for a complete frame" : e.getMessage());
            } finally {
                connections.remove(this);
            }
        }

        boolean hasTimedOut() {
            long since = waitingSinceNs;
            return since != 0 && System.nanoTime() - since > deadlineNs;
        }

        void close() {
            try {
                socket.close();
            } catch (IOException e) {
                LOG.debug("failed to close a socket: {}", e.getMessage());
            }
        }
    }
}
