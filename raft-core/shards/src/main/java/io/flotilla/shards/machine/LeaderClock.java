package io.flotilla.shards.machine;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Failures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Commits the wall clock of a group's leader: in each term, and again when that clock jumps or drifts. It does nothing
 * until the application has asked for the date, and its checks for drift wake no group. Thread safe.
 */
public final class LeaderClock {
    private static final long CHECK_MS = 1_000;
    private static final long MAX_DRIFT_MS = 100;

    /** A slower step may store an offset that is wrong by its delay, so the next check repeats the step. */
    private static final long SLOW_STEP_MS = 1_000;

    private final long group;
    private final ShardScheduler scheduler;
    private final Supplier<NodeHost> host;
    private final Duration timeout;
    private final LeaderTask task;

    private volatile boolean used;
    private volatile long term;

    // Only rounds use these fields, and they run one at a time.
    private long lastNumber;
    private long committedTerm;

    /** The wall clock minus the monotonic clock, as it was committed. */
    private long committedSkewMs;

    private boolean wasSlow;

    public LeaderClock(long group, ShardScheduler scheduler, Supplier<NodeHost> host, Duration timeout) {
        this.group = group;
        this.scheduler = scheduler;
        this.host = host;
        this.timeout = timeout;
        this.task = new LeaderTask(scheduler, this::round);
    }

    public void start(long leaderTerm) {
        term = leaderTerm;
        task.start();
    }

    public void stop() {
        task.stop();
    }

    /** The application has asked this group for the date. */
    public void onUse() {
        if (!used) {
            used = true;
            task.wake();
        }
    }

    public String obstacle() {
        return task.obstacleFor(CHECK_MS);
    }

    private CompletableFuture<Long> round() {
        long ownTerm = term;
        if (!used) {
            return completedFuture(LeaderTask.IDLE);
        } else if (committedTerm == ownTerm
                && !wasSlow
                && Math.abs(scheduler.wallClockMs() - scheduler.nowMs() - committedSkewMs) <= MAX_DRIFT_MS) {
            return completedFuture(CHECK_MS);
        }
        NodeHost open = host.get();
        ShardCalls calls = new ShardCalls(open, timeout);
        // The read waits until a new leader has applied its log, so that this wait does not delay the step.
        return open.groups()
                .enableTime(group, timeout)
                .thenCompose(any -> calls.state(group))
                .thenCompose(state -> commit(calls, ownTerm, Math.max(lastNumber, state.clock.number()) + 1));
    }

    private CompletableFuture<Long> commit(ShardCalls calls, long ownTerm, long number) {
        lastNumber = number;
        committedTerm = 0; // a step that fails may still apply
        long startMs = scheduler.nowMs();
        long wallClockMs = scheduler.wallClockMs();
        return calls.step(group, new Step.SetClock(number, ownTerm, wallClockMs).encode())
                .thenApply(state -> {
                    if (state.clock.term() != ownTerm || state.clock.number() != number) {
                        throw Failures.retryLater("the leader of group " + group + " has changed");
                    }
                    committedTerm = ownTerm;
                    committedSkewMs = wallClockMs - startMs;
                    wasSlow = scheduler.nowMs() - startMs > SLOW_STEP_MS;
                    return CHECK_MS;
                });
    }
}
