package io.flotilla.shards.events;

import io.flotilla.request.LeaderCalls;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.ShardIds;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Pauses a group's event handlers before a planned change of leader, and tells the host when the results of the running
 * ones are stored. It is independent of the application's {@link SinkCalls#pause}. Thread safe, and no method blocks.
 *
 * <p>Safety argument. A relay counts as busy before it checks {@link #isPaused} for the last time, and {@link #pause}
 * sets the pause before it asks the relay. So either no handler starts, or the host waits for it.
 */
public final class HandOverPauses implements LeaderCalls {
    private static final long POLL_MS = 20;

    /** A balancer pauses a group for this much longer than its calls have lately taken. */
    private static final long MARGIN_MS = 500;
    /** The longest call for which a balancer pauses a group. */
    private static final long LONG_CALL_MS = 7_000;
    /** For this long after a call, a group counts as having more like it. That outlasts the pauses between retries. */
    private static final long REMEMBER_MS = 60_000;

    /** A running handler. Compared by identity. */
    static final class Call {
        private final long group;
        private final long sinceMs;

        private Call(long group, long sinceMs) {
            this.group = group;
            this.sinceMs = sinceMs;
        }
    }

    private record Pause(long sinceMs, long untilMs) {}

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

    public HandOverPauses(Duration longestWait, ShardScheduler scheduler) {
        this.longestWaitMs = longestWait.toMillis();
        this.scheduler = scheduler;
    }

    @Override
    public boolean pause(long groupId, long forNs) {
        if (!ShardIds.isShard(groupId)) {
            return false;
        }
        long nowMs = scheduler.nowMs();
        Pause pause = pauses.merge(
                groupId,
                new Pause(nowMs, nowMs + TimeUnit.NANOSECONDS.toMillis(forNs)),
                (old, next) -> nowMs < old.untilMs ? new Pause(old.sinceMs, next.untilMs) : next);
        BooleanSupplier isBusy = leaders.get(groupId);
        return nowMs - pause.sinceMs < longestWaitMs && nowMs < stopAtMs && isBusy != null && isBusy.getAsBoolean();
    }

    @Override
    public boolean hasLongCalls(long groupId) {
        long nowMs = scheduler.nowMs();
        longest.values().removeIf(call -> nowMs - call.atMs >= REMEMBER_MS);
        long usualMs = longest.getOrDefault(groupId, new Ended(0, nowMs)).tookMs;
        return usualMs > LONG_CALL_MS
                || calls.stream().anyMatch(call -> call.group == groupId && nowMs - call.sinceMs > usualMs + MARGIN_MS);
    }

    Call onCall(long group) {
        Call call = new Call(group, scheduler.nowMs());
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

    boolean isPaused(long group) {
        Pause pause = pauses.get(group);
        return stopAtMs != Long.MAX_VALUE || (pause != null && scheduler.nowMs() < pause.untilMs);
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

    private void awaitIdle(CompletableFuture<Boolean> done) {
        if (scheduler.nowMs() < stopAtMs && leaders.values().stream().anyMatch(BooleanSupplier::getAsBoolean)) {
            scheduler.schedule(POLL_MS, () -> awaitIdle(done));
        } else {
            done.complete(true);
        }
    }
}
