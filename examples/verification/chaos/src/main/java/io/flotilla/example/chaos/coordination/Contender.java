package io.flotilla.example.chaos.coordination;

import io.flotilla.example.kv.client.KvClient;
import io.flotilla.example.kv.client.KvLock;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Competes for a lock. It sometimes closes its client while it holds the lock, which must then expire. */
record Contender(Supplier<KvClient> clients, LockHistory history, Findings findings, BooleanSupplier running) {
    private static final Duration TTL = Duration.ofSeconds(2);
    private static final int POLL_MS = 10;
    private static final int SHORT_HOLD_MS = 200;

    /** Holds the lock briefly, then for a time that can need renewals, and then until it is lost. */
    void compete(Random random) {
        KvClient client = clients.get();
        try {
            for (int i = random.nextInt(4); i >= 0; i--) {
                long holdMs = random.nextLong(i == 1 ? 2 * TTL.toMillis() : SHORT_HOLD_MS);
                try (KvLock lock = acquire(client)) {
                    if (lock == null) {
                        return;
                    }
                    if (i == 0) {
                        client.close();
                    }
                    hold(lock, i == 0 ? 2 * TTL.toMillis() : holdMs);
                }
            }
        } finally {
            client.close();
        }
    }

    /** Returns null if the run ends first. */
    private @Nullable KvLock acquire(KvClient client) {
        CompletableFuture<KvLock> pending = client.lock(history.name(), TTL);
        while (!pending.isDone() && running.getAsBoolean()) {
            Workers.pause(POLL_MS);
        }
        try {
            return pending.cancel(false) ? null : pending.join();
        } catch (CompletionException e) {
            findings.fail("the wait for " + history.name() + " ended with " + e.getCause());
            throw e;
        }
    }

    /** Reads the clock before it asks the lock, so that a pause of this thread cannot extend the period. */
    private void hold(KvLock lock, long holdMs) {
        long fromNs = System.nanoTime();
        if (!lock.isHeld()) {
            return;
        }
        long untilNs = fromNs;
        while (untilNs - fromNs < TimeUnit.MILLISECONDS.toNanos(holdMs)) {
            Workers.pause(POLL_MS);
            long nowNs = System.nanoTime();
            if (!lock.isHeld()) {
                findings.count(Findings.Counter.LOCKS_LOST);
                break;
            }
            untilNs = nowNs;
        }
        history.add(new LockHistory.Hold(lock.token(), fromNs, untilNs));
    }
}
