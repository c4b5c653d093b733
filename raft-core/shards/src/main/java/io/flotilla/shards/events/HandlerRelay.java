package io.flotilla.shards.events;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.shards.Event;
import io.flotilla.shards.EventSink;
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
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a group's events to the handlers of a {@link HandlerSink}. One lane finds the keys that have events, by their
 * arrival. Each of those keys gets a lane of its own, until it has caught up. So no key waits for another one, except
 * for a slot of its event's type. A key reads without a slot to learn that type. Thread safe.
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
    /** How often a key that waits for a slot looks whether its event was skipped, or has moved. */
    private static final long RECHECK_MS = 5_000;

    /** The type of the slots in which events are given up, if they cannot use a slot of their own type. */
    private static final String GIVE_UP = "undeliverableEvents";

    /** What the relays of a host share besides their {@link EventRelay.Context}. */
    public record Shared(HandlerSink.Routes routes, HandlerSlots slots, HandOverPauses pauses) {}

    /** An event whose handler has returned a reply that cannot be stored. */
    private record Unstorable(String id, SinkCalls.Delivered outcome) {}

    private final long group;
    private final EventRelay.Context context;
    private final HandlerSink.Routes routes;
    private final HandlerSlots slots;
    private final HandOverPauses pauses;
    private final BooleanSupplier takesReplies;
    private final Lane scan;
    private final EventDeletions deletions;
    /** The turns in flight that may call a handler. */
    private final AtomicInteger turns = new AtomicInteger();
    /** Reads the turns first, because a turn hands its results to the deletions before it ends. */
    private final BooleanSupplier isBusy;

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
    public HandlerRelay(long group, EventRelay.Context context, Shared shared, BooleanSupplier takesReplies) {
        this.group = group;
        this.context = context;
        this.routes = shared.routes;
        this.slots = shared.slots;
        this.pauses = shared.pauses;
        this.takesReplies = takesReplies;
        this.scan = new Lane(group, context, this::scanNext);
        this.deletions = new EventDeletions(group, context);
        this.isBusy = () -> turns.get() > 0 || !deletions.isEmpty();
    }

    @Override
    public synchronized void start() {
        leading = true;
        pauses.onLeaderStart(group, isBusy);
        scan.start();
        for (Key key : keys.values()) {
            key.unstorable = null;
            key.lane.start();
        }
        deletions.task.start();
    }

    @Override
    public synchronized void stop() {
        leading = false;
        scan.stop();
        for (Key key : keys.values()) {
            key.lane.stop();
            key.setType(null); // another leader may handle its event
        }
        deletions.task.stop();
        pauses.onLeaderStop(group, isBusy);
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
        List<ParkedKeys.Parked> failing = failingForLong(false).stream()
                .filter(key -> !Objects.requireNonNull(key.failure).awaitsDeploy())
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
        return Stream.of(
                        ParkedKeys.describe(failingForLong(false)),
                        ParkedKeys.describe(failingForLong(true)),
                        describeSlotWaits())
                .flatMap(List::stream)
                .map(line -> hasRoom(MAX_KEYS) && !isScanPaused
                        ? line
                        : line + ". With so many keys, all events of the group wait")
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
        HandlerSlots.Ticket ticket = own == null ? null : own.ticket;
        return failure != null ? failure.detail() : ticket != null ? "it waits for a slot of " + ticket.type() : "";
    }

    /** @param unstorable selects the keys with an invalid reply, which await a deploy too, or else the others */
    private List<ParkedKeys.Parked> failingForLong(boolean unstorable) {
        long sinceMs = context.scheduler().nowMs() - EventRelay.STALLED_MS;
        return keys.values().stream()
                .filter(key -> key.isUnstorable(key.range.failedId) == unstorable)
                .map(key -> key.range)
                .filter(range -> leading && range.failure != null && range.failingSinceMs <= sinceMs)
                .toList();
    }

    private List<String> describeSlotWaits() {
        long sinceMs = context.scheduler().nowMs() - EventRelay.STALLED_MS;
        Map<String, Integer> waiting = new TreeMap<>();
        for (Key key : keys.values()) {
            if (key.ticket != null && key.waitingSinceMs <= sinceMs) {
                waiting.merge(key.ticket.type(), 1, Integer::sum);
            }
        }
        return waiting.entrySet().stream()
                .map(each -> "the events " + each.getKey() + " of " + each.getValue()
                        + (each.getValue() == 1 ? " key" : " keys") + " wait for a slot: "
                        + slots.describe(each.getKey()))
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
                    key.setType(typeOf(page.events().get(i)));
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

    /** Null if no handler can take the event now. */
    private HandlerSink.@Nullable Found handlerOf(Event event) {
        return routes.of(event) instanceof HandlerSink.Found found && (!found.replies() || takesReplies.getAsBoolean())
                ? found
                : null;
    }

    private @Nullable String typeOf(Event event) {
        HandlerSink.Found found = handlerOf(event);
        return found == null ? null : found.type();
    }

    private boolean mustPause(@Nullable String type) {
        return pauses.isPaused(group, type) || deletions.isFull();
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

        volatile @Nullable Unstorable unstorable;

        // Guarded by the relay.
        /** The type of the slot that the next event needs; null if only a read can tell. */
        private @Nullable String type;
        /** The request for such a slot, until a turn takes it. */
        HandlerSlots.@Nullable Ticket ticket;

        long waitingSinceMs;
        private int limit = TURN_EVENTS;

        Key(ParkedKeys.Parked range) {
            this.range = range;
            this.lane = new Lane(group, context, this::takeTurn);
        }

        /** Keeps the key's place in the queue unless the type changes. */
        void setType(@Nullable String next) {
            type = next;
            if (ticket != null && !ticket.type().equals(next)) {
                releaseTicket();
            }
        }

        private void releaseTicket() {
            if (ticket != null) {
                ticket.release();
                ticket = null;
            }
        }

        boolean isUnstorable(String id) {
            Unstorable last = unstorable;
            return last != null && last.id.equals(id);
        }

        /** Asks for a slot, or uses the one that was granted, or else reads the next event without one. */
        private CompletableFuture<Long> takeTurn() {
            HandlerSlots.Ticket slot;
            byte[] last;
            byte[] query;
            synchronized (HandlerRelay.this) {
                if (!leading || mustPause(type)) {
                    releaseTicket();
                    return completedFuture(REFUSED_MS);
                } else if (ticket == null && type != null) {
                    ticket = slots.request(type, lane.task::wake);
                    waitingSinceMs = context.scheduler().nowMs();
                    if (!ticket.isGranted()) {
                        return completedFuture(RECHECK_MS);
                    }
                }
                slot = takeSlot();
                last = range.last;
                query = EventTable.query(
                        range.key, range.from, last, slot != null && range.failure == null ? limit : 1);
                lane.onApplied(newestIndex);
            }
            CompletableFuture<Long> turn = slot == null
                    ? lane.read(query, page -> onRead(last, page, null))
                    : completedFuture(slot)
                            .thenCompose(any -> lane.readNow(query, page -> onRead(last, page, slot)))
                            .whenComplete((pauseMs, failure) -> endTurn(slot));
            return turn.thenApply(pauseMs -> pauseMs == LeaderTask.IDLE ? REFUSED_MS : pauseMs);
        }

        /** Null unless a slot is granted, and the sink is not paused. */
        private HandlerSlots.@Nullable Ticket takeSlot() {
            HandlerSlots.Ticket slot = ticket;
            if (slot == null || !slot.isGranted()) {
                return null;
            } else if (!context.sink().tryBeginHandlerTurn()) {
                setType(null); // the read without a slot waits for the end of the pause
                return null;
            }
            ticket = null;
            turns.incrementAndGet();
            return slot;
        }

        private void endTurn(HandlerSlots.Ticket slot) {
            slot.release();
            turns.decrementAndGet();
            context.sink().endHandlerTurn();
        }

        /** Handles the page if the slot fits its first event. Returns the pause until the next turn. */
        private CompletableFuture<Long> onRead(byte[] last, EventTable.Page page, HandlerSlots.@Nullable Ticket slot) {
            if (page.events().isEmpty()) {
                return completedFuture(onTurnEnded(last, page, new SinkCalls.Delivered(0, "", null, false, 0)));
            }
            Event first = page.events().get(0);
            String own = typeOf(first);
            SinkCalls.Delivered failed = failureToGiveUp(first);
            boolean givesUp = failed != null
                    && failed.cause() != null
                    && own != null
                    && (isUnstorable(first.id()) || slots.isHung(own));
            SinkCalls.Delivered obstacle = givesUp ? null : obstacleOf(first, own);
            if (obstacle != null) {
                return completedFuture(onTurnEnded(last, page, obstacle));
            }
            String needed = givesUp ? GIVE_UP : Objects.requireNonNull(own);
            if (slot == null || !slot.type().equals(needed)) {
                return completedFuture(awaitSlot(needed, first));
            }
            Event copy = EventRelay.copyOf(first);
            CompletableFuture<SinkCalls.Delivered> outcome = givesUp
                    ? giveUp(copy, page.receipts().get(0), Objects.requireNonNull(failed), slot)
                    : handle(page, slot)
                            .thenCompose(ended -> ended.accepted() == 0 && failureToGiveUp(copy) != null
                                    ? giveUp(copy, page.receipts().get(0), ended, slot)
                                    : completedFuture(ended));
            return outcome.thenApply(ended -> onTurnEnded(last, page, ended));
        }

        /** Why the event's handler cannot be called; null if it can. */
        private SinkCalls.@Nullable Delivered obstacleOf(Event event, @Nullable String own) {
            Unstorable known = unstorable;
            if (own == null) {
                var unused = context.obstacle().apply(event); // a newer server may know the event
                String problem = routes.of(event) instanceof HandlerSink.Missing missing
                        ? missing.problem()
                        : "its handler replies, and the group is not in format 5 yet";
                return new SinkCalls.Delivered(0, problem, null, true, 0);
            } else if (known != null && known.id.equals(event.id())) {
                return known.outcome;
            }
            return running.stream().allMatch(event.id()::equals)
                    ? null
                    : new SinkCalls.Delivered(0, SinkCalls.STILL_BLOCKED, null, false, 0);
        }

        private long awaitSlot(String needed, Event event) {
            synchronized (HandlerRelay.this) {
                if (range.failure != null && !range.failedId.equals(event.id())) {
                    range.failure = null;
                    failingKeys--;
                    resumeScanIfDue();
                }
                setType(leading ? needed : null);
                return ticket == null ? 0 : RECHECK_MS;
            }
        }

        /** Runs the first events of the page, as far as they have the type of the slot. */
        private CompletableFuture<SinkCalls.Delivered> handle(EventTable.Page page, HandlerSlots.Ticket slot) {
            List<HandlerSink.Found> handlers = new ArrayList<>();
            for (Event event : page.events()) {
                HandlerSink.Found found = handlerOf(event);
                if (found == null || !found.type().equals(slot.type())) {
                    break;
                }
                handlers.add(found);
            }
            Iterator<HandlerSink.Found> next = handlers.iterator();
            Iterator<byte[]> receipts = page.receipts().iterator();
            // Each event is ended at once, so that its reply does not wait for the handler of the next one.
            AtomicBoolean isBetweenEvents = new AtomicBoolean(true);
            EachEvent each = inSlot(slot, event -> {
                isBetweenEvents.set(false);
                running.add(event.id());

                try {
                    deletions.addHandled(new HandledEvent(receipts.next(), call(next.next(), event)));
                } finally {

                    running.remove(event.id());
                }
                isBetweenEvents.set(true);
            });
            return lane.retry(
                    each,
                    page.events().subList(0, handlers.size()),
                    range.blockedInSink,
                    () -> isBetweenEvents.get() && mustPause(slot.type()));
        }

        /** Wraps application code, so that its slot and a hand-over know that it runs. */
        private EachEvent inSlot(HandlerSlots.Ticket slot, EventSink.Handler handler) {
            return new EachEvent(slot.counting(event -> {
                HandOverPauses.Call timed = pauses.onCall(group, slot);
                try {
                    handler.accept(event);
                } finally {
                    pauses.onReturn(timed);
                }
            }));
        }

        private byte[] call(HandlerSink.Found found, Event event) throws Exception {
            try {
                return found.handler().handle(event);
            } catch (HandlerSink.InvalidReply e) {
                String problem = "the handler of " + found.type() + " has returned a reply that cannot be stored,"
                        + " so it is not called again; deploy a fix, or skip the event";
                unstorable = new Unstorable(event.id(), new SinkCalls.Delivered(0, problem, e.reason, true, 0));
                throw e.reason;
            }
        }

        /** The event's last failure, if the rule for undeliverable events applies to it by now; otherwise null. */
        private SinkCalls.@Nullable Delivered failureToGiveUp(Event event) {
            EventRelay.Undeliverable rule = context.undeliverable();
            synchronized (HandlerRelay.this) {
                return rule != null && hasFailedFor(event, rule.afterMs()) ? range.failure : null;
            }
        }

        /** Returns {@code failed} if the event stays. An event whose handler was not called is never given up. */
        private CompletableFuture<SinkCalls.Delivered> giveUp(
                Event event, byte[] receipt, SinkCalls.Delivered failed, HandlerSlots.Ticket slot) {
            Throwable cause = failed.cause();
            if (cause == null) {
                return completedFuture(failed);
            }
            EachEvent giveUp = inSlot(slot, each -> {
                Objects.requireNonNull(context.undeliverable()).handler().accept(each, cause);
                deletions.addHandled(HandledEvent.withoutReply(receipt));
            });
            return lane.retry(giveUp, List.of(event), range.blockedInHandler)
                    .thenApply(handled -> handled.accepted() == 1 ? handled : failed);
        }

        private boolean hasFailedFor(Event event, long ms) {
            return range.failure != null
                    && range.failedId.equals(event.id())
                    && context.scheduler().nowMs() - range.failingSinceMs >= ms;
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
                    String id = page.events().get(outcome.accepted()).id();
                    Unstorable known = unstorable;
                    SinkCalls.Delivered failure = known != null && known.id.equals(id) ? known.outcome : outcome;
                    range.onFailure(id, failure, nowMs);
                    log(failure, nowMs);
                } else if (outcome.accepted() > 0 || page.events().isEmpty()) {
                    range.failure = null;
                }
                failingKeys += range.failure == null ? 0 : 1;
                planNextTurn(page, outcome);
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

        /** A key whose types alternate reads few events, because a turn ends where the type changes. */
        private void planNextTurn(EventTable.Page page, SinkCalls.Delivered outcome) {
            int accepted = outcome.accepted();
            boolean hasMore = leading
                    && outcome.failure().isEmpty()
                    && accepted < page.events().size();
            setType(hasMore ? typeOf(page.events().get(accepted)) : null);
            limit = hasMore ? Math.min(TURN_EVENTS, 2 * accepted + 2) : TURN_EVENTS;
        }

        private void log(SinkCalls.Delivered outcome, long nowMs) {
            // The first attempts of a new leader can precede its knowledge of the format.
            boolean counts = outcome.cause() != null || range.failures > 3;
            if (leading && counts && nowMs >= nextLogMs) {
                nextLogMs = nowMs + EventRelay.LOG_EVERY_MS;
                LOG.warn(
                        "event {} of key {} in group {} {}: {}",
                        range.failedId,
                        RowKeys.describe(range.key),
                        group,
                        isUnstorable(range.failedId) ? "waits" : "will be delivered again",
                        outcome.failure(),
                        outcome.cause());
            }
        }
    }
}
