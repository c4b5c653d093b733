package io.flotilla.example.kv.api;

import io.flotilla.Outcome;
import io.flotilla.example.kv.store.KvBatch;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A batch in which operations have failed, as reported by both HTTP and Thrift.
 *
 * @param failures at least one, in the order of the batch
 * @param opCount the number of all operations
 * @param outcome {@code NOT_APPLIED} if no write had an effect, and otherwise {@code UNKNOWN}
 */
public record BatchFailure(List<Failure> failures, int opCount, Outcome outcome) {
    /** Returns null if every operation has succeeded. */
    public static @Nullable BatchFailure of(List<KvBatch.Op> ops, List<OpResult> results) {
        List<Failure> failures =
                results.stream().map(OpResult::failure).filter(Objects::nonNull).toList();
        if (failures.isEmpty()) {
            return null;
        }
        boolean hasNoEffect =
                IntStream.range(0, ops.size()).allMatch(i -> ops.get(i).isGet() || isRefused(results.get(i)));
        return new BatchFailure(failures, ops.size(), hasNoEffect ? Outcome.NOT_APPLIED : Outcome.UNKNOWN);
    }

    /** Whether every operation has failed without an effect. */
    public boolean isWhollyRefused() {
        return failures.size() == opCount && outcome == Outcome.NOT_APPLIED;
    }

    /** Whether the whole batch may succeed later or on another node. */
    public boolean isRetryable() {
        return isWhollyRefused() && failures.stream().allMatch(Failure::isRetryable);
    }

    /** Says how many operations have failed. */
    public String summary() {
        return failures.size() + " of " + opCount + " operations failed";
    }

    private static boolean isRefused(OpResult result) {
        Failure failure = result.failure();
        return failure != null && failure.outcome() == Outcome.NOT_APPLIED;
    }
}
