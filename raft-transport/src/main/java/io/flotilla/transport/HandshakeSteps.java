package io.flotilla.transport;

import static io.flotilla.transport.Unwatched.unwatched;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Runs the expensive steps of TLS handshakes on one separate thread, so that a flood of handshakes does not stall the
 * event loop. Each open connection has at most one step queued, so the connection limits bound the queue.
 *
 * <p>Outbound connections go first. Inbound ones are served round-robin by remote address, and newest first within an
 * address: under overload the oldest is evicted, so its step would probably be wasted. Thread safe.
 */
final class HandshakeSteps implements AutoCloseable {
    private final ExecutorService thread;
    /** Outbound connections with a queued step, in FIFO order. */
    private final Deque<Connection> dialled = new ArrayDeque<>();
    /** Inbound connections by remote address, in round-robin order. No queue is empty. */
    private final Map<InetAddress, Deque<Connection>> accepted = new LinkedHashMap<>();

    /** Whether the handshake thread is running a step, or is about to. */
    private boolean busy;

    /** The connection whose step is running, and the thread that runs it; null between steps. */
    private @Nullable Connection running;

    private @Nullable Thread runningThread;

    HandshakeSteps(String hostId) {
        this.thread = HelperThread.named("flotilla-tls-" + hostId);
    }

    /** The executor for one connection's steps. {@code remote} is null for an outbound connection. */
    Executor executorFor(Channel channel, @Nullable InetAddress remote) {
        Connection connection = new Connection(channel, remote);
        unwatched(channel.closeFuture().addListener((ChannelFutureListener) closed -> forget(connection)));
        return connection;
    }

    /** Runs another short task between two steps. Does nothing once closed. */
    synchronized void run(Runnable work) {
        if (!thread.isShutdown()) {
            thread.execute(work);
        }
    }

    /** The number of connections with a queued step. */
    synchronized int queuedCount() {
        return dialled.size() + accepted.values().stream().mapToInt(Deque::size).sum();
    }

    /** Discards the queued steps. */
    @Override
    public synchronized void close() {
        thread.shutdownNow();
    }

    private synchronized void add(Connection connection, Runnable step) {
        if (!connection.channel.isOpen()) {
            return;
        }
        connection.step = step;
        if (connection.remote == null) {
            dialled.addLast(connection);
        } else {
            accepted.computeIfAbsent(connection.remote, address -> new ArrayDeque<>())
                    .addLast(connection);
        }
        if (!busy) {
            scheduleNext();
        }
    }

    private synchronized void forget(Connection connection) {
        if (connection.equals(running) && runningThread != null) {
            runningThread.interrupt(); // see ManagerCalls
        }
        if (connection.remote == null) {
            dialled.remove(connection);
        } else {
            accepted.computeIfPresent(
                    connection.remote, (address, those) -> those.remove(connection) && those.isEmpty() ? null : those);
        }
    }

    private synchronized void scheduleNext() {
        busy = !thread.isShutdown() && !(dialled.isEmpty() && accepted.isEmpty());
        if (busy) {
            thread.execute(this::runNext);
        }
    }

    private void runNext() {
        try {
            Connection next = beginStep();
            if (next != null) {
                next.step.run();
            }
        } finally {
            endStep();
        }
    }

    private synchronized void endStep() {
        running = null;
        runningThread = null;
        Thread.interrupted(); // the interrupt was meant for that step
        scheduleNext();
    }

    private synchronized @Nullable Connection beginStep() {
        running = next();
        runningThread = Thread.currentThread();
        return running;
    }

    /** Returns the next connection to serve; null if all queued connections have closed. */
    private synchronized @Nullable Connection next() {
        if (!dialled.isEmpty() || accepted.isEmpty()) {
            return dialled.pollFirst();
        }
        Iterator<Map.Entry<InetAddress, Deque<Connection>>> turns =
                accepted.entrySet().iterator();
        Map.Entry<InetAddress, Deque<Connection>> turn = turns.next();
        InetAddress address = turn.getKey();
        Deque<Connection> those = turn.getValue();
        turns.remove();
        Connection newest = those.removeLast();
        if (!those.isEmpty()) {
            accepted.put(address, those); // moves the address to the end of the round-robin order
        }
        return newest;
    }

    private final class Connection implements Executor {
        private final Channel channel;
        private final @Nullable InetAddress remote;
        /** The latest step. Netty submits the next only after this one has run. */
        private Runnable step = () -> {};

        private Connection(Channel channel, @Nullable InetAddress remote) {
            this.channel = channel;
            this.remote = remote;
        }

        @Override
        public void execute(Runnable next) {
            add(this, next);
        }
    }
}
