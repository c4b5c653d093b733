package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import io.flotilla.LogPosition;
import io.flotilla.codec.LogFetch;
import io.flotilla.engine.runtime.TaskLoop;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * One fetch of a client's subscription. The client keeps the position, so nothing stays on this host between fetches.
 * Owned by the subscription loop.
 */
final class ClientFetch {
    private final SubscriptionContext host;
    private final LogFetch request;
    private final LogFetcher fetcher;
    private final CompletableFuture<LogFetch.Batch> result = new CompletableFuture<>();

    ClientFetch(SubscriptionContext host, LogFetch request) {
        this.host = host;
        this.request = request;
        this.fetcher = new LogFetcher(host, request.groupId(), request.from(), this::answer, this::onError);
    }

    CompletableFuture<LogFetch.Batch> start() {
        TaskLoop.Timer timeout = host.loop().schedule(request.waitMs(), this::onTimeout);
        var unused = result.whenComplete((batch, cause) -> {
            host.loop().cancel(timeout);
            fetcher.cancel();
        });
        fetcher.continueForClient(request);
        fetcher.fetch();
        return result;
    }

    /** Ends the fetch without commands, unless it has ended. */
    void endEmpty() {
        answer(List.of());
    }

    /** The next fetch would repeat the search, so members that do not answer get no more time than this. */
    private void onTimeout() {
        FlotillaException.LogCompacted compacted = fetcher.compactedSoFar();
        if (compacted != null) {
            onError(compacted);
        } else if (fetcher.position(List.of()).leaderHost().isEmpty()) {
            onError(new FlotillaException.NoLeader(request.groupId()));
        } else {
            endEmpty();
        }
    }

    private void answer(List<LogEntry> commands) {
        result.complete(fetcher.position(commands));
    }

    private void onError(FlotillaException cause) {
        if (cause instanceof FlotillaException.LogCompacted compacted) {
            boolean replaced = compacted.firstIndex() == 0;
            LogPosition next = replaced ? request.from() : LogFetch.withIndex(request.from(), compacted.firstIndex());
            result.complete(new LogFetch.Batch(
                    0, next, 0, replaced ? LogFetch.Gap.REPLACED : LogFetch.Gap.COMPACTED, "", List.of()));
        } else {
            result.completeExceptionally(cause);
        }
    }
}
