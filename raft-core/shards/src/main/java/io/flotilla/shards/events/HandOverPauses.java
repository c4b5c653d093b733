package io.flotilla.shards.events;

import io.flotilla.request.LeaderCalls;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.ShardIds;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Pauses a group's event handlers before a planned change of leader, and tells the host when the results of the running
 * ones are stored. It is independent of the application's {@link SinkCalls#pause}. Thread safe, and no method blocks.
 *
 * <p>While calls run that are slow, only their types pause. All types pause once those calls have ended or timed out,
 * and for the last moment of the wait.
 *
 * <p>Safety argument. A relay counts as busy before it checks {@link #isPaused} for the last time. {@link #pause} ends
 * the wait only if it has paused all types before it asked the relay. So either no handler starts, or the host waits
 * for it.
 *
 * <p>The balancer does not wait like a drain. It leaves a group alone while a call takes longer than its recent ones
 * did, or while those were very long.
 */
public final class HandOverPauses implements LeaderCalls {
    private static final long POLL_MS = 20;

    /** A call is slow after this time. It is also the last moment of a wait. */
    private static final long SLOW_MS = 1_000;

    /** A balancer pauses a group for this much longer than its calls have lately taken. */
    private static final long MARGIN_MS = 500;
    /** The longest call for which a balancer pauses a group. */
    private static final long LONG_CALL_MS = 7_000;
    /** For this long after a call, a group counts as having more like it. That outlasts the pauses between retries. */
    private static final long REMEMBER_MS = 60_000;

    /** A running handler. Compared by identity. */
    static final class Call {
        private final long group;
        private final HandlerSlots.Ticket slot;
        private final long sinceMs;

        private Call(long group, HandlerSlots.Ticket slot, long sinceMs) {
            this.group = group;
            this.slot = slot;
            this.sinceMs = sinceMs;
        }
    }

    /** @param slowTypes only grows, so that the slow calls of two types cannot take turns */
    private record Pause(long sinceMs, long untilMs, Set<String> slowTypes, boolean ofAllTypes) {
        boolean covers(@Nullable String type, long nowMs) {
            return nowMs < untilMs && (ofAllTypes || (type != null && slowTypes.contains(type)));
        }
    }

    private static final Pause NONE = new Pause(0, Long.MIN_VALUE, Set.of(), false);

    private record Ended(long tookMs, long atMs) {}

    private final long longestWaitMs;
    private final ShardScheduler scheduler;
    private final Map<Long, Pause> pauses = new ConcurrentHashMap<>();
    /** By group that this host leads: whether a handler runs, or a result is not stored yet. */
    private final Map<Long, BooleanSupplier> leaders = new ConcurrentHashMap<>();

    private final Set<Call> calls = ConcurrentHashMap.newKeySet();
    /** By group: its longest call lately. */
    private final Map<Long, Ended> longest = new ConcurrentHashMap<>();

    /** When a service that stops gives up its wait; the maximum while it runs. */
    private volatile long stopAtMs = Long.MAX_VALUE;
    /** The pause of all groups in a stop. No leadership moves until it ends, so they share their last moment. */
    private volatile Pause stopPause = NONE;

    public HandOverPauses(Duration longestWait, ShardScheduler scheduler) {
        this.longestWaitMs = longestWait.toMillis();
        this.scheduler = scheduler;
    }

    @Override
    public boolean pause(long groupId, long forNs, long waitNs) {
        if (!ShardIds.isShard(groupId)) {
            return false;
        }
        long nowMs = scheduler.nowMs();
        Pause old = pauses.getOrDefault(groupId, NONE);
        boolean continues = nowMs < old.untilMs;
        long sinceMs = continues ? old.sinceMs : nowMs;
        long leftMs = Math.min(sinceMs + longestWaitMs, stopAtMs) - nowMs;
        Pause pause = widen(
                new Pause(
                        sinceMs,
                        nowMs + TimeUnit.NANOSECONDS.toMillis(forNs),
                        continues ? old.slowTypes : Set.of(),
                        false),
                call -> call.group == groupId,
                Math.min(leftMs, TimeUnit.NANOSECONDS.toMillis(waitNs)));
        pauses.put(groupId, pause);
        BooleanSupplier isBusy = leaders.get(groupId);
        return leftMs > 0 && isBusy != null && (!pause.ofAllTypes || isBusy.getAsBoolean());
    }

    /** Adds the types of the slow calls, or all types if there are none, or the time is nearly up. */
    private Pause widen(Pause pause, Predicate<Call> awaited, long leftMs) {
        long nowMs = scheduler.nowMs();
        Set<String> types = calls.stream()
                .filter(call -> awaited.test(call) && nowMs - call.sinceMs >= SLOW_MS && call.slot.isHeld())
                .map(call -> call.slot.type())
                .collect(Collectors.toCollection(HashSet::new));
        boolean ofAllTypes = types.isEmpty() || leftMs <= SLOW_MS;
        types.addAll(pause.slowTypes);
        return new Pause(pause.sinceMs, pause.untilMs, types, ofAllTypes);
    }

    @Override
    public boolean hasLongCalls(long groupId) {
        long nowMs = scheduler.nowMs();
        longest.values().removeIf(call -> nowMs - call.atMs >= REMEMBER_MS);
        long usualMs = longest.getOrDefault(groupId, new Ended(0, nowMs)).tookMs;
        return usualMs > LONG_CALL_MS
                || calls.stream().anyMatch(call -> call.group == groupId && nowMs - call.sinceMs > usualMs + MARGIN_MS);
    }

    Call onCall(long group, HandlerSlots.Ticket slot) {
        Call call = new Call(group, slot, scheduler.nowMs());
        calls.add(call);
        return call;
    }

    void onReturn(Call call) {
        long nowMs = scheduler.nowMs();
        longest.merge(
                call.group,
                new Ended(nowMs - call.sinceMs, nowMs),
                (old, next) -> old.tookMs > next.tookMs && nowMs - old.atMs < REMEMBER_MS ? old : next);
        calls.remove(call);
    }

    /** Pauses all groups permanently. Completes once none is busy, or at the limit, after which no transfer waits. */
    public synchronized CompletableFuture<?> stop(Duration limit) {
        stopAtMs = Math.min(stopAtMs, scheduler.nowMs() + Math.min(longestWaitMs, limit.toMillis()));
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        awaitIdle(done);
        return done;
    }

    /** @param type null for an event whose type is not known yet */
    boolean isPaused(long group, @Nullable String type) {
        long nowMs = scheduler.nowMs();
        return stopPause.covers(type, nowMs) || pauses.getOrDefault(group, NONE).covers(type, nowMs);
    }

    /** Keeps a pause, because a transfer can begin before the state machine learns of its leadership. */
    void onLeaderStart(long group, BooleanSupplier isBusy) {
        leaders.put(group, isBusy);
    }

    void onLeaderStop(long group, BooleanSupplier isBusy) {
        if (leaders.remove(group, isBusy)) {
            pauses.remove(group);
        }
    }

    private synchronized void awaitIdle(CompletableFuture<Boolean> done) {
        long leftMs = stopAtMs - scheduler.nowMs();
        stopPause = widen(new Pause(0, Long.MAX_VALUE, stopPause.slowTypes, false), any -> true, leftMs);
        if (leftMs > 0
                && (!stopPause.ofAllTypes || leaders.values().stream().anyMatch(BooleanSupplier::getAsBoolean))) {
            scheduler.schedule(POLL_MS, () -> awaitIdle(done));
        } else {
            done.complete(true);
        }
    }
}
