package io.flotilla.host.gateway;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The clients' share of a host's heap, for their frames, requests and responses. It is smaller than the host's budget
 * for requests, so that peers keep a part. Each limit is checked before the bytes are added, so the largest message
 * always fits on an idle host. Thread safe.
 */
final class ClientMemory {
    /** A connection that holds at most this much may use the reserve, so that heavy clients cannot starve it. */
    private static final long LIGHT_BYTES = 16 << 10;

    private final long sharedBytes;
    private final long withReserveBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    ClientMemory(long maxBytesInMemory, int maxMessageBytes) {
        this.sharedBytes = maxBytesInMemory / 2;
        this.withReserveBytes = sharedBytes + sharedBytes / 4 + maxMessageBytes;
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

    /** The bytes of one connection. */
    final class Account {
        private final AtomicLong bytes = new AtomicLong();

        /** Counts a request or a large result, unless the connection or all clients are at their limit. */
        boolean tryAcquire(long more) {
            long held = bytes.get();
            long limit = held + more <= LIGHT_BYTES ? withReserveBytes : sharedBytes;
            if (held >= connectionBytes() || usedBytes.get() >= limit) {
                return false;
            }
            add(more);
            return true;
        }

        /**
         * Counts bytes that cannot be refused with an error: a frame, or a small response.
         *
         * @return false if the connection must be closed. The bytes are counted in any case
         */
        boolean add(long more) {
            long used = usedBytes.addAndGet(more);
            return bytes.addAndGet(more) <= LIGHT_BYTES || used <= 2 * withReserveBytes;
        }

        void release(long less) {
            bytes.addAndGet(-less);
            usedBytes.addAndGet(-less);
        }
    }
}
