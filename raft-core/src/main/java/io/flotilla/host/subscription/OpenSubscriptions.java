package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.engine.runtime.TaskLoop;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** The subscriptions of a host or a client, which end when it closes. Thread safe. */
public final class OpenSubscriptions {
    private final TaskLoop loop;
    private final SubscriberThreads threads;
    /** Guarded by itself, which also guards {@link #closed}. */
    private final Set<LogSubscription> open = new LinkedHashSet<>();

    private @Nullable FlotillaException closed;

    /** @param loop runs the sources */
    public OpenSubscriptions(TaskLoop loop, SubscriberThreads threads) {
        this.loop = loop;
        this.threads = threads;
    }

    /** Returns a publisher that creates a source for each subscriber. */
    public Flow.Publisher<LogEntry> publisher(long groupId, CommandSource.Factory source) {
        return subscriber -> start(new LogSubscription(loop, threads, groupId, source, subscriber, this::onEnded));
    }

    /** Fails all subscriptions, and later ones. */
    public void close(FlotillaException cause) {
        List<LogSubscription> remaining;
        synchronized (open) {
            closed = cause;
            remaining = List.copyOf(open);
        }
        remaining.forEach(subscription -> subscription.fail(cause));
    }

    private void start(LogSubscription subscription) {
        FlotillaException refusal;
        synchronized (open) {
            refusal = closed;
            if (refusal == null) {
                open.add(subscription);
            }
        }
        if (refusal != null) {
            subscription.fail(refusal);
        }
        subscription.start();
    }

    private void onEnded(LogSubscription subscription) {
        synchronized (open) {
            open.remove(subscription);
        }
    }
}
