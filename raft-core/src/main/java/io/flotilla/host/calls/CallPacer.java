package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.CancellingFuture;
import io.flotilla.request.Futures;
import io.flotilla.request.Request;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many calls of one kind are in progress, so that a caller may loop over all groups. The others wait here,
 * and start in the order of their arrival. Thread safe; no future is completed under a lock.
 *
 * <p>A step worker admits single requests. The calls here have several steps, each with a short timeout, and most make
 * their group send heartbeats. If thousands ran at once, those would time out in the queues.
 *
 * <p>A slot expires, so that calls which wait for a host that is down do not block the others. As in a step worker's
 * admission, the expiry follows the time that calls take. Otherwise a slow host would get more work. A call that
 * copies a state renews its slot for up to {@link #STATE_SLOT}, because it waits in the queue of the snapshot
 * transfers.
 */
public final class CallPacer {
    /** The least time for which a call keeps its slot, if it needs only some round trips. */
    public static final Duration GROUP_SLOT = Duration.ofMillis(250);
    /** The same for a call that makes other hosts read their state, for which they have a limited queue. */
    public static final Duration STATE_SLOT = Duration.ofSeconds(30);

    /** A slot lasts this many times as long as a typical call, unless its minimum is longer. */
    private static final int EXPIRY_FACTOR = 4;
    /** The number of calls over which {@link #typicalNs} is averaged. */
    private static final int SAMPLES = 16;

    private static final long MAX_SAMPLE_NS = 1_000_000_000L;
    /** Each expired slot lowers that average by this share, because only a call that ends can show a slow host. */
    private static final int DECAY_DIVISOR = 64;
    /** The memory of a waiting call, with its arguments and futures. */
    private static final long CALL_BYTES = 512;

    private static final class Call<T extends @Nullable Object> extends CallerFuture<T> {
        final long groupId;
        final long deadlineNs;
        final Function<Duration, CompletableFuture<T>> work;
        final Supplier<String> obstacles;

        long number;
        long startedNs;
        /** When the call last took or renewed its slot. */
        long slotFromNs;

        BooleanSupplier copiesState = () -> false;

        Call(long groupId, long deadlineNs, Function<Duration, CompletableFuture<T>> work, Supplier<String> obstacles) {
            this.groupId = groupId;
            this.deadlineNs = deadlineNs;
            this.work = work;
            this.obstacles = obstacles;
        }

        boolean renewsSlot(long nowNs) {
            return nowNs - startedNs < STATE_SLOT.toNanos() && copiesState.getAsBoolean();
        }
    }

    private final RequestPort requests;
    private final String kind;
    private final long minSlotNs;
    private final Alarm alarm;

    // The remaining fields are guarded by this.
    /** The calls that have a slot, in the order of their expiry. */
    private final Set<Call<?>> running = new LinkedHashSet<>();

    private final Set<Call<?>> waiting = new LinkedHashSet<>();
    /** Also has the calls that still wait for an earlier one. */
    private final TreeSet<Call<?>> byDeadline = new TreeSet<>(
            Comparator.<Call<?>>comparingLong(call -> call.deadlineNs).thenComparingLong(call -> call.number));
    /** Whether a thread is starting a call that has waited. No other call may pass it. */
    private boolean starting;

    /** The calls that have started and not ended, with or without a slot. */
    private int unfinished;

    private long lastNumber;
    private long typicalNs;

    /**
     * @param kind names the calls in messages, in the plural
     * @param minSlot the least time for which an unfinished call keeps its slot
     */
    public CallPacer(RequestPort requests, String kind, Duration minSlot) {
        this.requests = requests;
        this.kind = kind;
        this.minSlotNs = minSlot.toNanos();
        this.alarm = new Alarm(requests, this::onAlarm);
    }

    /**
     * Starts a call now, or in its turn. A call that ends while it waits has the outcome {@code NOT_APPLIED}.
     *
     * @param work gets the rest of the timeout, and must not block
     */
    public <T extends @Nullable Object> CompletableFuture<T> run(
            long groupId, Duration timeout, Function<Duration, CompletableFuture<T>> work) {
        return run(groupId, timeout, work, () -> "");
    }

    /** @param obstacles for the message of a call that times out before its turn: empty, or begins with "; " */
    public <T extends @Nullable Object> CompletableFuture<T> run(
            long groupId, Duration timeout, Function<Duration, CompletableFuture<T>> work, Supplier<String> obstacles) {
        return run(groupId, timeout, work, obstacles, () -> false, null);
    }

    /**
     * @param after the call joins the queue only when this completes, and holds up no other until then; null for now
     * @param copiesState is asked each time that the slot expires, under this pacer's lock, so it must not block
     */
    public <T extends @Nullable Object> CompletableFuture<T> runAfter(
            @Nullable CompletableFuture<?> after,
            long groupId,
            Duration timeout,
            BooleanSupplier copiesState,
            Function<Duration, CompletableFuture<T>> work) {
        return run(groupId, timeout, work, () -> "", copiesState, after);
    }

    private <T extends @Nullable Object> CompletableFuture<T> run(
            long groupId,
            Duration timeout,
            Function<Duration, CompletableFuture<T>> work,
            Supplier<String> obstacles,
            BooleanSupplier copiesState,
            @Nullable CompletableFuture<?> after) {
        long timeoutNs = Request.timeoutNs(timeout);
        if (requests.refusal(timeoutNs) != null) {
            return work.apply(timeout); // it fails with its own error
        }
        Call<T> call = new Call<>(groupId, requests.nowNs() + timeoutNs, work, obstacles);
        call.copiesState = copiesState;
        if (after == null && tryTakeSlotAtOnce(call)) {
            CompletableFuture<T> result = null;
            try {
                result = work.apply(timeout);
                return result;
            } finally {
                freeSlotWhenDone(call, result);
            }
        }
        if (!requests.waitingCalls().tryAcquire(CALL_BYTES)) {
            return CompletableFuture.failedFuture(
                    new FlotillaException.Busy("the calls that wait for their turn have reached the memory limit"
                            + describeQueue() + "; wait for some of them"));
        }
        enqueue(call, after == null);
        if (after != null) {
            var unused = after.thenRun(() -> {
                admit(call);
                startWaiting();
            });
        }
        armAlarm();
        return call;
    }

    /** A new future for the caller of {@code call}. Cancelling it drops the call, if that still waits for its turn. */
    public static <T extends @Nullable Object> CompletableFuture<T> cancelling(CompletableFuture<?> call) {
        CancellingFuture<T> result = new CancellingFuture<>();
        if (call instanceof CallPacer.Call) {
            result.setStep(call);
        }
        return result;
    }

    /** By how much calls should lengthen their pauses, so that those without a slot add no retries. At least 1. */
    public synchronized int pauseFactor() {
        return Math.max(1, unfinished / requests.maxPacedCalls());
    }

    /** For the message of a timeout: empty, or a text that begins with "; ". */
    synchronized String describeQueue() {
        return waiting.isEmpty()
                ? ""
                : "; " + waiting.size() + " " + kind + " are queued, and " + requests.maxPacedCalls() + " run at once";
    }

    private synchronized boolean tryTakeSlotAtOnce(Call<?> call) {
        return waiting.isEmpty() && !starting && tryTakeSlot(call);
    }

    private boolean tryTakeSlot(Call<?> call) {
        long nowNs = requests.nowNs();
        while (running.size() >= requests.maxPacedCalls()) {
            if (nextSlotNs(nowNs) - nowNs > 0) {
                return false;
            }
            Call<?> expired = running.iterator().next();
            running.remove(expired);
            if (expired.renewsSlot(nowNs)) {
                expired.slotFromNs = nowNs;
                running.add(expired);
            } else {
                typicalNs -= typicalNs / DECAY_DIVISOR;
            }
        }
        call.startedNs = nowNs;
        call.slotFromNs = nowNs;
        unfinished++;
        return running.add(call);
    }

    /** When a slot is free or is renewed, unless a call ends earlier. */
    private long nextSlotNs(long nowNs) {
        return running.size() < requests.maxPacedCalls()
                ? nowNs
                : running.iterator().next().slotFromNs + Math.max(minSlotNs, EXPIRY_FACTOR * typicalNs);
    }

    private synchronized void enqueue(Call<?> call, boolean isAdmitted) {
        call.number = ++lastNumber;
        byDeadline.add(call);
        if (isAdmitted) {
            waiting.add(call);
        }
    }

    private synchronized void admit(Call<?> call) {
        if (byDeadline.contains(call)) { // it may have timed out
            waiting.add(call);
        }
    }

    private void dequeue(Call<?> call) {
        waiting.remove(call);
        byDeadline.remove(call);
        requests.waitingCalls().release(CALL_BYTES);
    }

    /** Starts no call before it returns, so that a series of calls that fail at once does not recurse. */
    private void freeSlotWhenDone(Call<?> call, @Nullable CompletableFuture<?> result) {
        if (result == null || result.isDone()) {
            freeSlot(call, false);
            return;
        }
        var unused = result.whenComplete((value, cause) -> {
            if (cause instanceof CancellationException || cause instanceof TimeoutException) {
                onAbandoned();
            } else {
                freeSlot(call, cause == null);
                startWaiting();
            }
        });
    }

    /**
     * The caller has stopped waiting, but the work may go on, so its slot stays until it expires. Cancelling a loop
     * would otherwise start the calls that are about to be cancelled.
     */
    private synchronized void onAbandoned() {
        unfinished--;
    }

    private synchronized void freeSlot(Call<?> call, boolean isSample) {
        running.remove(call);
        unfinished--;
        if (isSample) {
            typicalNs += (Math.min(MAX_SAMPLE_NS, requests.nowNs() - call.startedNs) - typicalNs) / SAMPLES;
        }
    }

    private void startWaiting() {
        for (Call<?> next = takeNext(); next != null; next = takeNext()) {
            start(next);
        }
        armAlarm();
    }

    /** Gives the oldest waiting call a slot; null if there is none, or another thread will do it. */
    private synchronized @Nullable Call<?> takeNext() {
        Call<?> next = starting || waiting.isEmpty() ? null : waiting.iterator().next();
        if (next == null || !tryTakeSlot(next)) {
            return null;
        }
        dequeue(next);
        starting = true;
        return next;
    }

    private <T extends @Nullable Object> void start(Call<T> call) {
        long leftNs = call.deadlineNs - requests.nowNs();
        CompletableFuture<T> result;
        try {
            // A call that is done was cancelled.
            result = leftNs > 0 && !call.isDone()
                    ? call.work.apply(Duration.ofNanos(leftNs))
                    : CompletableFuture.failedFuture(timeoutError(call));
        } catch (RuntimeException e) {
            result = CompletableFuture.failedFuture(e);
        } finally {
            synchronized (this) {
                starting = false;
            }
        }
        freeSlotWhenDone(call, result);
        var unused = Futures.relay(result, call);
    }

    private void armAlarm() {
        long atNs;
        synchronized (this) {
            if (byDeadline.isEmpty()) {
                return;
            }
            long deadlineNs = byDeadline.first().deadlineNs;
            atNs = waiting.isEmpty() ? deadlineNs : Math.min(deadlineNs, nextSlotNs(requests.nowNs()));
        }
        alarm.ringBy(atNs);
    }

    private void onAlarm(@Nullable FlotillaException refusal) {
        for (Call<?> late = takeLate(refusal != null); late != null; late = takeLate(refusal != null)) {
            if (refusal == null) {
                armAlarm(); // the caller's callback may never return
            }
            late.completeExceptionally(refusal == null ? timeoutError(late) : notStarted(refusal));
        }
        startWaiting();
    }

    private synchronized @Nullable Call<?> takeLate(boolean any) {
        Call<?> first = byDeadline.isEmpty() ? null : byDeadline.first();
        if (first == null || (!any && first.deadlineNs - requests.nowNs() > 0)) {
            return null;
        }
        dequeue(first);
        return first;
    }

    private FlotillaException timeoutError(Call<?> call) {
        return new FlotillaException.DeadlineExceeded(
                Outcome.NOT_APPLIED,
                "the call for group " + call.groupId + " timed out before its turn, behind other " + kind
                        + "; repeat it, with a timeout that covers the whole loop" + call.obstacles.get());
    }

    private static FlotillaException notStarted(FlotillaException refusal) {
        String message = "the call was not started: " + refusal.getMessage();
        if (refusal.outcome() == Outcome.NOT_APPLIED) {
            return refusal;
        }
        return refusal instanceof FlotillaException.Stopped
                ? new FlotillaException.Stopped(Outcome.NOT_APPLIED, message)
                : new FlotillaException.Unavailable(Outcome.NOT_APPLIED, message, refusal);
    }
}
