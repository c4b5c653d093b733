package io.flotilla.fleet;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** Records the signals of one subscription. */
public final class RecordingSubscriber<T> implements Flow.Subscriber<T> {
    public final List<T> items = new ArrayList<>();

    @Nullable
    public Throwable error;

    public Runnable afterItem = () -> {};

    private final long initialDemand;
    private Flow.@Nullable Subscription subscription;

    public RecordingSubscriber(Flow.Publisher<T> publisher, long initialDemand) {
        this.initialDemand = initialDemand;
        publisher.subscribe(this);
    }

    public Flow.Subscription subscription() {
        return Objects.requireNonNull(subscription);
    }

    @Override
    public void onSubscribe(Flow.Subscription started) {
        subscription = started;
        if (initialDemand != 0) {
            started.request(initialDemand);
        }
    }

    @Override
    public void onNext(T item) {
        items.add(item);
        afterItem.run();
    }

    @Override
    public void onError(Throwable cause) {
        error = cause;
    }

    @Override
    public void onComplete() {
        error = new AssertionError("a subscription never completes");
    }
}
