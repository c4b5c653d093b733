package io.flotilla.progress;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.sim.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/** Sends writes to counters, and records their outcomes and latencies. */
final class Writes {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Stage stage;
    /** By group, the counter values of the acknowledged writes. */
    private final Map<Long, TreeSet<Long>> results = new TreeMap<>();
    /** By group, the writes that were sent and not rejected. */
    private final Map<Long, Long> mayBeApplied = new TreeMap<>();
    /** By group, the start of the first write since the last success. */
    private final Map<Long, Long> waitingSinceMs = new TreeMap<>();

    private final List<Long> latenciesMs = new ArrayList<>();
    private long pending;
    private long failed;
    private long proposedBytes;
    private long longestGapMs;
    private boolean stopped;

    Writes(Stage stage) {
        this.stage = stage;
    }

    /** Runs the action at a fixed rate until {@link #stop}, with a number that counts from 0. */
    void atRate(double perSecond, LongConsumer action) {
        repeat((long) (1e9 / perSecond), 0, action);
    }

    private void repeat(long intervalNs, long number, LongConsumer action) {
        stage.world().after(intervalNs, () -> {
            if (!stopped) {
                action.accept(number);
                repeat(intervalNs, number + 1, action);
            }
        });
    }

    /** Returns a future that completes when the write has succeeded or failed. */
    CompletableFuture<?> send(NodeHost via, long group, int bytes) {
        return record(group, bytes, via.propose(group, new byte[bytes], TIMEOUT, Routing.FORWARD));
    }

    CompletableFuture<?> sendInSession(NodeHost via, long group, int bytes) {
        return record(group, bytes, via.sessions().propose(group, new byte[bytes], TIMEOUT));
    }

    private CompletableFuture<?> record(long group, int bytes, CompletableFuture<ProposalResult> write) {
        long startMs = stage.nowMs();
        pending++;
        proposedBytes += bytes;
        mayBeApplied.merge(group, 1L, Long::sum);
        waitingSinceMs.putIfAbsent(group, startMs);
        return write.whenComplete((result, cause) -> {
            pending--;
            if (cause == null) {
                onSuccess(group, result.value(), startMs);
                return;
            }
            failed++;
            if (cause instanceof FlotillaException failure && failure.outcome() == Outcome.NOT_APPLIED) {
                mayBeApplied.merge(group, -1L, Long::sum);
            }
        });
    }

    private void onSuccess(long group, long value, long startMs) {
        boolean isNew =
                results.computeIfAbsent(group, unused -> new TreeSet<>()).add(value);
        stage.world().expect(isNew, "distinct results", "two writes of one group got the same counter value");
        latenciesMs.add(stage.nowMs() - startMs);
        Long sinceMs = waitingSinceMs.remove(group);
        longestGapMs = Math.max(longestGapMs, sinceMs == null ? 0 : stage.nowMs() - sinceMs);
    }

    /** Forgets the figures so far. */
    void resetFigures() {
        failed = 0;
        proposedBytes = 0;
        longestGapMs = 0;
        latenciesMs.clear();
    }

    /** Ends the steady load, and waits for the pending writes. */
    void stop() {
        stopped = true;
        assertThat(stage.runUntil(() -> pending == 0, 2 * TIMEOUT.toMillis()))
                .as("all writes end")
                .isTrue();
    }

    long failed() {
        return failed;
    }

    long proposedBytes() {
        return proposedBytes;
    }

    long longestGapMs() {
        return waitingSinceMs.values().stream()
                .map(sinceMs -> stage.nowMs() - sinceMs)
                .reduce(longestGapMs, Math::max);
    }

    /** The latency that this fraction of the successful writes stayed within. */
    long latencyMs(double quantile) {
        return latenciesMs.stream().sorted().toList().get((int) (quantile * (latenciesMs.size() - 1)));
    }

    /** Asserts that a counter includes every acknowledged write, no rejected write, and no write twice. */
    void assertExplains(long group, long count) {
        TreeSet<Long> values = results.get(group);
        assertThat(count)
                .as("the counter of group %d", group)
                .isBetween(values == null ? 0 : values.last(), mayBeApplied.getOrDefault(group, 0L));
    }
}
