package io.flotilla.shards.events;

import io.flotilla.ClusterId;
import io.flotilla.shards.Event;
import io.flotilla.shards.EventBatch;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.Shards;
import io.flotilla.shards.format.EachEvent;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.partition.EventTable;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Calls the {@link EventSink} for all groups of a host, within limits on memory, threads and time. Thread safe. */
public final class SinkCalls {
    /** Bounds the memory of the events in flight, however many groups the host leads. */
    private static final int MAX_BATCHES = 32;
    /** A call that ignores its interrupt keeps its thread. */
    private static final int THREADS_PER_BATCH = 4;

    private static final int MAX_THREADS_PER_TASK = 4;

    /** Keeps a few keys whose calls hang from taking all threads for retries. */
    private static final int MAX_THREADS_PER_KEY = 2;

    private static final int MAX_RETRY_THREADS = MAX_THREADS_PER_KEY * MAX_THREADS_PER_TASK;
    private static final long WATCH_MS = 250;
    private static final long SLICE_MS = 1_000;
    static final String STILL_BLOCKED =
            "earlier calls of the sink still block; give them a timeout, or restart this server";

    /**
     * The outcome of a batch.
     *
     * @param accepted the length of the batch's prefix that the sink has accepted
     * @param failure why the next event was not accepted, without data of the application; empty if nothing has failed,
     *     even if the batch has ended early
     * @param cause the sink's exception, or its timeout; null if the sink was not called
     * @param blamesKey whether the failure concerns the key of the next event, and no other
     */
    public record Delivered(
            int accepted, String failure, @Nullable Throwable cause, boolean blamesKey, long tookMs) {
        /**
         * Whether this build has left the event alone. That is no outage of the sink, so it must neither slow down
         * other keys, nor hold up the deploy that brings the remedy.
         */
        boolean awaitsDeploy() {
            return cause == null && blamesKey;
        }

        /** The failure for an administrator. */
        String detail() {
            return cause == null ? failure : Failures.shorten(cause.toString());
        }
    }

    /** One call of a sink. */
    private final class Call implements Runnable {
        final long startMs = scheduler.nowMs();
        final FutureTask<?> task = new FutureTask<>(this, true);
        final CompletableFuture<Delivered> done = new CompletableFuture<>();

        private final EventSink target;
        private final EventBatch batch;
        private final boolean oneKey;
        private final List<AtomicInteger> blocked;
        private final AtomicInteger accepted = new AtomicInteger();

        Call(
                EventSink target,
                List<Event> events,
                Shards shards,
                List<AtomicInteger> blocked,
                BooleanSupplier cancelled) {
            this.target = target;
            this.batch = new EventBatch(events, cluster.get(), shards, () -> done.isDone() || cancelled.getAsBoolean());
            this.blocked = blocked;
            this.oneKey = events.stream()
                    .allMatch(event -> Arrays.equals(event.key(), events.get(0).key()));
        }

        @Override
        public void run() {
            blocked.forEach(AtomicInteger::incrementAndGet);
            try {
                if (target instanceof EachEvent each) {
                    passOn(each.handler());
                } else if (batch.isCancelled()) {
                    end(null);
                } else {
                    var unused = target.deliver(batch).whenComplete((any, failure) -> {
                        // A sink may have left a cancelled batch early, without a failure.
                        accepted.set(
                                failure == null && !batch.isCancelled()
                                        ? batch.events().size()
                                        : 0);
                        end(failure);
                    });
                }
            } catch (Throwable e) { // user code may throw anything
                end(e);
            } finally {
                blocked.forEach(AtomicInteger::decrementAndGet);
            }
        }

        void timeOut() {
            String reason = "the sink has not finished within " + timeout.toMillis() + " ms; check what it waits for";
            fail(reason, new TimeoutException(reason));
            task.cancel(true);
        }

        /** Stops after one time slice, so that a slow event can reach the timeout, but a long batch cannot. */
        private void passOn(EventSink.Handler handler) throws Exception {
            long endMs = startMs + Math.min(SLICE_MS, timeout.toMillis() / 4);
            for (Event event : batch.events()) {
                if (batch.isCancelled() || (accepted.get() > 0 && scheduler.nowMs() >= endMs)) {
                    break;
                }
                handler.accept(event);
                accepted.incrementAndGet();
            }
            end(null);
        }

