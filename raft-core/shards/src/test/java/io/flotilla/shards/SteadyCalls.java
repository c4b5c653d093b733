package io.flotilla.shards;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;

/** Starts calls at a fixed rate in simulated time, whether or not the earlier ones have ended. */
final class SteadyCalls {
    record Ended(long startMs, long endMs, boolean isAnswered) {}

    private final ShardScheduler scheduler;
    private final long periodMs;
    private final IntFunction<CompletableFuture<?>> call;
    private final List<Ended> ended = new ArrayList<>();
    private int started;
    private boolean stopped;

    /** @param call gets the number of the call, from 0 */
    SteadyCalls(ShardScheduler scheduler, long periodMs, IntFunction<CompletableFuture<?>> call) {
        this.scheduler = scheduler;
        this.periodMs = periodMs;
        this.call = call;
        scheduler.schedule(0, this::callNext);
    }

    void stop() {
        stopped = true;
    }

    boolean isIdle() {
        return ended.size() == started;
    }

    /** The calls that have started at this time or later, and have ended. */
    List<Ended> since(long ms) {
        return ended.stream().filter(each -> each.startMs >= ms).toList();
    }

    long answersBetween(long fromMs, long toMs) {
        return ended.stream()
                .filter(each -> each.isAnswered && each.endMs >= fromMs && each.endMs < toMs)
                .count();
    }

    private void callNext() {
        if (!stopped) {
            long startMs = scheduler.nowMs();
            var unused = call.apply(started++)
                    .whenComplete(
                            (answer, failure) -> ended.add(new Ended(startMs, scheduler.nowMs(), failure == null)));
            scheduler.schedule(periodMs, this::callNext);
        }
    }
}
