package io.flotilla.host.gateway;

import io.flotilla.request.ResultBudget;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The clients' share of a host's heap, for their frames, requests and responses. It is smaller than the host's budget
 * for requests, so that peers keep a part. Each limit is checked before the bytes are added, so the largest message
 * always fits on an idle host. Thread safe.
 *
 * <p>One name may use all of the memory, because the processes of an application share a name. But the bytes above its
 * share count only against names that also exceed theirs. So one name cannot make this host refuse another.
 */
final class GatewayMemory {
    /** A connection that holds at most this much may use the reserve, so that heavy clients cannot starve it. */
    private static final long LIGHT_BYTES = 16 << 10;

    /** For results that cannot be computed again. Peers have their own, which no slow client can fill. */
    final ResultBudget largeResults;

    private final long sharedBytes;
    private final long withReserveBytes;
    private final long nameShareBytes;
    private final AtomicLong usedBytes = new AtomicLong();
    /** As {@link #usedBytes}, without the bytes by which names exceed their share. */
    private final AtomicLong withinSharesBytes = new AtomicLong();
    /** The names that have a connection or hold bytes. Guarded by itself. */
    private final Map<String, Name> names = new TreeMap<>();

    GatewayMemory(long maxBytesInMemory, int maxMessageBytes) {
        this.largeResults = new ResultBudget(maxBytesInMemory);
        this.sharedBytes = maxBytesInMemory / 2;
        this.withReserveBytes = sharedBytes + sharedBytes / 4 + maxMessageBytes;
        this.nameShareBytes = sharedBytes / 4 * 3;
    }

    /** The bytes of requests that a client should have in flight at most. The rest of its limit is for responses. */
    long windowBytes() {
        return connectionBytes() / 4 * 3;
    }

    long usedBytes() {
        return usedBytes.get();
    }

    private long connectionBytes() {
        return sharedBytes / 2;
    }

    /** The bytes of all connections of one client name. */
    private static final class Name {
        final String text;
        final AtomicLong bytes = new AtomicLong();
        /** The accounts that are open or hold bytes. Guarded by {@link GatewayMemory#names}. */
        int accounts;

        Name(String text) {
            this.text = text;
        }
    }

    /** The bytes of one connection. */
    final class Account {
        // All of these are guarded by this.
        private long bytes;
        /** Null before the handshake, and once the account is closed and empty. */
        private @Nullable Name name;

        private boolean closed;

        /** Counts the bytes of this connection as those of a client name. Call it once. */
        synchronized void assignTo(String client) {
            long held = bytes;
            count(-held);
            synchronized (names) {
                Name shared = names.computeIfAbsent(client, Name::new);
                shared.accounts++;
                name = shared;
            }
            count(held);
            leaveNameIfDone();
        }

        /** Counts a request or a large result, unless the connection or all clients are at their limit. */
        synchronized boolean tryAcquire(long more) {
            long limit = bytes + more <= LIGHT_BYTES ? withReserveBytes : sharedBytes;
            if (bytes >= connectionBytes() || competingBytes() >= limit) {
                return false;
            }
            count(more);
            return true;
        }

        /**
         * Counts bytes that cannot be refused with an error: a frame, or a small response.
         *
         * @return false if the connection must be closed. The bytes are counted in any case
         */
        synchronized boolean add(long more) {
            count(more);
            return bytes <= LIGHT_BYTES || competingBytes() <= 2 * withReserveBytes;
        }

        synchronized void release(long less) {
            count(-less);
            leaveNameIfDone();
        }

        /** Requests that still run count against the name until they end, so that reconnecting gains nothing. */
        synchronized void close() {
            closed = true;
            leaveNameIfDone();
        }

        /** The bytes of all clients that count against this connection. */
        private long competingBytes() {
            return name != null && name.bytes.get() >= nameShareBytes ? usedBytes.get() : withinSharesBytes.get();
        }

        private void count(long change) {
            bytes += change;
            usedBytes.addAndGet(change);
            if (name == null) {
                withinSharesBytes.addAndGet(change);
            } else {
                long after = name.bytes.addAndGet(change);
                withinSharesBytes.addAndGet(Math.min(after, nameShareBytes) - Math.min(after - change, nameShareBytes));
            }
        }

        private void leaveNameIfDone() {
            if (closed && bytes == 0 && name != null) {
                synchronized (names) {
                    if (--name.accounts == 0) {
                        names.remove(name.text);
                    }
                }
                name = null;
            }
        }
    }
}
