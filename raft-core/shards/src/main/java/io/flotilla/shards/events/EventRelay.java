package io.flotilla.shards.events;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import io.flotilla.shards.Event;
import io.flotilla.shards.EventSink;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.Shards;
import io.flotilla.shards.format.EachEvent;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.partition.EventTable;
import io.flotilla.shards.partition.HiddenKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a group's events to the sink while the local replica leads. The main lane takes them by their arrival. It parks
 * a key whose event fails, and the retry lane delivers that key's events until it has caught up. Thread safe.
 *
 * <p><b>Order.</b> The main lane advances past an event only if the sink has accepted it, or its key is parked. A
 * parked key's batch starts after its last accepted event, and the key is released only when all its skipped events are
 * accepted or gone. An event is deleted only after it was accepted. So every batch, also of a former leader or of a
 * move's source, follows a delivery of all earlier events of its keys.
 */
public final class EventRelay implements EventDelivery {
    private static final Logger LOG = LoggerFactory.getLogger(EventRelay.class);

    /** Lets a busy group's events gather, because each batch costs several wake-ups. */
    private static final long GATHER_MS = 10;

    private static final int FIRST_LIMIT = 16;
    private static final long FIRST_BACKOFF_MS = 100;
    private static final long MAX_BACKOFF_MS = 10_000;

    /** The longest backoff of a lane after failures of single keys. */
    private static final long MAX_KEY_BACKOFF_MS = 1_000;

    /** The sink counts as down once this many keys have failed with no event accepted in between. */
    static final int KEYS_OF_AN_OUTAGE = 10;

    static final long STALLED_MS = 10_000;
    static final long LOG_EVERY_MS = 60_000;
    private static final long NEVER = Long.MAX_VALUE;

    /** The handler of the events that have been failing for {@code afterMs}. */
    public record Undeliverable(long afterMs, EventSink.FailureHandler handler) {}

    /**
     * What a relay needs from its host. The suppliers throw while the host is not open.
     *
     * @param obstacle why this build may not deliver an event; empty if it may
     */
    public record Context(
            Supplier<NodeHost> host,
            Supplier<Shards> shards,
            SinkCalls sink,
            @Nullable Undeliverable undeliverable,
            ShardScheduler scheduler,
            Duration timeout,
            Function<Event, String> obstacle) {}

    private final long group;
    private final Context context;
    private final Lane main;
    private final Lane retries;
    private final EventDeletions deletions;

    // Guarded by this. The position and the parked keys stay valid when the leadership changes.
    private final ParkedKeys parked = new ParkedKeys();
    private byte[] position = {};
    private int limit = FIRST_LIMIT;
    private boolean leading;
    private long backoffMs;
    private long retryBackoffMs;
    private long acceptedMs = Long.MIN_VALUE;
    private long nextLogMs = Long.MIN_VALUE;

    /** The start of the main lane's current run of failures. */
    private long failingSinceMs = NEVER;

    private SinkCalls.@Nullable Delivered failure;

    public EventRelay(long group, Context context) {
        this.group = group;
        this.context = context;
        this.main = new Lane(group, context, this::deliverNext);
        this.retries = new Lane(group, context, this::retryNext);
        this.deletions = new EventDeletions(group, context);
    }

    @Override
    public void start() {
        synchronized (this) {
            leading = true;
            clearFailure();
        }
        main.start();
        retries.start();
        deletions.task.start();
    }

    @Override
    public void stop() {
        synchronized (this) {
            leading = false;
        }
        main.stop();
        retries.stop();
        deletions.task.stop();
    }

    @Override
    public void wake(long index) {
        main.onApplied(index);
        retries.onApplied(index);
        main.task.wake();
    }

    @Override
    public void onKeysLeft(Ranges hashes, long index) {
        main.onKeysLeft(hashes, index);
        retries.onKeysLeft(hashes, index);
    }

