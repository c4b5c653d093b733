package io.flotilla.transport.internal;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The direct memory budget for the partial frames and send queues of client connections. At the limit, the connection
 * that holds most is evicted. Its bytes count as free at once, although its event loop frees them a little later.
 * Thread safe.
 */
public final class ClientMemory {
    private final long limitBytes;
    private final Set<Account> accounts = new LinkedHashSet<>();
    private long heldBytes;

    ClientMemory(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }

    public synchronized long heldBytes() {
        return heldBytes;
    }

    /** @param onEviction closes the connection. It runs on any thread, without a lock, and must not block */
    public synchronized Account open(Runnable onEviction) {
        Account account = new Account(onEviction);
        accounts.add(account);
        return account;
    }

    /** Returns whether the limit is exceeded. */
    private synchronized boolean add(Account account, long bytes) {
        if (!account.closed) {
            account.bytes += bytes;
            heldBytes += bytes;
        }
        return heldBytes > limitBytes;
    }

    /** Closes the largest account and returns it; null if the limit is kept. */
    private synchronized @Nullable Account evict() {
        if (heldBytes <= limitBytes) {
            return null;
        }
        Account largest = accounts.iterator().next();
        for (Account each : accounts) {
            largest = each.bytes > largest.bytes ? each : largest;
        }
        close(largest);
        return largest;
    }

    private synchronized void close(Account account) {
        if (accounts.remove(account)) {
            account.closed = true;
            heldBytes -= account.bytes;
        }
    }

    /** The memory of one connection. */
    public final class Account {
        private final Runnable onEviction;
        private long bytes;
        private volatile boolean closed;

        private Account(Runnable onEviction) {
            this.onEviction = onEviction;
        }

        /** Reserves bytes, or returns them if negative. Returns false if this account is closed, now or earlier. */
        public boolean change(long difference) {
            if (add(this, difference)) {
                for (Account evicted = evict(); evicted != null; evicted = evict()) {
                    evicted.onEviction.run();
                }
            }
            return !closed;
        }

        /** Returns all bytes. Later changes are ignored. */
        public void close() {
            ClientMemory.this.close(this);
        }
    }
}
