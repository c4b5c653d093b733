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
import java.util.function.BiFunction;

/**
 * Proposes the commands of an input, a window at a time, and one at a time for each key. One thread at a time calls
 * {@link #advance}, and only that call runs the caller's code.
 */
public final class BulkLoad<C, R> {
    private static final int MAX_WINDOW = 65_536;
    private static final long FIRST_PAUSE_MS = 10;
    private static final long MAX_PAUSE_MS = 1_000;

    /** One command. Only {@link #advance} changes its fields. */
    private final class Call {
        final long index;
        final KeyedCommand<C> command;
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
    private final BiFunction<KeyedCommand<C>, Duration, CompletableFuture<R>> propose;
    private final BiConsumer<? super KeyedCommand<C>, ? super R> onResult;

    /** The commands in the window, by key. Only the first one of each key is in flight. */
    private final Map<String, Queue<Call>> open = new HashMap<>();

    private final List<LoadReport.Failure<C>> failures = new ArrayList<>();

    /** The keys with a command that may still apply, late or in a repeated load. Later commands must not pass it. */
    private final Set<String> interrupted = new HashSet<>();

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
            BiFunction<KeyedCommand<C>, Duration, CompletableFuture<R>> propose,
            BiConsumer<? super KeyedCommand<C>, ? super R> onResult) {
        ShardLimits.requireWithin("the window of a bulk load", window, MAX_WINDOW);
        this.input = input;
        this.window = window;
        this.timeoutMs = Poll.millisOf(timeout);
        this.scheduler = scheduler;
        this.propose = propose;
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
        while (inWindow() < window && failures.size() < LoadReport.MAX_FAILURES && input.hasNext()) {
            Call call = new Call(taken++, input.next());
            Queue<Call> ofKey = open.computeIfAbsent(call.command.key(), key -> new ArrayDeque<>(1));
            ofKey.add(call);
            if (ofKey.size() == 1) {
                start(call);
            }
        }
        return inWindow() == 0 ? CompletableFuture.completedFuture(false) : next;
    }

    /** Call it when the load has ended. */
    public LoadReport<C> report() {
        failures.sort(Comparator.comparingLong(LoadReport.Failure::index));
        return new LoadReport<>(applied, failures, failures.size() < LoadReport.MAX_FAILURES || !input.hasNext());
    }

    private long inWindow() {
        return taken - applied - failures.size();
    }

    private void start(Call call) {
        if (interrupted.contains(call.command.key())) {
            post(() -> onFailure(
                    call,
                    new FlotillaException.Unavailable(
                            Outcome.NOT_APPLIED,
                            "it was not sent, because an earlier command of its key has failed; repeat them in order",
                            null)));
        } else {
            call.deadlineMs = scheduler.nowMs() + timeoutMs;
            attempt(call);
        }
    }

    private void attempt(Call call) {
        var unused = propose.apply(call.command, new Poll(scheduler, call.deadlineMs).left())
                .whenComplete((result, failure) -> post(
                        failure == null
                                ? () -> onSuccess(call, result)
                                : () -> onFailure(call, Failures.cause(failure))));
    }

    private void onSuccess(Call call, R result) {
        applied++;
        onResult.accept(call.command, result);
        startNextOfKey(call);
    }

    /** A bulk load is meant to saturate the servers, so it backs off and retries after {@code Busy}. */
    private void onFailure(Call call, Throwable cause) {
        if (cause instanceof FlotillaException.Busy busy
                && busy.outcome() == Outcome.NOT_APPLIED
                && scheduler.nowMs() + 2 * call.pauseMs < call.deadlineMs) {
            scheduler.schedule(call.pauseMs, () -> post(() -> attempt(call)));
            call.pauseMs = Math.min(MAX_PAUSE_MS, 2 * call.pauseMs);
        } else {
            if (!(cause instanceof FlotillaException.InvalidRequest
                    || cause instanceof FlotillaException.PayloadTooBig)) {
                interrupted.add(call.command.key());
            }
            failures.add(new LoadReport.Failure<>(
                    call.index,
                    call.command,
                    cause instanceof FlotillaException known
                            ? known
                            : new FlotillaException.Unavailable(Outcome.UNKNOWN, cause.toString(), cause)));
            startNextOfKey(call);
        }
    }

    private void startNextOfKey(Call ended) {
        Queue<Call> ofKey = Objects.requireNonNull(open.get(ended.command.key()));
        ofKey.remove();
        if (ofKey.isEmpty()) {
            open.remove(ended.command.key());
        } else {
            start(ofKey.element());
        }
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
