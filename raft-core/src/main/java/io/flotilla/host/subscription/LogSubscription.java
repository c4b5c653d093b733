package io.flotilla.host.subscription;

import io.flotilla.LogEntry;
import io.flotilla.engine.runtime.TaskLoop;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the batches of a {@link CommandSource} to one subscriber, as its demand allows. The next batch is fetched only
 * when the last has been delivered. Thread safe: {@link #lock} guards the state, and is never held during a signal.
 */
final class LogSubscription implements Flow.Subscription {
    private static final Logger LOG = LoggerFactory.getLogger(LogSubscription.class);

    private final TaskLoop loop;
    private final SubscriberThreads threads;
    private final long groupId;
    private final Flow.Subscriber<? super LogEntry> subscriber;
    private final Consumer<LogSubscription> onEnded;
    private final CommandSource fetcher;
    private final Object lock = new Object();

    private Queue<LogEntry> batch = new ArrayDeque<>(0);
    private long demand;
    private boolean fetching;
    /** Whether a task that signals the subscriber is queued or running. The first is that of {@link #start}. */
    private boolean signalling = true;

    private @Nullable Throwable error;
    private boolean ended;

    LogSubscription(
            TaskLoop loop,
            SubscriberThreads threads,
            long groupId,
            CommandSource.Factory source,
            Flow.Subscriber<? super LogEntry> subscriber,
            Consumer<LogSubscription> onEnded) {
        this.loop = loop;
        this.threads = threads;
        this.groupId = groupId;
        this.subscriber = Objects.requireNonNull(subscriber, "subscriber");
        this.onEnded = onEnded;
        this.fetcher = source.create(this::onCommands, this::fail);
    }

    void start() {
        threads.execute(() -> runSignals(() -> subscriber.onSubscribe(this)));
    }

    @Override
    public void request(long count) {
        if (count <= 0) {
            fail(new IllegalArgumentException("a subscriber must request at least 1 entry, not " + count));
            return;
        }
        synchronized (lock) {
            demand += Math.min(count, Long.MAX_VALUE - demand);
        }
        scheduleSignals();
    }

    @Override
    public void cancel() {
        synchronized (lock) {
            if (ended) {
                return;
            }
            ended = true;
            batch.clear();
        }
        loop.execute(fetcher::cancel);
        onEnded.accept(this);
    }

    /** Ends the subscription with {@code onError}, ahead of any buffered entries. */
    void fail(Throwable cause) {
        synchronized (lock) {
            error = error == null ? cause : error;
        }
        scheduleSignals();
    }

    private void onCommands(List<LogEntry> commands) {
        synchronized (lock) {
            fetching = false;
            if (!ended) {
                batch = new ArrayDeque<>(commands);
            }
        }
        scheduleSignals();
    }

    private void scheduleSignals() {
        synchronized (lock) {
            if (signalling || ended) {
                return;
            }
            signalling = true;
        }
        threads.execute(() -> runSignals(nextSignal()));
    }

    private void runSignals(@Nullable Runnable first) {
        try {
            for (Runnable signal = first; signal != null; signal = nextSignal()) {
                signal.run();
            }
        } catch (Throwable e) { // user code may throw anything
            cancel();
            LOG.error("a subscriber of group {} threw an exception, so its subscription is cancelled", groupId, e);
        }
    }

    /** Returns the next call to the subscriber. If there is none, returns null and fetches for any unmet demand. */
    private @Nullable Runnable nextSignal() {
        synchronized (lock) {
            if (ended) {
                return null;
            }
            Throwable cause = error;
            if (cause != null) {
                return () -> {
                    cancel();
                    subscriber.onError(cause);
                };
            }
            if (demand > 0 && !batch.isEmpty()) {
                demand--;
                LogEntry entry = batch.remove();
                return () -> subscriber.onNext(entry);
            }
            if (demand > 0 && !fetching) {
                fetching = true;
                loop.execute(fetcher::fetch);
            }
            signalling = false;
            return null;
        }
    }
}
