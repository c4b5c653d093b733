package io.flotilla.model.internal;

import java.util.concurrent.atomic.AtomicLong;

/** A byte limit shared by many groups, for example for proposals or received frames. Thread safe. */
public final class MemoryBudget {
    private final long limitBytes;
    private final AtomicLong reservedBytes = new AtomicLong();

    public MemoryBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Reserves {@code bytes}. Returns false, and reserves nothing, if that would exceed the limit. */
    public boolean tryReserve(long bytes) {
        // Adding first and then undoing would make concurrent reservations fail needlessly.
        long before = reservedBytes.get();
        while (before + bytes <= limitBytes) {
            long found = reservedBytes.compareAndExchange(before, before + bytes);
            if (found == before) {
                return true;
            }
            before = found;
        }
        return false;
    }

    /** Reserves {@code bytes} that are already in use, even beyond the limit. */
    public void overdraw(long bytes) {
        reservedBytes.addAndGet(bytes);
    }

    /** Releases a reservation. */
    public void release(long bytes) {
        reservedBytes.addAndGet(-bytes);
    }

    /** The bytes that are reserved now. */
    public long reservedBytes() {
        return reservedBytes.get();
    }

    public long limitBytes() {
        return limitBytes;
    }
}
