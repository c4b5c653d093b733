package io.flotilla.example.kv.server;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Orders the expensive steps of TLS handshakes, so that some handshakes finish under overload. In FIFO order each would
 * wait behind all others twice, and all would time out together.
 *
 * <p>Handshakes that have begun go first. New ones are served as on the Raft port: round-robin by remote address, so
 * that a probe does not wait behind clients, and newest first within an address, because the oldest is about to time
 * out or be evicted. Each open connection has at most one step queued. Thread safe.
 */
final class HandshakeQueue {
    private final Executor thread;
    private final Deque<Connection> begun = new ArrayDeque<>();

    /** The connections that wait for their first step, in round-robin order of their addresses. No queue is empty. */
    private final Map<InetAddress, Deque<Connection>> waiting = new LinkedHashMap<>();

    /** Whether the thread is running a step, or is about to. */
    private boolean busy;

    HandshakeQueue(Executor thread) {
        this.thread = thread;
    }

    /** Returns the executor for the steps of one connection. Closing the connection discards its queued step. */
    Executor executorFor(Channel channel, InetAddress remote) {
        Connection connection = new Connection(channel, remote);
        var unused = channel.closeFuture().addListener(closed -> remove(connection));
        return step -> add(connection, step);
    }

    private synchronized void add(Connection connection, Runnable step) {
        if (!connection.channel.isOpen()) {
            return;
        }
        connection.step = step;
        if (connection.hasBegun) {
            begun.addLast(connection);
        } else {
            waiting.computeIfAbsent(connection.remote, address -> new ArrayDeque<>())
                    .addLast(connection);
        }
        if (!busy) {
            scheduleNext();
        }
    }

    private synchronized void remove(Connection connection) {
        if (connection.step == null) {
            return;
        }
        begun.remove(connection);
        waiting.computeIfPresent(
                connection.remote, (address, queue) -> queue.remove(connection) && queue.isEmpty() ? null : queue);
    }

    private synchronized void scheduleNext() {
        busy = !begun.isEmpty() || !waiting.isEmpty();
        if (busy) {
            thread.execute(this::runNext);
        }
    }

    private void runNext() {
        try {
            Runnable step = takeNext();
            if (step != null) {
                step.run();
            }
        } finally {
            scheduleNext();
        }
    }

    /** Returns null if all queued connections have closed. */
    private synchronized @Nullable Runnable takeNext() {
        Connection next = begun.isEmpty() && !waiting.isEmpty() ? takeNewestOfNextAddress() : begun.pollFirst();
        if (next == null) {
            return null;
        }
        Runnable step = next.step;
        next.step = null;
        next.hasBegun = true;
        return step;
    }

    private Connection takeNewestOfNextAddress() {
        Deque<Connection> queue = waiting.values().iterator().next();
        Connection newest = queue.removeLast();
        waiting.remove(newest.remote);
        if (!queue.isEmpty()) {
            waiting.put(newest.remote, queue); // moves the address to the end of the order
        }
        return newest;
    }

    /** Guarded by the queue's lock. */
    private static final class Connection {
        final Channel channel;
        final InetAddress remote;
        boolean hasBegun;

        /** Null unless the connection is queued. */
        @Nullable
        Runnable step;

        Connection(Channel channel, InetAddress remote) {
            this.channel = channel;
            this.remote = remote;
        }
    }
}
