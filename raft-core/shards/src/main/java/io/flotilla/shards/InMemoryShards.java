package io.flotilla.shards;

import io.flotilla.FlotillaException;
import io.flotilla.buffer.ByteView;
import io.flotilla.shards.client.Sender;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.events.HandlerSink;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Receiver;
import io.flotilla.shards.format.Settlement;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.host.PayloadChecks;
import io.flotilla.shards.machine.LeaderWork;
import io.flotilla.shards.machine.MemoryStore;
import io.flotilla.shards.machine.ShardMachine;
import io.flotilla.shards.machine.Step;
import io.flotilla.shards.mailbox.Outbox;
import io.flotilla.shards.partition.EventTable;
import io.flotilla.shards.partition.HandledEvent;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.shards.partition.ParkedMessages;
import io.flotilla.shards.partition.UnhandledReturns;
import io.flotilla.shards.recording.HandlerHost;
import io.flotilla.shards.recording.LeaderMachine;
import io.flotilla.shards.recording.OnePreparation;
import io.flotilla.shards.recording.Preparer;
import io.flotilla.shards.recording.SlowCalls;
import io.flotilla.shards.recording.WatchedEntities;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link PartitionMachine} for a unit test: in memory, without threads, on a clock that the test advances.
 *
 * <pre>{@code
 * var memory = InMemoryShards.of(new Orders());
 * var orders = TypedShards.of(memory.shards(), Orders.CODEC);
 * orders.propose("order-17", new Place("ada", "tea", 2), timeout).join();
 * memory.advance(Duration.ofMinutes(30));
 * List<Event> events = memory.takeEvents();
 * }</pre>
 *
 * <p>It has the checks and limits of a server's state machine. A command that would stop its group is undone, and its
 * future fails with {@link io.flotilla.statemachine.CommandFailedException}. A query that waits times out on
 * the test's clock. Thread safe.
 */
