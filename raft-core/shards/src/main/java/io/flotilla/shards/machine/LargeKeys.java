package io.flotilla.shards.machine;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.format.ShardState;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Keeps {@link ShardState#largeHashes} current while the local replica leads. Writes are sampled by their size, so a
 * key is measured about once for each sixteenth of the limit by which it grows. Marked keys are measured periodically,
 * because they can shrink without a write. Each replica also surveys all keys once, when it first leads, because
 * samples end with their process, and a release before format 4 took none. Thread safe.
 */
public final class LargeKeys {
    private static final int SAMPLES_PER_LIMIT = 16;
    private static final int MAX_SAMPLES = 64;
    private static final long RECHECK_MS = 10_000;
    /** A pause is this much longer than the measurement before it, which bounds the task's share of a core. */
    private static final int PAUSE_FACTOR = 20;

    /**
     * Finds the hashes that may be too large, by estimates of ever narrower ranges.
     *
     * @param from the first hash that is not surveyed yet
     * @param width of the next range
     */
    record Survey(long from, long width) {
        static final Survey START = new Survey(0, Ranges.END);
        private static final int ESTIMATES_PER_ROUND = 16;

        boolean isDone() {
            return from == Ranges.END;
        }

        Survey advance(ReadView store, int maxBytes, List<Long> found) {
            Survey at = this;
            for (int i = 0; i < ESTIMATES_PER_ROUND && !at.isDone(); i++) {
                long to = Math.min(Ranges.END, at.from + at.width);
                if (store.estimateBytes(RowKeys.start(at.from), RowKeys.start(to)) <= maxBytes / 2) {
                    at = new Survey(to, Math.min(Ranges.END, 2 * at.width));
                } else if (at.width > 1) {
                    at = new Survey(at.from, at.width / 2);
                } else {
                    found.add(at.from);
                    at = new Survey(to, 1);
                }
            }
            return at;
        }
    }

    /** A local query for the marks that must change: among these hashes, surveyed ones and optionally marked ones. */
    record Query(List<Long> hashes, Survey survey, boolean withMarked, int maxBytes) {
        Answer run(ReadView store, ShardState state) {
            if (!Opcode.MARK_SIZE.isEnabledIn(state)) {
                return new Answer(List.of(), survey, LeaderTask.IDLE);
            }
            List<Long> candidates = new ArrayList<>(hashes);
            Survey next = survey.advance(store, maxBytes, candidates);
            List<Step.MarkSize> changes = Stream.concat(
                            candidates.stream().filter(hash -> !state.largeHashes.contains(hash)),
                            withMarked ? state.largeHashes.stream() : Stream.empty())
                    .map(hash -> new Step.MarkSize(
                            hash, state.owns(hash) && RowTransfer.cut(store, hash, hash + 1, 0, maxBytes) == hash))
                    .filter(mark -> mark.changes(state))
                    .toList();
            boolean hasMarks = !state.largeHashes.isEmpty() || !changes.isEmpty();
            return new Answer(changes, next, !next.isDone() ? 0 : hasMarks ? RECHECK_MS : LeaderTask.IDLE);
        }
    }

    private record Answer(List<Step.MarkSize> changes, Survey survey, long pauseMs) {}

    private final long group;
    private final ShardScheduler scheduler;
    private final Supplier<NodeHost> host;
    private final ShardLimits limits;
    private final LeaderTask task;

    /** The newest sampled hashes, also on a follower, which may lead soon. Guarded by this. */
    private final Set<Long> samples = new LinkedHashSet<>();

    /** Owned by the apply thread. */
    private long bytesUntilSample;

    // Owned by the task.
    private long recheckAtMs = Long.MIN_VALUE;
    private Survey survey = Survey.START;

    public LargeKeys(long group, ShardScheduler scheduler, Supplier<NodeHost> host, ShardLimits limits) {
        this.group = group;
        this.scheduler = scheduler;
        this.host = host;
        this.limits = limits;
        this.bytesUntilSample = limits.partitionBytes() / SAMPLES_PER_LIMIT;
        this.task = new LeaderTask(scheduler, this::round);
    }

    public LeaderTask task() {
        return task;
    }

    /** Counts a write to a partition. */
    public void onWrite(long hash, long bytes) {
        bytesUntilSample -= bytes;
        if (bytesUntilSample < 0) {
            // A fixed interval could always skip the same key of a periodic load.
            long mean = Math.max(1, limits.partitionBytes() / SAMPLES_PER_LIMIT);
            bytesUntilSample = mean / 2 + Math.floorMod(scheduler.random(), mean);
            remember(hash);
            task.wake();
        }
    }

    private synchronized void remember(long hash) {
        samples.remove(hash);
        samples.add(hash);
        if (samples.size() > MAX_SAMPLES) {
            samples.remove(samples.iterator().next());
        }
    }

    private synchronized List<Long> takeSamples() {
        List<Long> taken = List.copyOf(samples);
        samples.clear();
        return taken;
    }

    private CompletableFuture<Long> round() {
        NodeHost open = host.get();
        long startMs = scheduler.nowMs();
        Query query = new Query(takeSamples(), survey, startMs >= recheckAtMs, limits.partitionBytes());
        return open.reads()
                .linearizable(group, query, limits.step())
                .thenCompose(read -> {
                    task.holdOff(Math.min(RECHECK_MS, PAUSE_FACTOR * (scheduler.nowMs() - startMs)));
                    recheckAtMs = query.withMarked ? scheduler.nowMs() + RECHECK_MS : recheckAtMs;
                    Answer answer = (Answer) Objects.requireNonNull(read);
                    CompletableFuture<?> marked = completedFuture(answer);
                    for (Step.MarkSize mark : answer.changes) {
                        marked = marked.thenCompose(
                                any -> new ShardCalls(open, limits.step()).step(group, mark.encode()));
                    }
                    return marked.thenApply(any -> {
                        survey = answer.survey;
                        return answer.pauseMs;
                    });
                })
                .whenComplete((pauseMs, failure) -> {
                    if (failure != null) {
                        query.hashes.forEach(this::remember);
                    }
                });
    }
}
