package io.flotilla.model;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A limit on bytes that many groups share, such as those of proposals or of received frames. Thread safe.
 */
public final class MemoryBudget {
    private final long limitBytes;
    private final AtomicLong lentBytes = new AtomicLong();

    public MemoryBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Lends {@code bytes}; false, and nothing is lent, if the limit does not allow that. */
    public boolean take(long bytes) {
        // Not add, look and take back: meanwhile others would be refused for what is refused here.
        long before = lentBytes.get();
        while (before + bytes <= limitBytes) {
            long found = lentBytes.compareAndExchange(before, before + bytes);
            if (found == before) {
                return true;
            }
            before = found;
        }
        return false;
    }

    /** Takes back what was lent. */
    public void give(long bytes) {
        lentBytes.addAndGet(-bytes);
    }

    /** Bytes lent now. */
    public long lentBytes() {
        return lentBytes.get();
    }

    public long limitBytes() {
        return limitBytes;
    }
}
