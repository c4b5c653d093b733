package io.flotilla.shards.machine;

import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.timers.Deadlines;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Fires a group's overdue timers while the local replica leads. The engine's timer entries fire only a few, because all
 * replicas must do the same, and only the leader's entry can name a count that fits their measured cost. In a group
 * that records its calls, the engine's entries fire none. Thread safe.
 */
public final class TimerBacklog {
    private static final int MAX_TIMERS = 256;
    private static final long RESET_AFTER_MS = 1_000;
    private static final long RETRY_MS = 100;

    private final Pace pace = new Pace(Deadlines.TIMERS_PER_ENTRY, MAX_TIMERS);
    private final ShardScheduler scheduler;
    private final LeaderTask task;
    private volatile boolean overdue;
    private volatile boolean recordedAreDue;
    private volatile long lastMs;

    public TimerBacklog(long group, ShardScheduler scheduler, Supplier<ShardCalls> calls) {
        this.scheduler = scheduler;
        this.task = new LeaderTask(scheduler, () -> {
            int limit = pace.limit();
            if (recordedAreDue) { // preparing ends by time, so the count needs no pace
                return fire(calls.get(), group, MAX_TIMERS).thenApply(changed -> changed > 0 ? 0 : RETRY_MS);
            } else if (!overdue || limit <= Deadlines.TIMERS_PER_ENTRY) {
                return CompletableFuture.completedFuture(LeaderTask.IDLE);
            }
            return fire(calls.get(), group, limit).thenApply(any -> LeaderTask.IDLE);
        });
    }

    private static CompletableFuture<Long> fire(ShardCalls calls, long group, int limit) {
        return calls.caller()
                .propose(group, Opcode.FIRE.writer().number(limit).toBytes(), calls.timeout(), Routing.FORWARD)
                .thenApply(ProposalResult::value);
    }

    /** Call it on every replica, so that a new leader knows. */
    public void onRecordedTimers(boolean due) {
        if (due != recordedAreDue) {
            recordedAreDue = due;
            task.wake();
        }
    }

    public LeaderTask task() {
        return task;
    }

    /** @param more whether further timers are due */
    public void onFired(int timers, long tookMs, boolean more) {
        if (scheduler.nowMs() - tookMs - lastMs > RESET_AFTER_MS) {
            pace.reset();
        }
        lastMs = scheduler.nowMs();
        pace.measure(timers, tookMs);
        overdue = more;
        if (more) {
            task.wake();
        }
    }
}