        private void end(@Nullable Throwable failure) {
            if (failure == null || batch.isCancelled()) {
                done.complete(new Delivered(accepted.get(), "", null, false, scheduler.nowMs() - startMs));
            } else {
                Throwable cause = Failures.cause(failure);
                fail("the sink has failed with " + cause.getClass().getName(), cause);
            }
        }

        private void fail(String reason, Throwable cause) {
            int safe = accepted.get();
            done.complete(
                    safe == batch.events().size()
                            ? new Delivered(safe, "", null, false, scheduler.nowMs() - startMs)
                            : new Delivered(
                                    safe,
                                    reason,
                                    cause,
                                    target instanceof EachEvent || oneKey,
                                    scheduler.nowMs() - startMs));
        }
    }

    /** Throws while the cluster's id is not known yet. */
    private final Supplier<Optional<ClusterId>> cluster;

    private final @Nullable EventSink sink;
    private final Duration timeout;
    private final ShardScheduler scheduler;
    private final @Nullable ThreadPoolExecutor threads;
    private final Executor executor;

    // Guarded by this.
    private final ArrayDeque<CompletableFuture<Boolean>> waiting = new ArrayDeque<>();
    private final ArrayDeque<Call> calls = new ArrayDeque<>();
    private int batches;
    /** The turns of event handlers in flight, which {@link HandlerSlots} limits. */
    private int handlerTurns;

    private boolean watching;
    /** Null unless the sink is paused. It completes once no batch is in flight. */
    private @Nullable CompletableFuture<@Nullable Void> paused;

    /** On other time than the system's, the sink runs in the scheduler's tasks, so that a simulation is repeatable. */
    public SinkCalls(
            @Nullable EventSink sink,
            Duration timeout,
            ShardScheduler scheduler,
            Supplier<Optional<ClusterId>> cluster) {
        this.cluster = cluster;
        this.sink = sink;
        this.timeout = timeout;
        this.scheduler = scheduler;
        // The calls of each type that have timed out can keep as many threads as the type has slots.
        int most = sink instanceof HandlerSink handlers
                ? Math.max(THREADS_PER_BATCH, handlers.types() + 1) * Math.max(MAX_BATCHES, handlers.concurrency())
                : THREADS_PER_BATCH * MAX_BATCHES;
        this.threads = scheduler.equals(ShardScheduler.SYSTEM) ? newThreads(most) : null;
        this.executor = threads != null ? threads : task -> scheduler.schedule(0, task);
    }

    /** Runs the reading and the delivery of one batch, once there is memory for it. Groups take turns. */
    public <T> CompletableFuture<T> inTurn(Supplier<CompletableFuture<T>> batch) {
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        synchronized (this) {
            if (batches < MAX_BATCHES && paused == null) {
                batches++;
                turn.complete(true);
            } else {
                waiting.add(turn);
            }
        }
        return turn.thenCompose(any -> batch.get()).whenComplete((result, failure) -> endTurn());
    }

    /** Counts a turn of an event handler until {@link #endHandlerTurn}. Returns false while the sink is paused. */
    synchronized boolean tryBeginHandlerTurn() {
        handlerTurns += paused == null ? 1 : 0;
        return paused == null;
    }

    synchronized void endHandlerTurn() {
        handlerTurns--;
        dispatch();
    }

    /**
     * Delivers a batch. Throws while the cluster's id is not known.
     *
     * @param blocked counts the caller's calls that have not returned
     */
    public CompletableFuture<Delivered> deliver(
            List<Event> events, Shards shards, AtomicInteger blocked, BooleanSupplier cancelled) {
        return blocked.get() >= MAX_THREADS_PER_TASK
                ? notCalled(STILL_BLOCKED)
                : call(sink, events, shards, List.of(blocked), cancelled);
    }

    /**
     * As {@link #deliver}, for the events of a parked key.
     *
     * @param target null for the service's sink
     * @param blockedOfKey counts the calls for this key and this target that have not returned
     */
    public CompletableFuture<Delivered> retry(
            @Nullable EventSink target,
            List<Event> events,
            Shards shards,
            AtomicInteger blocked,
            AtomicInteger blockedOfKey,
            BooleanSupplier cancelled) {
        if (blockedOfKey.get() >= MAX_THREADS_PER_KEY) {
            return CompletableFuture.completedFuture(
                    new Delivered(0, STILL_BLOCKED, new TimeoutException(STILL_BLOCKED), true, 0));
        }
        return blocked.get() >= MAX_RETRY_THREADS
                ? notCalled(STILL_BLOCKED)
                : call(target == null ? sink : target, events, shards, List.of(blocked, blockedOfKey), cancelled);
    }

