package io.flotilla.shards.events;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.shards.Event;
import io.flotilla.shards.format.EachEvent;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.partition.EventTable;
import io.flotilla.shards.partition.HandledEvent;
import io.flotilla.shards.partition.HiddenKeys;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a group's events to the handlers of a {@link HandlerSink}. One lane finds the keys that have events, by their
 * arrival. Each of those keys gets a lane of its own, until it has caught up. So no key waits for another one, except
 * for its turn among the server's calls. Thread safe.
 *
 * <p><b>Order.</b> A key's lane starts after its last handled event, and ends only when all events that the scan has
 * passed are handled or gone. It starts no event while a call for an earlier one still runs. Its replies and deletions
 * enter the log in the order of its events.
 */
public final class HandlerRelay implements EventDelivery {
    private static final Logger LOG = LoggerFactory.getLogger(HandlerRelay.class);
    /** Bounds the memory: the scan pauses at this many failing keys, and at this many others. */
    private static final int MAX_KEYS = 1_000;
    /** The most events that a key reads in one turn. */
    private static final int TURN_EVENTS = 64;

    private static final long GATHER_MS = 10;
    /** The pause of a key while its group is held or reconciled. */
    private static final long REFUSED_MS = 200;
    /** The pause of a key that has caught up, and waits for a call that has timed out. */
    private static final long BLOCKED_MS = 1_000;

    private final long group;
    private final EventRelay.Context context;
    private final HandlerSink.Routes routes;
    private final BooleanSupplier takesReplies;
    private final Lane scan;
    private final EventDeletions deletions;

    // Guarded by this. The position and the keys stay valid when the leadership changes.
    private final Map<ByteBuffer, Key> keys = new LinkedHashMap<>();
    private byte[] position = {};
    private long newestIndex;
    private int failingKeys;
    private boolean leading;
    private boolean isScanPaused;
    private long acceptedMs = Long.MIN_VALUE;
    private long nextLogMs = Long.MIN_VALUE;

    /** @param takesReplies whether the group is known to have format 5 */
    public HandlerRelay(
            long group, EventRelay.Context context, HandlerSink.Routes routes, BooleanSupplier takesReplies) {
        this.group = group;
        this.context = context;
        this.routes = routes;
        this.takesReplies = takesReplies;
        this.scan = new Lane(group, context, this::scanNext);
        this.deletions = new EventDeletions(group, context);
    }

    @Override
    public synchronized void start() {
        leading = true;
        scan.start();
        keys.values().forEach(key -> key.lane.start());
        deletions.task.start();
    }

    @Override
    public synchronized void stop() {
        leading = false;
        scan.stop();
        keys.values().forEach(key -> key.lane.stop());
        deletions.task.stop();
    }

    @Override
    public synchronized void wake(long index) {
        newestIndex = index;
        scan.onApplied(index);
        if (!isScanPaused) {
            scan.task.wake();
        }
    }

    @Override
    public synchronized void onKeysLeft(Ranges hashes, long index) {
        newestIndex = index;
        scan.onKeysLeft(hashes, index);
        keys.values().forEach(key -> key.lane.onKeysLeft(hashes, index));
    }

    @Override
    public synchronized String problem() {
        List<ParkedKeys.Parked> failing = failingForLong().stream()
                .filter(key -> !awaitsDeploy(Objects.requireNonNull(key.failure)))
                .toList();
        List<ParkedKeys.Parked> down = failing.size() >= MAX_KEYS
                ? failing
                : failing.stream()
                        .filter(key -> key.failingSinceMs > acceptedMs)
                        .toList();
        String obstacle = down.size() >= EventRelay.KEYS_OF_AN_OUTAGE
                ? Objects.requireNonNull(down.get(0).failure).failure() + "; see flotilla events"
                : scan.task.obstacleFor(EventRelay.STALLED_MS);
        return obstacle.isEmpty() ? "" : "its events are not delivered: " + obstacle;
    }

    @Override
    public synchronized List<String> warnings() {
        return ParkedKeys.describe(failingForLong()).stream()
                .map(line -> failingKeys < MAX_KEYS ? line : line + ". With so many keys, all events of the group wait")
                .toList();
    }

    @Override
    public boolean isPaused() {
        return context.sink().isPaused();
    }

