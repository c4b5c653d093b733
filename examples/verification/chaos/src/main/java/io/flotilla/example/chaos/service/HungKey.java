package io.flotilla.example.chaos.service;

import java.io.IOException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Lets one entity's handler hang again and again beside the other load, and repeats its call meanwhile. Each hang must
 * take effect once. The hangs end, because a run checks that a settled cluster shows no problem. Thread safe.
 */
final class HungKey {
    /** Longer than the 10 s after which a key counts as hung. */
    private static final long HANG_MS = 15_000;
    /** Health shows a hung key, so frequent hangs would weaken {@link HealthWatch}. */
    private static final long BETWEEN_MS = 45_000;

    private static final long LAST_HANG_TIMEOUT_MS = 90_000;
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ServiceCluster cluster;
    private final Thread thread = new Thread(this::run, "hung-key");
    private volatile boolean finishing;
    private volatile boolean closed;
    private volatile boolean wasNamed;
    private volatile @Nullable String violation;

    HungKey(ServiceCluster cluster) {
        this.cluster = cluster;
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    /** Call it on a settled cluster. If faults have cut all hangs short, it runs another. */
    void finish() throws IOException, InterruptedException {
        finishing = true;
        thread.join(LAST_HANG_TIMEOUT_MS);
        if (violation != null) {
            throw new IOException(violation);
        } else if (thread.isAlive()) {
            throw new IOException(
                    wasNamed ? "the hung key has not returned" : "no call of the hung key has failed with its name");
        }
    }

    void close() {
        closed = true;
    }

    private void run() {
        for (int number = 1; !closed && !(finishing && wasNamed); number++) {
            long untilMs = System.currentTimeMillis() + HANG_MS;
            while (!closed && !attempt(number, untilMs)) {
                LockSupport.parkNanos(PAUSE_NS);
            }
            while (!closed && !finishing && System.currentTimeMillis() < untilMs + BETWEEN_MS) {
                LockSupport.parkNanos(PAUSE_NS);
            }
        }
    }

    private boolean attempt(int number, long untilMs) {
        Lock unpaused = cluster.calls().readLock();
        unpaused.lock();
        try {
            int hangs = cluster.store().keys().hang("hang-" + number, untilMs).join();
            if (hangs != number) {
                violation = "hang " + number + " of the hung key has answered " + hangs;
            }
            return true;
        } catch (CompletionException e) {
            if (String.valueOf(e.getMessage()).contains("\"sleeper/hung\"")) {
                wasNamed = true;
            }
            return false;
        } finally {
            unpaused.unlock();
        }
    }
}
