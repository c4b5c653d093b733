package io.flotilla.shards.testkit;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A mock payment provider. It is slow, and loses its first answer to each request. Thread safe. */
final class Provider {
    static final long LIMIT_CENTS = 1_000;

    final Set<String> payments = ConcurrentHashMap.newKeySet();
    final Set<String> refunds = ConcurrentHashMap.newKeySet();
    private final Runnable delay;

    Provider(Runnable delay) {
        this.delay = delay;
    }

    /** Returns the payment; empty if it is declined. */
    Optional<String> charge(String idempotencyKey, long cents) throws IOException {
        if (cents > LIMIT_CENTS) {
            return Optional.empty();
        }
        record(payments, "payment-" + idempotencyKey);
        return Optional.of("payment-" + idempotencyKey);
    }

    void refund(String payment) throws IOException {
        record(refunds, payment);
    }

    private void record(Set<String> done, String payment) throws IOException {
        delay.run();
        if (done.add(payment)) {
            throw new IOException("the connection was reset");
        }
    }
}