    @Override
    public synchronized String errorOf(byte[] key) {
        Key own = keys.get(ByteBuffer.wrap(key));
        SinkCalls.Delivered failure = own == null ? null : own.range.failure;
        return failure == null ? "" : failure.detail();
    }

    /** A missing handler or format is no outage, and must not hold up the deploy that brings it. */
    private static boolean awaitsDeploy(SinkCalls.Delivered outcome) {
        return outcome.cause() == null && outcome.blamesKey();
    }

    private List<ParkedKeys.Parked> failingForLong() {
        long sinceMs = context.scheduler().nowMs() - EventRelay.STALLED_MS;
        return keys.values().stream()
                .map(key -> key.range)
                .filter(range -> leading && range.failure != null && range.failingSinceMs <= sinceMs)
                .toList();
    }

    private CompletableFuture<Long> scanNext() {
        byte[] query;
        synchronized (this) {
            query = EventTable.query(position, EventTable.MAX_PAGE_EVENTS);
        }
        return scan.read(query, page -> completedFuture(onScanned(page)));
    }

    /** Returns the pause until the next round. */
    private synchronized long onScanned(EventTable.Page page) {
        for (int i = 0; i < page.events().size(); i++) {
            byte[] name = page.events().get(i).key();
            Key key = keys.get(ByteBuffer.wrap(name));
            if (key != null) {
                key.range.last = page.arrivalOf(i);
            } else if (hasRoom(MAX_KEYS)) {
                key = new Key(new ParkedKeys.Parked(name, page.arrivalOf(i)));
                keys.put(ByteBuffer.wrap(name), key);
                if (leading) {
                    key.lane.start();
                }
            } else {
                position = page.arrivalOf(i);
                isScanPaused = true;
                return LeaderTask.IDLE;
            }
        }
        position = page.next();
        scan.task.holdOff(page.full() ? 0 : GATHER_MS);
        return page.full() ? 0 : LeaderTask.IDLE;
    }

    private boolean hasRoom(int maxOthers) {
        return failingKeys < MAX_KEYS && keys.size() - failingKeys < maxOthers;
    }

    /** Waits for room for many keys, so that the scan does not read a page for each one. */
    private void resumeScanIfDue() {
        if (isScanPaused && hasRoom(MAX_KEYS * 3 / 4)) {
            isScanPaused = false;
            scan.task.wake();
        }
    }

    /** A key with events, and the range of those that the scan has passed. */
    private final class Key {
        final ParkedKeys.Parked range;
        final Lane lane;
        /** The ids of the events whose handlers have not returned. A call that has timed out may still run. */
        private final List<String> running = new CopyOnWriteArrayList<>();

        Key(ParkedKeys.Parked range) {
            this.range = range;
            this.lane = new Lane(group, context, this::takeTurn);
        }

        private CompletableFuture<Long> takeTurn() {
            if (deletions.isFull()) {
                return completedFuture(REFUSED_MS);
            }
            byte[] last;
            byte[] query;
            synchronized (HandlerRelay.this) {
                last = range.last;
                query = EventTable.query(range.key, range.from, last, range.failure == null ? TURN_EVENTS : 1);
                lane.onApplied(newestIndex);
            }
            return lane.read(query, page -> handle(page).thenApply(outcome -> onTurnEnded(last, page, outcome)))
                    .thenApply(pauseMs -> pauseMs == LeaderTask.IDLE ? REFUSED_MS : pauseMs);
        }

