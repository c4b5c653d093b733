package io.flotilla.request;

import io.flotilla.FlotillaException;
import io.flotilla.HostMetrics;
import io.flotilla.spi.Clock;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The engine's side of {@link HostMetrics}. It reads no clock while metrics are off. Thread safe. */
public final class Measurements {
    public static final Measurements OFF = new Measurements(null, () -> 0);
    private static final Logger LOG = LoggerFactory.getLogger(Measurements.class);

    private final @Nullable HostMetrics metrics;
    private final Clock clock;
    private final CallerFuture.Observer<Object> proposals =
            (value, cause) -> count(HostMetrics.Operation.PROPOSAL, cause);
    private final CallerFuture.Observer<Object> reads = (value, cause) -> count(HostMetrics.Operation.READ, cause);
    private volatile boolean logged;

    public Measurements(@Nullable HostMetrics metrics, Clock clock) {
        this.metrics = metrics;
        this.clock = clock;
    }

    /** The start time of a measurement; 0 while metrics are off. */
    public long now() {
        return metrics == null ? 0 : clock.nanoTime();
    }

    /** Records the time since {@code startNs}, a value of {@link #now}. */
    public void recordSince(HostMetrics.Sample sample, long startNs) {
        record(sample, now() - startNs);
    }

    public void record(HostMetrics.Sample sample, long value) {
        try {
            if (metrics != null) {
                metrics.onSample(sample, value);
            }
        } catch (Throwable e) {
            onFailure(e);
        }
    }

    /** Counts the request when it ends. Call this before it is submitted. */
    public void countWhenDone(HostMetrics.Operation operation, CallerFuture<?> request) {
        if (metrics != null) {
            request.observe(operation == HostMetrics.Operation.READ ? reads : proposals);
        }
    }

    /** Counts a request that was refused, and returns its future. */
    public <T> CompletableFuture<T> countRefusal(HostMetrics.Operation operation, FlotillaException cause) {
        count(operation, cause);
        return CompletableFuture.failedFuture(cause);
    }

    /** Counts a request that has ended; {@code cause} is null after a success. */
    public void count(HostMetrics.Operation operation, @Nullable Throwable cause) {
        try {
            if (metrics != null && (cause == null || cause instanceof FlotillaException)) {
                // A query that has waited until its deadline was served.
                metrics.onRequest(
                        operation, cause instanceof FlotillaException.StillWaiting ? null : (FlotillaException) cause);
            }
        } catch (Throwable e) {
            onFailure(e);
        }
    }

    private void onFailure(Throwable cause) {
        if (!logged) {
            logged = true;
            LOG.error("the HostMetrics implementation threw; later exceptions are not logged", cause);
        }
    }
}
