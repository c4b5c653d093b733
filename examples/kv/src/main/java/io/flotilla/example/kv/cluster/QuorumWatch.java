package io.flotilla.example.kv.cluster;

import io.flotilla.ConsistencyReport;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs a consistency check, which may take minutes, for as long as this node reaches the group's quorum. A node that is
 * cut off then fails the request within seconds, and the caller can use another node.
 */
final class QuorumWatch {
    private static final long PAUSE_MS = 1_000;

    private QuorumWatch() {}

    /** @param confirm fails within seconds unless a quorum answers; called before, during and after the check */
    static CompletableFuture<ConsistencyReport> run(
            Supplier<CompletableFuture<?>> confirm, Supplier<CompletableFuture<ConsistencyReport>> check) {
        return confirm.get().thenCompose(confirmed -> {
            // If replicas did not answer, this node may be the one that is cut off, so confirm the quorum again.
            CompletableFuture<ConsistencyReport> result = check.get()
                    .thenCompose(report -> report.failures().isEmpty()
                            ? CompletableFuture.completedFuture(report)
                            : confirm.get().thenApply(again -> report));
            watch(confirm, result);
            return result;
        });
    }

    private static void watch(Supplier<CompletableFuture<?>> confirm, CompletableFuture<?> result) {
        CompletableFuture.delayedExecutor(PAUSE_MS, TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> {
                    if (!result.isDone()) {
                        var unused = confirm.get().whenComplete((confirmed, failure) -> {
                            if (failure == null) {
                                watch(confirm, result);
                            } else {
                                result.completeExceptionally(failure);
                            }
                        });
                    }
                });
    }
}