    private CompletableFuture<Delivered> call(
            @Nullable EventSink target,
            List<Event> events,
            Shards shards,
            List<AtomicInteger> blocked,
            BooleanSupplier cancelled) {
        if (target == null) {
            return notCalled("this server has no sink; set one with ShardService.Builder.sink");
        }
        Call call = new Call(target, events, shards, blocked, cancelled);
        try {
            executor.execute(call.task);
        } catch (RejectedExecutionException e) {
            return notCalled(STILL_BLOCKED);
        }
        watch(call);
        return call.done.whenComplete((result, failure) -> forget(call));
    }

    /** The size of the batch after this one. A batch should take about a quarter of the timeout at most. */
    int nextLimit(int limit, int events, Delivered last) {
        if (!last.failure.isEmpty()) {
            return sink instanceof EachEvent ? limit : Math.max(1, events / 4);
        } else if (2 * last.tookMs > timeout.toMillis()) {
            return Math.max(1, events / 2);
        }
        int larger = 64 * last.tookMs < timeout.toMillis()
                ? 4 * events
                : 8 * last.tookMs < timeout.toMillis() ? 2 * events : events + 1;
        return Math.min(EventTable.MAX_PAGE_EVENTS, Math.max(limit, larger));
    }

    /** Starts no further batch until {@link #resume}. The future completes once those in flight have ended. */
    public synchronized CompletableFuture<@Nullable Void> pause() {
        paused = paused == null ? new CompletableFuture<>() : paused;
        dispatch();
        return paused.copy();
    }

    public synchronized void resume() {
        CompletableFuture<@Nullable Void> ended = paused;
        paused = null;
        if (ended != null) {
            scheduler.schedule(0, () -> ended.complete(null));
        }
        dispatch();
    }

    public synchronized boolean isPaused() {
        return paused != null;
    }

    /** Interrupts the calls in flight. */
    public void close() {
        if (threads != null) {
            threads.shutdownNow();
        }
    }

    private synchronized void endTurn() {
        batches--;
        dispatch();
    }

    /** Completes the futures in the scheduler's tasks, so that no caller's code runs under the lock. */
    private void dispatch() {
        CompletableFuture<@Nullable Void> pause = paused;
        if (pause != null && batches + handlerTurns == 0) {
            scheduler.schedule(0, () -> pause.complete(null));
        }
        while (pause == null && batches < MAX_BATCHES && !waiting.isEmpty()) {
            CompletableFuture<Boolean> next = waiting.remove();
            batches++;
            scheduler.schedule(0, () -> next.complete(true));
        }
    }

    /** One timer watches all calls, because a timer for each would retain its batch. */
    private synchronized void watch(Call call) {
        calls.add(call);
        if (!watching) {
            watching = true;
            scheduler.schedule(WATCH_MS, this::endLateCalls);
        }
    }

    private synchronized void forget(Call call) {
        calls.remove(call);
    }

    private void endLateCalls() {
        List<Call> late;
        synchronized (this) {
            late = calls.stream()
                    .filter(call -> scheduler.nowMs() - call.startMs >= timeout.toMillis())
                    .toList();
            watching = !calls.isEmpty();
            if (watching) {
                scheduler.schedule(WATCH_MS, this::endLateCalls);
            }
        }
        late.forEach(Call::timeOut);
    }

    private static CompletableFuture<Delivered> notCalled(String reason) {
        return CompletableFuture.completedFuture(new Delivered(0, reason, null, false, 0));
    }

    private static ThreadPoolExecutor newThreads(int most) {
        AtomicInteger count = new AtomicInteger();
        return new ThreadPoolExecutor(0, most, 1, TimeUnit.MINUTES, new SynchronousQueue<>(), task -> {
            Thread thread = new Thread(task, "flotilla-sink-" + count.incrementAndGet());
            thread.setDaemon(true);
            return thread;
        });
    }
}