public final class InMemoryShards {
    private static final long GROUP = Shards.MAP_GROUP + 1;
    private static final int MAX_MESSAGES = 1_000_000;
    private static final int MAX_FAILURES = 100;

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Entry(long index, long timeMs, int applicationVersion, byte[] payload) implements Command {
        @Override
        public DirectBuffer buffer() {
            return new ByteView(payload);
        }

        @Override
        public byte[] copyBytes() {
            return payload.clone();
        }

        @Override
        public long term() {
            return 1;
        }

        @Override
        public int offset() {
            return 0;
        }

        @Override
        public int length() {
            return payload.length;
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    private record Waiter(byte[] query, long deadlineMs, CompletableFuture<Result> answer) {}

    private final PartitionMachine application;
    private final ShardMachine machine;
    private final Sender sender = this::send;
    private final Shards shards = Shards.alone(sender);
    private final MemoryStore store = new MemoryStore();
    /** Its clock stands still, so a message waits until the next {@link #deliverMessages}. */
    private final ParkedMessages failedReturns = new ParkedMessages(() -> 0);

    private final List<AssertionError> failures = new ArrayList<>();
    private final List<Waiter> waiters = new ArrayList<>();

    private int applicationVersion = Integer.MAX_VALUE;
    private long index;
    private long nowMs;

    private InMemoryShards(PartitionMachine given) {
        this.application =
                given instanceof LeaderMachine entities ? new WatchedEntities(entities, this::onBug, () -> {}) : given;
        LeaderWork work = new LeaderWork() {
            @Override
            public ParkedMessages parkedMessages() {
                return failedReturns;
            }

            @Override
            public HandlerHost handlerHost() {
                return new HandlerHost(
                        new SlowCalls(ShardScheduler.SYSTEM), sender::equals, attempt -> {}, names -> false);
            }
        };
        this.machine = new ShardMachine(
                application,
                ShardMachine.Context.alone(
                        GROUP, () -> nowMs + store.state().clock.offsetMs(), work));
    }

    /** Returns a service without keys. */
    public static InMemoryShards of(PartitionMachine machine) {
        InMemoryShards memory = new InMemoryShards(machine);
        memory.apply(new Step.Enable(1).encode());
        memory.apply(new Step.Upgrade(0, 1, 1).encode());
        memory.apply(new Step.RaiseFormat(ShardState.NEWEST_FORMAT).encode());
        if (machine instanceof LeaderMachine) {
            memory.apply(new Step.RecordCalls().encode());
        }
        memory.apply(new Step.Fence(1).encode());
        memory.apply(
                new Step.Resolve(1, 0, Ranges.EMPTY, Ranges.EMPTY.with(0, Ranges.END, Ranges.IN), 1, false).encode());
        memory.setNow(Instant.parse("2020-01-01T00:00:00Z"));
        return memory;
    }

    /**
     * As {@link #of(PartitionMachine)}, for {@link io.flotilla.entities.Entities}. A handler that throws fails only its
     * call. A timer that fails is retried as the time advances, and a message by each {@link #deliverMessages}.
     */
    public static InMemoryShards of(Supplier<? extends PartitionMachine> machines) {
        return of(machines.get());
    }

    /** The client, whose futures are complete when a call returns. Status and resizes fail with {@code Unsupported}. */
    public Shards shards() {
        return shards;
    }

    /** Sets the application version that later commands see. At first it is {@link Integer#MAX_VALUE}. */
    public synchronized void setApplicationVersion(int version) {
        applicationVersion = version;
    }

    /**
     * Sets the date that {@link Partition#now} returns, in whole milliseconds, and fires no timer. At first it is the
     * start of 2020 in UTC. {@link #advance} moves it too.
     */
    public synchronized void setNow(Instant date) {
        apply(new Step.SetClock(index + 1, 1, date.toEpochMilli()).encode());
    }

    /**
     * Lets time pass, in whole milliseconds. Timers fire at their deadlines, in order, and request ids expire.
     *
     * @throws FlotillaException.InvalidRequest unless the time is zero to {@link Partition#MAX_DELAY}
     * @throws io.flotilla.statemachine.CommandFailedException if a timer would stop its group
     */
    public synchronized void advance(Duration time) {
        if (time.isNegative() || time.compareTo(Partition.MAX_DELAY) > 0) {
            throw new FlotillaException.InvalidRequest(
                    "time must advance by 0 to " + Partition.MAX_DELAY.toDays() + " days, not " + time);
        }
        long endMs = nowMs + time.toMillis();
        while (machine.nextDeadlineMs(store) <= endMs) {
            nowMs = Math.max(nowMs, machine.nextDeadlineMs(store));
            store.atomically(() -> {
                machine.onTimer(nextEntry(new byte[0]), store);
                return true;
            });
            wakeWaiters();
            byte[] fire = Opcode.FIRE.writer().number(Preparer.MAX_TIMERS).toBytes();
            while (HiddenTotals.read(store).hasPassedTimers()) {
                apply(fire);
            }
        }
        nowMs = endMs;
        wakeWaiters();
    }

    /**
     * Delivers messages until none is left, including those that they cause. Until then, sent messages stay pending.
     *
     * @return how many have arrived or returned
     * @throws io.flotilla.statemachine.CommandFailedException if a message would stop its group
     * @throws IllegalStateException after a million messages, because their chain may never end
     */
    public synchronized int deliverMessages() {
        int delivered = 0;
        Set<ByteBuffer> failed = new HashSet<>();
        failedReturns.reset(true);
        retakeReturns();
        while (delivered < MAX_MESSAGES) {
            Receiver receiver = Receiver.of(store.state(), 0, HiddenTotals.read(store).fence, applicationVersion);
            Outbox.Page page = nextPage(receiver, failed);
            if (page == null) {
                return delivered;
            }
            Result answer = apply(new Delivery(GROUP, 0, receiver.fence(), page.items()).encode());
            List<Delivery.Verdict> verdicts = Delivery.Answer.decode(ShardCalls.open(GROUP, answer.data()))
                    .verdicts();
            List<Settlement> taken = page.settle(verdicts);
            failed.addAll(page.entries(i -> verdicts.get(i).hasFailed()));
            apply(Settlement.encode(taken));
            delivered += (int) taken.stream()
                    .filter(each -> !each.released() && Outbox.valueOf(each, store, store.state()) == null)
                    .count();
        }
        throw new IllegalStateException(
                delivered + " messages were delivered, and more are pending; check for a chain that never ends");
    }

    /** Only a test that replaces its build has returned messages for which a handler has appeared. */
    private void retakeReturns() {
        byte[] from = {};
        for (boolean more = application instanceof LeaderMachine; more; ) {
            UnhandledReturns.Page page = new UnhandledReturns(
                            from, ((LeaderMachine) application)::takesBack, failedReturns)
                    .read(store, store.state());
            page.due().forEach(each -> apply(Settlement.encode(List.of(each))));
            from = page.next();
            more = !page.isLast();
        }
    }

    /** The first page that has items, beyond the pairs whose messages have failed; null if there is none. */
    private Outbox.@Nullable Page nextPage(Receiver receiver, Set<ByteBuffer> failed) {
        for (Outbox.Cursor cursor = Outbox.Cursor.START; ; ) {
            Outbox.Cursor limited = cursor.withLimit(Outbox.MAX_PAGE_MESSAGES);
            Outbox.Query query = new Outbox.Query(
                    Ranges.EMPTY.with(0, Ranges.END, GROUP),
                    Map.of(GROUP, receiver),
                    group -> limited,
                    Set.of(),
                    null,
                    application,
                    entry -> failed.contains(ByteBuffer.wrap(entry)) || failedReturns.isParked(entry));
            Outbox.Page page = Outbox.read(store, store.state(), query).pages().get(GROUP);
            if (page == null || !page.items().isEmpty()) {
                return page;
            }
            cursor = page.nextCursor();
            if (cursor.isStart()) {
                return null;
            }
        }
    }

    /**
     * Returns the bugs that no caller sees: the first 100 messages and timers of entities that have thrown anything but
     * {@code Rejected} or {@code Unsupported} since the last call. Each error names its key, and has that exception as
     * its cause.
     */
    public synchronized List<AssertionError> takeFailures() {
        List<AssertionError> taken = List.copyOf(failures);
        failures.clear();
        return taken;
    }

    private void onBug(String description, Throwable cause) {
        if (failures.size() < MAX_FAILURES) {
            failures.add(new AssertionError(description, cause));
        }
    }

    /** Returns the undelivered events in order, which then count as delivered. */
    public List<Event> takeEvents() {
        List<Event> events = new ArrayList<>();
        deliverBatches(EventSink.forEach(events::add), event -> "");
        return events;
    }

    /**
     * Delivers events until none is left, including those that the sink causes. Blocks until the sink has finished.
     *
     * <p>The replies of {@link io.flotilla.entities.EventHandlers} then wait for {@link #deliverMessages}.
     *
     * @throws CompletionException if the sink fails; its batch stays undelivered. With event handlers, only the events
     *     of a key whose handler fails or is missing stay
     */
    public void deliverTo(EventSink sink) {
        if (sink instanceof HandlerSink handlers) {
            runHandlers(handlers.routesFor(application));
        } else {
            deliverBatches(
                    sink,
                    event -> application instanceof LeaderMachine entities
                            ? entities.obstacleOf(event, names -> false)
                            : "");
        }
    }

    private void deliverBatches(EventSink sink, Function<Event, String> obstacles) {
        for (EventTable.Page page = nextEvents(); !page.events().isEmpty(); page = nextEvents()) {
            for (Event event : page.events()) {
                String obstacle = obstacles.apply(event);
                if (!obstacle.isEmpty()) {
                    throw new CompletionException(new FlotillaException.Unsupported(obstacle));
                }
            }
            try {
                sink.deliver(new EventBatch(page.events(), Optional.empty(), shards))
                        .toCompletableFuture()
                        .join();
            } catch (Exception e) {
                throw new CompletionException(Failures.cause(e));
            }
            apply(EventTable.deletion(page.receipts()));
        }
    }

    private void runHandlers(HandlerSink.Routes routes) {
        Map<String, Exception> failed = new LinkedHashMap<>();
        for (EventTable.Page page = nextEvents(); !page.events().isEmpty(); page = eventsFrom(page.next())) {
            for (int i = 0; i < page.events().size(); i++) {
                Event event = page.events().get(i);
                String key = event.keyText();
                try {
                    if (!failed.containsKey(key)) {
                        apply(HandledEvent.encode(
                                List.of(new HandledEvent(page.receipts().get(i), handle(routes, event)))));
                    }
                } catch (Exception e) {
                    failed.put(key, e);
                }
            }
        }
        if (!failed.isEmpty()) {
            throw new CompletionException(failed.values().iterator().next());
        }
    }

    private static byte[] handle(HandlerSink.Routes routes, Event event) throws Exception {
        HandlerSink.Route route = routes.of(event);
        if (route instanceof HandlerSink.Missing missing) {
            throw new FlotillaException.Unsupported(missing.problem());
        }
        try {
            return ((HandlerSink.Found) route).handler().handle(event);
        } catch (HandlerSink.InvalidReply e) {
            throw e.reason;
        }
    }

    private EventTable.Page nextEvents() {
        return eventsFrom(new byte[0]);
    }

    private synchronized EventTable.Page eventsFrom(byte[] arrival) {
        return EventTable.decode(EventTable.read(store, store.state(), arrival, EventTable.MAX_PAGE_EVENTS));
    }

    private synchronized CompletableFuture<Result> send(long hash, byte[] request, boolean command, long timeoutMs) {
        try {
            PayloadChecks.check(application, ByteBuffer.wrap(request), command);
            Result result = command ? apply(request) : lookUp(request);
            if (Envelope.isNotYet(result.data())) {
                waiters.add(new Waiter(request, nowMs + timeoutMs, new CompletableFuture<>()));
                return waiters.getLast().answer;
            }
            return CompletableFuture.completedFuture(new Result(result.value(), Envelope.open(result.data())));
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private synchronized Result apply(byte[] command) {
        OnePreparation batch = new OnePreparation(command, 1, nowMs);
        if (machine.preparesCommands()) {
            lookUp(batch);
        }
        Result result = store.atomically(() -> machine.update(nextEntry(batch.result()), store));
        wakeWaiters();
        return result;
    }

    private void wakeWaiters() {
        for (Waiter waiter : List.copyOf(waiters)) {
            try {
                if (waiter.deadlineMs <= nowMs) {
                    throw new FlotillaException.StillWaiting("the query had no answer yet at its deadline");
                }
                byte[] data =
                        waiter.answer.isDone() ? null : lookUp(waiter.query).data();
                if (!Envelope.isNotYet(data)) {
                    waiter.answer.complete(new Result(0, Envelope.open(data)));
                }
            } catch (RuntimeException e) {
                waiter.answer.completeExceptionally(e);
            }
        }
        waiters.removeIf(waiter -> waiter.answer.isDone());
    }

    private Result lookUp(Object query) {
        try {
            return new Result(0, (byte[]) machine.lookup(query, store));
        } catch (Exception | StackOverflowError e) {
            throw new FlotillaException.LookupFailed(e);
        }
    }

    private Entry nextEntry(byte[] payload) {
        return new Entry(++index, nowMs, applicationVersion, payload);
    }
}
