package io.flotilla.integration.client;

import io.flotilla.LogEntry;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;

/** A subscriber that records the index of each command. */
final class Commands implements Flow.Subscriber<LogEntry> {
    final Queue<Long> indexes = new ConcurrentLinkedQueue<>();
    final CompletableFuture<Throwable> error = new CompletableFuture<>();

    Commands(Flow.Publisher<LogEntry> publisher) {
        publisher.subscribe(this);
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(LogEntry entry) {
        indexes.add(entry.index());
    }

    @Override
    public void onError(Throwable cause) {
        error.complete(cause);
    }

    @Override
    public void onComplete() {}
}
