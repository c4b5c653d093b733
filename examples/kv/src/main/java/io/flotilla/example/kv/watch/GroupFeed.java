package io.flotilla.example.kv.watch;

import static java.util.Objects.requireNonNull;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.HistoryGoneException;
import io.flotilla.example.kv.store.ChangeHistory;
import io.flotilla.example.kv.store.Changes;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.store.Positions;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Follows one group for all its watchers on this node. Silence can mean that the group is idle or that this node is cut
 * off, so the feed regularly compares its index with a linearizable read. Owned by the hub's thread.
 */
final class GroupFeed {
    private static final long CONFIRM_INTERVAL_NS = 2_000_000_000L;

    /** The feed fails if it has not been known to be current for this long. */
    private static final long SILENCE_NS = 8_000_000_000L;

    /** An unused feed is kept this long, because a client that polls has no watcher between two calls. */
    private static final long LINGER_NS = 2_000_000_000L;

    /** If the source does not deliver confirmed changes within this time, the feed asks other nodes. */
    private static final long STALL_NS = 200_000_000L;

    private static final int POLL_WAIT_MS = 5_000;
    private static final long UNKNOWN = -1;

    final int group;
    private final WatchHub hub;
    private final ChangeSource source;
    private final ChangeHistory.Group replica;

    /** The changes that were read from other nodes. */
    private final ChangeHistory.Group cache;

    /** The log index up to which changes have been published. */
    private long index = UNKNOWN;

    private int repairCount;

    /** The pending wait or fetch. The result of any other is ignored. */
    private @Nullable CompletableFuture<?> pending;

    /**
     * Whether {@link #pending} waits for the group to advance, as opposed to fetching changes that are known to exist.
     */
    private boolean waiting;

    /** The confirmation in progress. It completes when the index reaches {@link #target}. */
    private @Nullable CompletableFuture<Boolean> confirmation;

    /** Shared by the callers that arrived after the current confirmation began. */
    private @Nullable CompletableFuture<Boolean> nextConfirmation;

    private long target = UNKNOWN;
    private long targetNs;
    private long confirmedNs = System.nanoTime();
    private String problem = "no answer";
    private int watchers;
    private long releasedNs;
    private boolean closed;

    GroupFeed(int group, WatchHub hub, ChangeSource source, ChangeHistory history) {
        this.group = group;
        this.hub = hub;
        this.source = source;
        this.replica = history.ofReplica(group);
        this.cache = history.newCache();
    }

    long index() {
        return index;
    }

    int repairCount() {
        return repairCount;
    }

    void retain() {
        watchers++;
    }

    void release(long nowNs) {
        watchers--;
        releasedNs = nowNs;
    }

    /** Completes when the index includes every write that was acknowledged before this call. */
    CompletableFuture<Boolean> confirm() {
        if (nextConfirmation == null) {
            nextConfirmation = new CompletableFuture<>();
        }
        CompletableFuture<Boolean> result = nextConfirmation;
        startConfirmation();
        return result;
    }

    private void startConfirmation() {
        if (confirmation == null && nextConfirmation != null && !closed) {
            confirmation = nextConfirmation;
            nextConfirmation = null;
            hub.onComplete(source.confirmedPosition(group), this::onTarget, this::finishConfirmation);
        }
    }

    private void onTarget(long position) {
        if (closed) {
            return;
        }
        target = Positions.index(position);
        targetNs = System.nanoTime();
        if (index == UNKNOWN) {
            index = target;
            repairCount = Positions.repairCount(position);
            follow();
        } else if (repairCount != Positions.repairCount(position)) {
            close(HistoryGoneException.afterRepair(group));
            return;
        }
        checkTarget();
    }

    private void checkTarget() {
        if (target != UNKNOWN && index >= target) {
            finishConfirmation(null);
        }
    }

    private void finishConfirmation(@Nullable Throwable failure) {
        CompletableFuture<Boolean> finished = requireNonNull(confirmation);
        confirmation = null;
        target = UNKNOWN;
        if (failure == null) {
            confirmedNs = System.nanoTime();
            problem = "no answer";
            finished.complete(true);
        } else {
            problem = String.valueOf(failure.getMessage());
            finished.completeExceptionally(failure);
        }
        startConfirmation();
    }

    /** Returns changes from this node's memory; null if it has nothing beyond {@code query.after()}. */
    @Nullable
    Changes readLocally(ChangeQuery query) {
        Changes changes = query.readFrom(replica);
        if (changes == null || changes.through() == query.after()) {
            changes = query.readFrom(cache);
        }
        return changes == null || changes.through() == query.after() ? null : changes;
    }

    /** Publishes the next changes, and arranges to be called again. */
    private void follow() {
        if (closed) {
            return;
        }
        Changes local = source.isLocal(group) ? nextQuery(0).readFrom(replica) : null;
        if (local == null) {
            fetch(index < target ? 0 : POLL_WAIT_MS);
            return;
        }
        publish(local);
        waiting = true;
        await(replica.whenAdvanced(index), advanced -> follow());
    }

    private ChangeQuery nextQuery(int waitMs) {
        return new ChangeQuery(group, index, Long.MAX_VALUE, waitMs, KeyFilter.ALL);
    }

    private void fetch(int waitMs) {
        waiting = waitMs > 0;
        await(source.fetch(nextQuery(waitMs)), changes -> {
            cache.append(index, changes);
            publish(changes);
            follow();
        });
    }

    @SuppressWarnings("ReferenceEquality") // futures have only an identity
    private <T> void await(CompletableFuture<T> step, Consumer<T> then) {
        cancelPending();
        pending = step;
        hub.onComplete(
                step,
                result -> {
                    if (step == pending) {
                        then.accept(result);
                    }
                },
                failure -> {
                    if (step == pending) {
                        close(failure);
                    }
                });
    }

    private void cancelPending() {
        if (pending != null && !pending.isDone()) {
            pending.cancel(false);
        }
        pending = null;
    }

    private void publish(Changes changes) {
        long previous = index;
        index = changes.through();
        hub.publish(group, previous, changes.list());
        checkTarget();
    }

    void tick(long nowNs) {
        if ((watchers == 0 && nowNs - releasedNs > LINGER_NS) || nowNs - confirmedNs > SILENCE_NS) {
            close(new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "this node cannot confirm that it has the latest changes of group " + group + " (" + problem
                            + "); resume on another node",
                    null));
        } else if (confirmation == null && nowNs - confirmedNs > CONFIRM_INTERVAL_NS) {
            var unused = confirm();
        } else if (waiting && index < target && nowNs - targetNs > STALL_NS) {
            fetch(0);
        }
    }

    private void close(Throwable cause) {
        closed = true;
        cancelPending();
        hub.removeFeed(group, cause);
    }
}
