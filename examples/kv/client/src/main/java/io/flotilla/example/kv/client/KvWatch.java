package io.flotilla.example.kv.client;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.flotilla.example.kv.thrift.Event;
import io.flotilla.example.kv.thrift.Events;
import io.flotilla.example.kv.thrift.KeyValue;
import io.flotilla.example.kv.thrift.KeyValueException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A watch on a prefix, from {@link KvClient#watch}. It delivers each change once, in order per group. It resumes on
 * another node by itself, and keeps trying while the cluster is unavailable. Thread safe.
 *
 * <p>While the listener blocks, the watch reads ahead by up to 4 MiB of matching changes. So its position keeps up with
 * writes to other keys, which would otherwise push it out of the nodes' history.
 */
public final class KvWatch implements AutoCloseable {
    /** The longest time for which a node holds one call. */
    static final int POLL_MS = 2_000;

    private static final long MAX_QUEUED_BYTES = 4 << 20;

    /** The estimated memory of a queued call or an event, without its text. */
    private static final long OVERHEAD_BYTES = 128;

    private static final Executor LISTENERS =
            Executors.newCachedThreadPool(task -> Connection.daemon("kv-client-watch", task));
    private static final Executor AFTER_PAUSE =
            CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS, LISTENERS);

    /** Receives a watch's changes. Calls come one at a time, and may block. An exception ends the watch. */
    @FunctionalInterface
    public interface Listener {
        /** Receives at least one event. The events of a transaction arrive together. */
        void onEvents(Events events);

        /** Reports that no node has served the watch within the client's timeout, so changes are delayed. */
        default void onUnavailable(KeyValueException cause) {}
    }

    private final Dispatcher dispatcher;
    private final byte[] prefix;
    private final Listener listener;
    private final CompletableFuture<KvWatch> started = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
    private volatile String cursor;

    /** The estimated memory of the listener calls that have not started. */
    private final AtomicLong queuedBytes = new AtomicLong();

    // Owned by the polls, which run one after another: the cursor of the next poll, and the last queued listener call.
    private String pollCursor;
    private CompletableFuture<?> lastCall = CompletableFuture.completedFuture(true);

    /** The queued events that later ones can still join; null if there are none. Guarded by this. */
    private @Nullable Events waiting;

    private KvWatch(Dispatcher dispatcher, byte[] prefix, String cursor, Listener listener) {
        this.dispatcher = dispatcher;
        this.prefix = prefix;
        this.cursor = cursor;
        this.pollCursor = cursor;
        this.listener = listener;
    }

    static CompletableFuture<KvWatch> start(Dispatcher dispatcher, byte[] prefix, String cursor, Listener listener) {
        KvWatch watch = new KvWatch(dispatcher, prefix, cursor, listener);
        watch.poll("", 0);
        return watch.started;
    }

    /** @param node preferred, because it already follows the groups */
    private void poll(String node, int waitMs) {
        if (done.isDone()) {
            return;
        }
        Call<Events> call = new Call<>(
                "watch",
                null,
                false,
                new KeyValue.watch_args()
                        .setPrefix(prefix)
                        .setCursor(pollCursor)
                        .setWaitMs(waitMs),
                Call.reader(KeyValue.watch_result::new, KeyValue.watch_result::getSuccess));
        call.waitNs = TimeUnit.MILLISECONDS.toNanos(waitMs);
        call.node = node;
        var unused = dispatcher
                .submit(call)
                .handleAsync(
                        (events, failure) -> {
                            if (failure == null) {
                                pollCursor = requireNonNull(events.getCursor());
                                enqueue(
                                        sizeOf(events),
                                        waitMs == 0 ? () -> deliver(events) : mergeWithWaiting(events),
                                        () -> poll(call.node, POLL_MS));
                            } else {
                                onFailure(failure, waitMs == 0);
                            }
                            return true;
                        },
                        LISTENERS)
                .exceptionally(done::completeExceptionally);
    }

    /**
     * Returns the call that delivers the events, which does nothing if they have joined an earlier call. Without
     * merging, a listener that takes a fixed time per call would fall further and further behind.
     */
    private synchronized Runnable mergeWithWaiting(Events events) {
        if (waiting == null) {
            waiting = events;
            return () -> deliver(takeWaiting());
        }
        requireNonNullElse(events.getEvents(), List.<Event>of()).forEach(waiting::addToEvents);
        waiting.setCursor(pollCursor);
        return () -> {};
    }

    private synchronized Events takeWaiting() {
        Events taken = requireNonNull(waiting);
        waiting = null;
        return taken;
    }

    private static long sizeOf(Events events) {
        long bytes = OVERHEAD_BYTES + requireNonNull(events.getCursor()).length();
        for (Event event : requireNonNullElse(events.getEvents(), List.<Event>of())) {
            bytes += OVERHEAD_BYTES + event.getKey().length + (event.isSetValue() ? event.getValue().length : 0);
        }
        return bytes;
    }

    /** Queues a call behind the earlier ones. If the queue is full, the next poll waits until that call starts. */
    private void enqueue(long bytes, Runnable call, Runnable nextPoll) {
        CompletableFuture<?> earlier = lastCall;
        boolean full = queuedBytes.addAndGet(bytes) > MAX_QUEUED_BYTES;
        lastCall = earlier.thenRunAsync(
                        () -> {
                            queuedBytes.addAndGet(-bytes);
                            if (!done.isDone()) {
                                call.run();
                            }
                        },
                        LISTENERS)
                .handle((nothing, failure) -> failure != null && done.completeExceptionally(failure));
        if (full) {
            var unused = earlier.thenRun(nextPoll);
        } else {
            nextPoll.run();
        }
    }

    private void deliver(Events events) {
        if (events.getEventsSize() == 0) {
            cursor = requireNonNull(events.getCursor());
        }
        if (!started.complete(this) && started.isCompletedExceptionally()) {
            close(); // the caller has cancelled the future
        }
        if (events.getEventsSize() > 0 && !done.isDone()) {
            String next = requireNonNull(events.getCursor());
            listener.onEvents(events);
            cursor = next;
        }
    }

    private void onFailure(Throwable failure, boolean isFirstPoll) {
        if (isFirstPoll) {
            started.completeExceptionally(failure);
            done.completeExceptionally(failure);
        } else if (failure instanceof KeyValueException known && known.isRetryable()) {
            enqueue(
                    OVERHEAD_BYTES,
                    () -> listener.onUnavailable(known),
                    () -> AFTER_PAUSE.execute(() -> poll("", POLL_MS)));
        } else {
            enqueue(0, () -> done.completeExceptionally(failure), () -> {}); // the listener first gets what was read
        }
    }

    /** The cursor after the last events for which the listener has returned. It also advances while no key matches. */
    public String cursor() {
        return cursor;
    }

    /**
     * Completes when the watch is closed. Fails with the listener's exception, or with a {@link KeyValueException}:
     * {@code isHistoryGone()} then means that the application must scan again.
     */
    public CompletableFuture<@Nullable Void> done() {
        return done.copy();
    }

    /** Ends the watch. One call of the listener may still be running or about to start. Idempotent. */
    @Override
    public void close() {
        done.complete(null);
    }
}
