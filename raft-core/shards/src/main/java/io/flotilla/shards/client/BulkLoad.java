package io.flotilla.shards.client;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.shards.KeyedCommand;
import io.flotilla.shards.LoadReport;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.ShardLimits;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Proposes the commands of an input, a window at a time, and one at a time for each key. One thread at a time calls
 * {@link #advance}, and only that call runs the caller's code.
 *
 * <p>A command of the window waits for its key's previous one, and then for the {@link LoadShare}. Its timeout starts
 * when it is first sent.
 */
public final class BulkLoad<C, R> {
    private static final int MAX_WINDOW = 65_536;
    private static final long FIRST_PAUSE_MS = 10;
    private static final long MAX_PAUSE_MS = 1_000;

    /**
     * An encoded command.
     *
     * @param hash that of its key
     * @param bytes the memory that it holds in flight
     * @param send starts an attempt with that timeout, and does not throw
     */
    public record Request<R>(long hash, long bytes, Function<Duration, CompletableFuture<R>> send) {}

    /** One command. Only {@link #advance} changes its fields. */
    private final class Call {
        final long index;
        final KeyedCommand<C> command;
        /** Null until it is the next one to be sent. */
        @Nullable
        Request<R> request;

        boolean wasSent;
        /** The likely group of its last attempt. */
        long group;

        long deadlineMs;
        long pauseMs = FIRST_PAUSE_MS;

        Call(long index, KeyedCommand<C> command) {
            this.index = index;
            this.command = command;
        }
    }

    private final Iterator<? extends KeyedCommand<C>> input;
    private final int window;
    private final long timeoutMs;
    private final ShardScheduler scheduler;
    private final LoadShare share;
    private final Function<KeyedCommand<C>, Request<R>> encode;
    private final BiConsumer<? super KeyedCommand<C>, ? super R> onResult;

    /** The commands in the window, by key. Only the first one of each key is in flight. */
    private final Map<String, Queue<Call>> open = new HashMap<>();

    private final List<LoadReport.Failure<C>> failures = new ArrayList<>();

    /** The keys with a command that may still apply, late or in a repeated load. Later commands must not pass it. */
    private final Set<String> interrupted = new HashSet<>();

    /** The commands that wait only for capacity in the load's share. */
    private final ArrayDeque<Call> ready = new ArrayDeque<>();
    /** By group: when it has last applied a command of this load. */
    private final Map<Long, Long> appliedMs = new HashMap<>();

    /** One callback object, so that the share registers a waiting load only once. */
    private final Runnable wake = this::requestAdvance;
    /** The failure that has shown an outage; null while the load continues. */
    private @Nullable FlotillaException outage;

    private long taken;
    private long applied;

    // Guarded by this.
    private final List<Runnable> due = new ArrayList<>();
    private CompletableFuture<Boolean> anyDue = new CompletableFuture<>();

    /** @param timeout for each command, from its first attempt */
    public BulkLoad(
            Iterator<? extends KeyedCommand<C>> input,
            int window,
            Duration timeout,
            ShardScheduler scheduler,
            LoadShare share,
            Function<KeyedCommand<C>, Request<R>> encode,
            BiConsumer<? super KeyedCommand<C>, ? super R> onResult) {
        ShardLimits.requireWithin("the window of a bulk load", window, MAX_WINDOW);
        this.input = input;
        this.window = window;
        this.timeoutMs = Poll.millisOf(timeout);
        this.scheduler = scheduler;
        this.share = share;
        this.encode = encode;
        this.onResult = onResult;
    }

    /**
     * Handles the commands that have ended, and fills the window.
     *
     * @return completes with true when this method should be called again; is already false once the load has ended
     */
    public CompletableFuture<Boolean> advance() {
        List<Runnable> steps;
        CompletableFuture<Boolean> next = new CompletableFuture<>();
        synchronized (this) {
            steps = List.copyOf(due);
            due.clear();
            anyDue = next;
        }
        steps.forEach(Runnable::run);
        sendReady();
        while (inWindow() < window && !isStopped() && input.hasNext()) {
            Call call = new Call(taken++, input.next());
            Queue<Call> ofKey = open.computeIfAbsent(call.command.key(), key -> new ArrayDeque<>(1));
            ofKey.add(call);
            if (ofKey.size() == 1) {
                ready.add(call);
                sendReady(); // the input may block
            }
        }
        return inWindow() == 0 ? CompletableFuture.completedFuture(false) : next;
    }

    /** Call it when the load has ended. */
    public LoadReport<C> report() {
        failures.sort(Comparator.comparingLong(LoadReport.Failure::index));
        return new LoadReport<>(applied, 0, failures, isStopped() && input.hasNext());
    }

    private long inWindow() {
        return taken - applied - failures.size();
    }

    private boolean isStopped() {
        return outage != null || failures.size() >= LoadReport.MAX_FAILURES;
    }

    private void sendReady() {
        for (Call call = ready.poll(); call != null; call = ready.poll()) {
            if (outage != null) {
                failUnsent(call, "the load has stopped in an outage: " + outage.getMessage());
            } else if (interrupted.contains(call.command.key())) {
                failUnsent(call, "an earlier command of its key has failed; repeat them in order");
            } else if (!trySend(call)) {
                ready.addFirst(call);
                return;
            }
        }
    }

    private void failUnsent(Call call, String reason) {
        String what = call.wasSent ? "it was refused, and not sent again" : "it was not sent";
        FlotillaException cause = Failures.retryLater(what + ", because " + reason);
        post(() -> fail(call, cause));
    }

    private boolean trySend(Call call) {
        Request<R> request = call.request != null ? call.request : encode.apply(call.command);
        call.request = request;
        long group = share.groupOf(request.hash);
        if (!share.tryAcquire(group, request.bytes, wake)) {
            return false;
        }
        call.group = group;
        if (!call.wasSent) {
            call.wasSent = true;
            call.deadlineMs = scheduler.nowMs() + timeoutMs;
        }
        // The share is released here, because an exception of the caller's code may end the load at any time.
        var unused = request.send
                .apply(new Poll(scheduler, call.deadlineMs).left())
                .whenComplete((result, failure) -> {
                    long endMs = scheduler.nowMs();
                    share.release(group, request.bytes);
                    post(
                            failure == null
                                    ? () -> onSuccess(call, result, endMs)
                                    : () -> onFailure(call, Failures.cause(failure), endMs));
                });
        return true;
    }

    private void onSuccess(Call call, R result, long endMs) {
        applied++;
        appliedMs.put(call.group, endMs);
        onResult.accept(call.command, result);
        startNextOfKey(call);
    }

    /** A bulk load is meant to saturate the servers, so it backs off and retries after {@code Busy}. */
    private void onFailure(Call call, Throwable failure, long endMs) {
        FlotillaException cause = failure instanceof FlotillaException known
                ? known
                : new FlotillaException.Unavailable(Outcome.UNKNOWN, failure.toString(), failure);
        boolean isBusy = cause instanceof FlotillaException.Busy && cause.outcome() == Outcome.NOT_APPLIED;
        if (isBusy && scheduler.nowMs() + 2 * call.pauseMs < call.deadlineMs) {
            scheduler.schedule(call.pauseMs, () -> post(() -> ready.addFirst(call)));
            call.pauseMs = Math.min(MAX_PAUSE_MS, 2 * call.pauseMs);
            return;
        }
        if (outage == null && (isBusy || Failures.isUnanswered(cause)) && isGroupDown(call, endMs)) {
            outage = cause;
        }
        fail(call, cause);
    }

    /**
     * Whether the group of a failed command has applied nothing of this load for much of that command's timeout. The
     * backoff gives up after a third of the timeout at the earliest.
     */
    private boolean isGroupDown(Call call, long endMs) {
        long startMs = call.deadlineMs - timeoutMs;
        return endMs - Math.max(startMs, appliedMs.getOrDefault(call.group, startMs)) > timeoutMs / 3;
    }

    private void fail(Call call, FlotillaException cause) {
        if (!(cause instanceof FlotillaException.InvalidRequest || cause instanceof FlotillaException.PayloadTooBig)) {
            interrupted.add(call.command.key());
        }
        failures.add(new LoadReport.Failure<>(call.index, call.command, cause));
        startNextOfKey(call);
    }

    private void startNextOfKey(Call ended) {
        Queue<Call> ofKey = Objects.requireNonNull(open.get(ended.command.key()));
        ofKey.remove();
        if (ofKey.isEmpty()) {
            open.remove(ended.command.key());
        } else {
            ready.add(ofKey.element());
        }
    }

    private void requestAdvance() {
        post(() -> {});
    }

    /** Queues a step for the next {@link #advance}. Any thread may call it. */
    private void post(Runnable step) {
        CompletableFuture<Boolean> waiter;
        synchronized (this) {
            due.add(step);
            waiter = anyDue;
        }
        waiter.complete(true);
    }
}