    @Override
    public String problem() {
        String obstacle = main.task.obstacleFor(STALLED_MS);
        synchronized (this) {
            long sinceMs = context.scheduler.nowMs() - STALLED_MS;
            List<ParkedKeys.Parked> failing = parked.failingSince(sinceMs).stream()
                    .filter(each -> each.failingSinceMs > acceptedMs)
                    .filter(each -> !Objects.requireNonNull(each.failure).awaitsDeploy())
                    .toList();
            SinkCalls.Delivered last = failingSinceMs <= sinceMs
                    ? failure
                    : failing.size() >= KEYS_OF_AN_OUTAGE ? failing.get(0).failure : null;
            obstacle = leading && last != null
                    ? last.failure() + (last.cause() == null ? "" : "; see flotilla events")
                    : obstacle;
        }
        return obstacle.isEmpty() ? "" : "its events are not delivered: " + obstacle;
    }

    @Override
    public boolean isPaused() {
        return context.sink.isPaused();
    }

    @Override
    public synchronized List<String> warnings() {
        return leading ? ParkedKeys.describe(parked.failingSince(context.scheduler.nowMs() - STALLED_MS)) : List.of();
    }

    @Override
    public synchronized String errorOf(byte[] key) {
        ParkedKeys.Parked own = parked.get(key);
        SinkCalls.Delivered last = own != null ? own.failure : failure != null && !failure.blamesKey() ? failure : null;
        return last == null ? "" : last.detail();
    }

    private CompletableFuture<Long> deliverNext() {
        byte[] query;
        synchronized (this) {
            parked.forgetBefore(position);
            query = EventTable.query(position, limit);
        }
        return deletions.isFull() ? completedFuture(GATHER_MS) : main.read(query, this::deliver);
    }

    private CompletableFuture<Long> deliver(EventTable.Page page) {
        List<Integer> chosen = new ArrayList<>();
        synchronized (this) {
            for (int i = 0; i < page.events().size(); i++) {
                if (!parked.takes(page.events().get(i).key(), page.arrivalOf(i))) {
                    chosen.add(i);
                }
            }
            if (chosen.isEmpty()) {
                position = page.next();
                if (!page.full()) {
                    failingSinceMs = NEVER;
                    failure = null;
                }
            }
            if (parked.nextDue().isPresent()) {
                retries.task.wake();
            }
        }
        if (chosen.isEmpty()) {
            return completedFuture(page.full() ? 0 : LeaderTask.IDLE);
        }
        // The sink owns the arrays of an event.
        List<byte[]> keys =
                chosen.stream().map(i -> page.events().get(i).key().clone()).toList();
        return main.deliver(chosen.stream().map(page.events()::get).toList()).thenApply(outcome -> {
            deletions.add(chosen.subList(0, outcome.accepted()).stream()
                    .map(page.receipts()::get)
                    .toList());
            return onDelivered(page, chosen, keys, outcome);
        });
    }

    /** Returns the pause until the next round. */
    private synchronized long onDelivered(
            EventTable.Page page, List<Integer> chosen, List<byte[]> keys, SinkCalls.Delivered outcome) {
        long nowMs = context.scheduler.nowMs();
        limit = context.sink.nextLimit(limit, chosen.size(), outcome);
        if (outcome.accepted() > 0) {
            onAccepted();
        }
        if (outcome.accepted() == chosen.size()) {
            position = page.next();
            main.task.holdOff(page.full() ? 0 : GATHER_MS);
            return page.full() ? 0 : LeaderTask.IDLE;
        }
        int next = chosen.get(outcome.accepted());
        position = page.arrivalOf(next);
        if (outcome.failure().isEmpty()) {
            return 0;
        }
        String id = page.events().get(next).id();
        ParkedKeys.Parked key = outcome.blamesKey() ? parked.park(keys.get(outcome.accepted()), position) : null;
        if (key != null) {
            key.onFailure(id, outcome, nowMs);
            retries.task.wake();
        }
        log(key, outcome);
        if (key != null && outcome.awaitsDeploy()) {
            return 0;
        }
        failure = outcome;
        failingSinceMs = Math.min(failingSinceMs, nowMs);
        backoffMs = outcome.accepted() > 0
                ? 0
                : Math.min(
                        key != null ? MAX_KEY_BACKOFF_MS : MAX_BACKOFF_MS, Math.max(FIRST_BACKOFF_MS, 2 * backoffMs));
        main.task.holdOff(backoffMs);
        return backoffMs;
    }

