package io.flotilla.example.infrastructure;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP proxy for the connections from one node to another, with a latency and a bandwidth. It can be cut (traffic
 * stalls but connections stay open, as when packets are dropped), delay data, or reset connections in mid-stream.
 * Thread safe; its daemon threads end with {@link #close}.
 */
public final class Link implements AutoCloseable {
    private static final int BUFFER_BYTES = 64 * 1024;
    private static final int CONNECT_TIMEOUT_MS = 2_000;
    private static final long POLL_NS = 2_000_000;

    private final String name;
    private final int target;
    private final long latencyNs;
    private final List<Line> lines;
    private final ServerSocket server;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private volatile boolean cut;
    private volatile long delayNs;
    private volatile boolean reset;
    private volatile boolean refusing;
    private volatile boolean closed;

    /**
     * Starts to listen.
     *
     * @param port the loopback port that the source node connects to
     * @param target the port of the target node
     */
    Link(String name, int port, int target, long latencyNs, List<Line> lines) throws IOException {
        this.name = name;
        this.latencyNs = latencyNs;
        this.lines = lines;
        this.target = target;
        server = new ServerSocket(port, 64, InetAddress.getLoopbackAddress());
        start("accept", this::accept);
    }

    /**
     * Listens on an ephemeral port, and adds no delay. That may be a port which {@link Ports#free} returned and nobody
     * has bound yet, so choose the nodes' ports with {@link Ports#nonEphemeral}.
     */
    public static Link to(int target) throws IOException {
        return to(target, 0);
    }

    /** As {@link #to(int)}, with a latency in each direction. */
    public static Link to(int target, int latencyMs) throws IOException {
        return new Link("to " + target, 0, target, latencyMs * 1_000_000L, List.of());
    }

    /** The link's name, such as {@code n1->n2}. */
    public String name() {
        return name;
    }

    /** The loopback port that the source node connects to. */
    public int port() {
        return server.getLocalPort();
    }

    public boolean isCut() {
        return cut;
    }

    /** Stalls all data and new connections until {@link #heal}. */
    public void cut() {
        cut = true;
    }

    /** Delays each chunk of data by this long. The delays add up. */
    public void slow(long delayMs) {
        delayNs = delayMs * 1_000_000;
    }

    /** Resets each open connection halfway through its next chunk of data. */
    public void reset() {
        reset = true;
    }

    /** Closes all connections, and every new one until {@link #heal}. */
    public void refuse() {
        refusing = true;
        open.forEach(Link::close);
    }

    /** Clears all faults. */
    public void heal() {
        refusing = false;
        reset = false;
        delayNs = 0;
        cut = false;
    }

    @Override
    public void close() {
        closed = true;
        close(server);
        open.forEach(Link::close);
    }

    private void accept() {
        while (!closed) {
            try {
                Socket near = server.accept();
                open.add(near);
                start("connect", () -> connect(near));
            } catch (IOException e) {
                return; // the link was closed
            }
        }
    }

    private void connect(Socket near) {
        Socket far = new Socket();
        open.add(far);
        try {
            awaitNotCut();
            if (refusing) {
                throw new IOException("the link refuses connections");
            }
            near.setTcpNoDelay(true);
            far.setTcpNoDelay(true);
            far.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), target), CONNECT_TIMEOUT_MS);
            start("back", () -> pump(far, near));
            pump(near, far);
        } catch (IOException e) {
            drop(near, far); // the target is down, so the source sees its connection close
        }
    }

    private void pump(Socket from, Socket to) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try (OutputStream out = delayed(to.getOutputStream())) {
            InputStream in = from.getInputStream();
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                long delay = delayNs;
                if (delay > 0) {
                    LockSupport.parkNanos(delay);
                }
                awaitNotCut();
                if (reset && count > 1) {
                    out.write(buffer, 0, count / 2);
                    from.setSoLinger(true, 0);
                    to.setSoLinger(true, 0);
                    break;
                }
                out.write(buffer, 0, count);
            }
        } catch (IOException e) {
            // one side has closed; the other is closed below
        } finally {
            drop(from, to);
        }
    }

    private OutputStream delayed(OutputStream out) {
        if (latencyNs == 0 && lines.isEmpty()) {
            return out;
        }
        DelayedOutput delayed = new DelayedOutput(out, latencyNs, lines);
        start("deliver", delayed);
        return delayed;
    }

    private void awaitNotCut() throws IOException {
        while (cut) {
            if (closed) {
                throw new IOException("the link is closed");
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }

    private void drop(Socket a, Socket b) {
        close(a);
        close(b);
        open.remove(a);
        open.remove(b);
    }

    private void start(String what, Runnable task) {
        Thread thread = new Thread(task, "link " + name + " " + what);
        thread.setDaemon(true);
        thread.start();
    }

    private static void close(AutoCloseable each) {
        try {
            each.close();
        } catch (Exception e) {
            return; // the socket is no longer needed
        }
    }
}