        /** Runs the first events of the page, up to one that must wait. */
        private CompletableFuture<SinkCalls.Delivered> handle(EventTable.Page page) {
            List<HandlerSink.Handler> handlers = new ArrayList<>();
            String obstacle = "";
            for (int i = 0; i < page.events().size() && obstacle.isEmpty(); i++) {
                HandlerSink.Route route = routes.of(page.events().get(i));
                if (route instanceof HandlerSink.Missing missing) {
                    obstacle = missing.problem();
                } else if (route instanceof HandlerSink.Found found
                        && (!found.replies() || takesReplies.getAsBoolean())) {
                    handlers.add(found.handler());
                } else {
                    obstacle = "its handler replies, which needs release 0.11 on all servers";
                }
            }
            if (handlers.isEmpty()) {
                return completedFuture(new SinkCalls.Delivered(0, obstacle, null, true, 0));
            } else if (!running.stream().allMatch(page.events().get(0).id()::equals)) {
                return completedFuture(new SinkCalls.Delivered(0, SinkCalls.STILL_BLOCKED, null, false, 0));
            }
            Event first = EventRelay.copyOf(page.events().get(0));
            Iterator<HandlerSink.Handler> next = handlers.iterator();
            Iterator<byte[]> receipts = page.receipts().iterator();
            // Each event is ended at once, so that its reply does not wait for the handler of the next one.
            AtomicBoolean isBetweenEvents = new AtomicBoolean(true);
            EachEvent each = new EachEvent(event -> {
                isBetweenEvents.set(false);
                running.add(event.id());
                try {
                    deletions.addHandled(
                            new HandledEvent(receipts.next(), next.next().handle(event)));
                } finally {
                    running.remove(event.id());
                }
                isBetweenEvents.set(true);
            });
            return lane.retry(
                            each,
                            page.events().subList(0, handlers.size()),
                            range.blockedInSink,
                            () -> isBetweenEvents.get() && deletions.isFull())
                    .thenCompose(outcome -> giveUpIfDue(first, page.receipts().get(0), outcome));
        }

        private CompletableFuture<SinkCalls.Delivered> giveUpIfDue(
                Event event, byte[] receipt, SinkCalls.Delivered outcome) {
            EventRelay.Undeliverable rule = context.undeliverable();
            Throwable cause = outcome.cause();
            if (rule == null || cause == null || outcome.accepted() > 0 || !hasFailedFor(event, rule.afterMs())) {
                return completedFuture(outcome);
            }
            EachEvent giveUp = new EachEvent(each -> {
                rule.handler().accept(each, cause);
                deletions.addHandled(HandledEvent.withoutReply(receipt));
            });
            return lane.retry(giveUp, List.of(event), range.blockedInHandler)
                    .thenApply(handled -> handled.accepted() == 1 ? handled : outcome);
        }

        private boolean hasFailedFor(Event event, long ms) {
            synchronized (HandlerRelay.this) {
                return range.failure != null
                        && range.failedId.equals(event.id())
                        && context.scheduler().nowMs() - range.failingSinceMs >= ms;
            }
        }

        /** Returns the pause until the next turn. */
        private long onTurnEnded(byte[] last, EventTable.Page page, SinkCalls.Delivered outcome) {
            synchronized (HandlerRelay.this) {
                long nowMs = context.scheduler().nowMs();
                failingKeys -= range.failure == null ? 0 : 1;
                if (outcome.accepted() > 0) {
                    range.from = HiddenKeys.afterArrival(page.arrivalOf(outcome.accepted() - 1));
                    acceptedMs = nowMs;
                }
                if (!outcome.failure().isEmpty()) {
                    range.onFailure(page.events().get(outcome.accepted()).id(), outcome, nowMs);
                    log(outcome, nowMs);
                } else if (outcome.accepted() > 0 || page.events().isEmpty()) {
                    range.failure = null;
                }
                failingKeys += range.failure == null ? 0 : 1;
                boolean hasCaughtUp =
                        outcome.accepted() == page.events().size() && !page.full() && Arrays.equals(range.last, last);
                if (hasCaughtUp && running.isEmpty()) {
                    keys.remove(ByteBuffer.wrap(range.key));
                    lane.stop();
                }
                resumeScanIfDue();
                return hasCaughtUp ? BLOCKED_MS : outcome.failure().isEmpty() ? 0 : range.dueMs - nowMs;
            }
        }

        private void log(SinkCalls.Delivered outcome, long nowMs) {
            // The first attempts of a new leader can precede its knowledge of the format.
            boolean counts = outcome.cause() != null || range.failures > 3;
            if (leading && counts && nowMs >= nextLogMs) {
                nextLogMs = nowMs + EventRelay.LOG_EVERY_MS;
                LOG.warn(
                        "event {} of key {} in group {} will be delivered again: {}",
                        range.failedId,
                        RowKeys.describe(range.key),
                        group,
                        outcome.failure(),
                        outcome.cause());
            }
        }
    }
}
