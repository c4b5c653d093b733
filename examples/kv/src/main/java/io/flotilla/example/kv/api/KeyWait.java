package io.flotilla.example.kv.api;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.store.KvValue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Waits until a key's revision differs from a given one. */
public final class KeyWait {
    /** Thousands of waits can end at once, so a larger value is read within the node's memory limit for watches. */
    private static final int SMALL_VALUE_BYTES = 2048;

    private final KvService service;
    private final Watch watch;
    private final byte[] key;
    private final long revision;
    private final long deadlineNs;
    private final CompletableFuture<KvValue> result = new CompletableFuture<>();

    private KeyWait(KvService service, Watch watch, byte[] key, long revision, Duration wait) {
        this.service = service;
        this.watch = watch;
        this.key = key;
        this.revision = revision;
        this.deadlineNs = System.nanoTime() + wait.toNanos();
    }

    /**
     * Returns a linearizable read of the key, as soon as its revision differs or {@code wait} has passed.
     *
     * @param owner receives the watch on the key, and must close it
     */
    public static CompletableFuture<KvValue> start(
            KvService service, Consumer<Watch> owner, byte[] key, long revision, Duration wait) {
        Watch watch = service.watch(new KeyFilter(key, true), null);
        owner.accept(watch);
        KeyWait waiter = new KeyWait(service, watch, key, revision, wait);
        waiter.readAfter(watch.start());
        return waiter.result;
    }

    private CompletableFuture<KvValue> read() {
        return service.getIfSmall(key, true, SMALL_VALUE_BYTES)
                .thenCompose(small -> small.map(CompletableFuture::completedFuture)
                        .orElseGet(() -> watch.withReservedMemory(() -> service.get(key, true))));
    }

    /** The watch starts before the first read, so a change between two reads is not missed. */
    private void readAfter(CompletableFuture<Watch.Burst> event) {
        var unused = event.thenCompose(burst -> read()).whenComplete((value, failure) -> {
            long leftNs = deadlineNs - System.nanoTime();
            if (failure != null) {
                result.completeExceptionally(
                        Failure.unwrap(failure) instanceof HistoryGoneException
                                ? new FlotillaException.Unavailable(
                                        Outcome.NOT_APPLIED,
                                        "this node fell behind the key's group; repeat the request",
                                        failure)
                                : failure);
            } else if (value.revision() != revision || leftNs <= 0) {
                result.complete(value);
            } else {
                readAfter(watch.next(Duration.ofNanos(leftNs)));
            }
        });
    }
}