    private CompletableFuture<Long> retryNext() {
        ParkedKeys.Parked key;
        byte[] last;
        byte[] query;
        synchronized (this) {
            key = parked.nextDue().orElse(null);
            if (key == null) {
                return completedFuture(LeaderTask.IDLE);
            }
            long waitMs = key.dueMs - context.scheduler.nowMs();
            if (waitMs > 0 || deletions.isFull()) {
                return completedFuture(Math.max(GATHER_MS, waitMs));
            }
            last = key.last;
            // The sink may have proposed the key's later events under request ids. Only a redelivery renews those ids.
            boolean renews = key.failure != null && key.failures % 2 == 0 && key.limit == 1;
            query = EventTable.query(key.key, key.from, last, renews ? EventTable.MAX_PAGE_EVENTS : key.limit);
        }
        return retries.read(query, page -> retry(key, last, page));
    }

    private CompletableFuture<Long> retry(ParkedKeys.Parked key, byte[] last, EventTable.Page page) {
        if (page.events().isEmpty()) {
            return completedFuture(onRetried(key, last, page, new SinkCalls.Delivered(0, "", null, false, 0)));
        }
        Event first = page.events().get(0);
        Event copy = copyOf(first);
        return retries.retry(null, page.events(), key.blockedInSink)
                .thenCompose(outcome -> {
                    Undeliverable undeliverable = context.undeliverable;
                    Throwable cause = outcome.cause();
                    if (undeliverable == null
                            || cause == null
                            || page.events().size() > 1
                            || !hasFailedFor(key, first.id(), undeliverable.afterMs)) {
                        return completedFuture(outcome);
                    }
                    return retries.retry(
                                    new EachEvent(event -> undeliverable.handler.accept(event, cause)),
                                    List.of(copy),
                                    key.blockedInHandler)
                            .thenApply(handled -> handled.accepted() == 1 ? handled : outcome);
                })
                .thenApply(outcome -> onRetried(key, last, page, outcome));
    }

    /** The sink owns the arrays of the event that it gets. */
    static Event copyOf(Event event) {
        return new Event(event.id(), event.key().clone(), event.payload().clone(), event.position());
    }

    private synchronized boolean hasFailedFor(ParkedKeys.Parked key, String id, long ms) {
        return key.failedId.equals(id) && context.scheduler.nowMs() - key.failingSinceMs >= ms;
    }

    private synchronized long onRetried(
            ParkedKeys.Parked key, byte[] last, EventTable.Page page, SinkCalls.Delivered outcome) {
        long nowMs = context.scheduler.nowMs();
        deletions.add(page.receipts().subList(0, outcome.accepted()));
        if (outcome.accepted() > 0) {
            key.from = HiddenKeys.afterArrival(page.arrivalOf(outcome.accepted() - 1));
            onAccepted();
        }
        if (!outcome.failure().isEmpty()) {
            key.limit = 1;
            key.onFailure(page.events().get(outcome.accepted()).id(), outcome, nowMs);
            log(key, outcome);
            if (!outcome.awaitsDeploy()) {
                retryBackoffMs = Math.min(MAX_KEY_BACKOFF_MS, Math.max(FIRST_BACKOFF_MS, 2 * retryBackoffMs));
                retries.task.holdOff(retryBackoffMs);
            }
        } else if (outcome.accepted() == page.events().size() && !page.full() && Arrays.equals(key.last, last)) {
            parked.release(key);
        } else {
            key.failure = outcome.accepted() > 0 || page.events().isEmpty() ? null : key.failure;
            key.limit = context.sink.nextLimit(key.limit, page.events().size(), outcome);
            key.dueMs = nowMs;
        }
        return 0;
    }

    private void onAccepted() {
        acceptedMs = context.scheduler.nowMs();
        retryBackoffMs = 0;
        clearFailure();
    }

    private void clearFailure() {
        backoffMs = 0;
        failingSinceMs = NEVER;
        failure = null;
    }

    private void log(ParkedKeys.@Nullable Parked key, SinkCalls.Delivered outcome) {
        if (leading && context.scheduler.nowMs() >= nextLogMs) {
            nextLogMs = context.scheduler.nowMs() + LOG_EVERY_MS;
            LOG.warn(
                    "{} in group {} will be delivered again: {}",
                    key == null ? "the events" : "event " + key.failedId + " of key " + RowKeys.describe(key.key),
                    group,
                    outcome.failure(),
                    outcome.cause());
        }
    }
}
