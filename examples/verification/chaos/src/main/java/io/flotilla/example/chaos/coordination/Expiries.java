package io.flotilla.example.chaos.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.example.chaos.Deployment;
import io.flotilla.example.kv.client.KvClient;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Writes new keys with a TTL, renews or clears some TTLs, and waits for the deletions. Thread safe. */
record Expiries(KvClient client, ChangeLog log, Findings findings, BooleanSupplier running) {
    private static final String VALUE = "x";
    private static final Duration WAIT = Duration.ofSeconds(1);

    /** An acknowledged put. Its TTL cannot have started before it was sent. */
    record Lease(String key, long revision, long sentNs, Duration ttl) {
        void checkAbsentAt(long nowNs, Findings findings) {
            if (nowNs - sentNs < ttl.toNanos()) {
                findings.fail(key + " expired early: after " + TimeUnit.NANOSECONDS.toMillis(nowNs - sentNs)
                        + " ms, with a TTL of " + ttl.toMillis() + " ms");
            }
            findings.count(Findings.Counter.EXPIRIES);
        }
    }

    void expire(Random random) {
        awaitExpiry(put(newKey("ttl/", random), 0, randomTtl(random)));
    }

    /** The first timer must not delete the renewed key. */
    void renew(Random random) {
        Lease first = put(newKey("ttl/", random), 0, randomTtl(random));
        Workers.pause(random.nextLong(first.ttl.toMillis()));
        Lease renewed = put(first.key, first.revision, first.ttl.plus(WAIT));
        findings.count(Findings.Counter.TTLS_RENEWED);
        awaitExpiry(renewed);
    }

    /** A put without a TTL must cancel the timer. */
    void clear(Random random) {
        Lease first = put(newKey("cleared/", random), 0, randomTtl(random));
        long revision =
                client.putIf(first.key, VALUE.getBytes(UTF_8), first.revision).join();
        Change cleared = new Change(first.key, VALUE, revision);
        log.acknowledged(cleared);
        checkKept(
                cleared,
                client.awaitChange(first.key, revision, first.ttl.plus(WAIT))
                        .join()
                        .getRevision(),
                findings);
        client.remove(first.key).join();
    }

    static void checkKept(Change cleared, long foundRevision, Findings findings) {
        if (foundRevision != cleared.revision()) {
            findings.fail("the TTL was cleared by " + cleared + ", but the key now has revision " + foundRevision);
        }
        findings.count(Findings.Counter.TTLS_CLEARED);
    }

    static void checkAllExpired(List<Change> store, Findings findings) {
        store.stream()
                .filter(item -> Keys.mustExpire(item.key()))
                .forEach(item -> findings.fail(item + " never expired"));
    }

    private Lease put(String key, long ifRevision, Duration ttl) {
        long sentNs = System.nanoTime();
        long revision =
                client.putIf(key, VALUE.getBytes(UTF_8), ifRevision, ttl).join();
        log.acknowledged(new Change(key, VALUE, revision));
        return new Lease(key, revision, sentNs, ttl);
    }

    /** A key that outlasts this wait is left to the final check. */
    private void awaitExpiry(Lease lease) {
        Workers.await(() -> {
            boolean absent =
                    client.awaitChange(lease.key, lease.revision, WAIT).join().getRevision() == 0;
            if (absent) {
                lease.checkAbsentAt(System.nanoTime(), findings);
            }
            return absent || !running.getAsBoolean();
        });
    }

    private static String newKey(String kind, Random random) {
        return Keys.of(random.nextInt(Deployment.GROUPS), kind + Long.toHexString(random.nextLong()));
    }

    /** One in four can be long enough to outlast a failover. */
    private static Duration randomTtl(Random random) {
        return Duration.ofMillis(100 + random.nextInt(random.nextInt(4) == 0 ? 6_000 : 1_500));
    }
}
