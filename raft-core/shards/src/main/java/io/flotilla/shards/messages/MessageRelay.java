package io.flotilla.shards.messages;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.Routing;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Receiver;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Settlement;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.mailbox.Outbox;
import io.flotilla.shards.mailbox.Turns;
import io.flotilla.shards.partition.ParkedMessages;
import io.flotilla.shards.recording.LeaderMachine;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Delivers a group's messages while the local replica leads. For each receiving group it repeats three steps: read a
 * page of the outbox, pass it to the host's {@link DeliveryQueue}, and store the verdicts through its {@link
 * SettlementQueue}. It keeps only hints, so a former leader's attempts may overlap its own. Thread safe.
 */
public final class MessageRelay {
    /** Batches a busy group's messages, because each read needs a quorum. */
    private static final long GATHER_MS = 5;
    /** Keys take {@link Turns} once a rotation over the pairs has lasted this long. */
    private static final long BACKLOG_MS = 300;
    /**
     * The round-robin schedule outlasts a backlog by this long, because a new schedule must read all pending messages.
     */
    private static final long KEEP_TURNS_MS = 5_000;

    /** A key's turn waits for the read and the settlement of a page for each group, so those pages are shorter. */
    private static final int PAGE_MESSAGES_BESIDE_TURNS = Outbox.MAX_PAGE_MESSAGES / 2;

    private static final long MIN_PAUSE_MS = 20;
    private static final long SHORT_PAUSE_MS = 100;
    private static final long MAX_PAUSE_MS = 1_000;
    private static final long STALLED_MS = 10_000;
    private static final long NEVER = Long.MAX_VALUE;

    /**
     * The dependencies that all relays of a host share.
     *
     * @param receivers throws while the host is not open
     *
     */
    public record Context(Supplier<Receivers> receivers, PartitionMachine checker, ShardScheduler scheduler) {}

    /** Work for one group that is repeated until it succeeds. */
    private static class Retried {
        boolean running;
        long notBeforeMs = Long.MIN_VALUE;
        long pauseMs;
        long failingSinceMs = NEVER;
        String obstacle = "";

        /** @param reason null after a success */
        void end(@Nullable String reason, long nowMs) {
            running = false;
            pauseMs = reason == null ? 0 : Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, 2 * pauseMs));
            notBeforeMs = nowMs + pauseMs;
            failingSinceMs = reason == null ? NEVER : Math.min(failingSinceMs, nowMs);
            obstacle = reason == null ? "" : reason;
        }

        boolean mayStart(long nowMs) {
            return !running && nowMs >= notBeforeMs;
        }

        /** The delay until the next check; {@link #NEVER} during an attempt, whose completion wakes the relay. */
        long waitMs(long nowMs) {
            return running ? NEVER : Math.max(nowMs + MIN_PAUSE_MS, notBeforeMs) - nowMs;
        }
    }

    /** The pages for one group. One with messages is in flight at a time, which keeps each pair in order. */
    private static final class Channel extends Retried {
        Outbox.Cursor cursor = Outbox.Cursor.START;
        long rotationBeganMs;
        /** Whether a read has skipped the group since its last page. */
        boolean skipped;
    }

    private final long group;
    private final Context context;
    private final LeaderTask task;
    private final SettlementQueue settlements;
    private final ReleaseExpiry expiry;
    private final ParkedMessages parked;

    /** The outbox entries of the release records in flight, and of the items whose verdicts are not stored yet. */
    private final Set<ByteBuffer> claimed = ConcurrentHashMap.newKeySet();

    // By receiving group, and guarded by this. Both maps have only the groups with pending work.
    private final Map<Long, Channel> channels = new TreeMap<>();
    private final Map<Long, Retried> searches = new TreeMap<>();

    // Guarded by this.
    private Retried settling = new Retried();
    private @Nullable Turns turns;
    private long backlogSeenMs;

    public MessageRelay(long group, Context context) {
        this.group = group;
        this.context = context;
        this.task = new LeaderTask(context.scheduler, this::round);
        this.settlements = new SettlementQueue(context.scheduler, command -> {
            Receivers receivers = context.receivers.get();
            return receivers.host().propose(group, command, receivers.timeout(), Routing.FORWARD);
        });
        this.expiry = new ReleaseExpiry(group, context);
        this.parked = new ParkedMessages(context.scheduler::nowMs);
    }

    public ParkedMessages parked() {
        return parked;
    }

    public void start() {
        parked.reset(true);
        task.start();
        expiry.task().start();
    }

    public synchronized void stop() {
        task.stop();
        channels.clear();
        searches.clear();
        settling = new Retried();
        turns = null;
        parked.reset(false);
        expiry.task().stop();
    }

    /** Call it after each delivery to this group in format 4, on every replica. */
    public void onFence(long fence) {
        expiry.onFence(fence);
    }

    public void wake() {
        task.wake();
    }

    /** Why some messages have waited for a long time; empty if none has. It has no data of the application. */
    public synchronized String problem() {
        long sinceMs = context.scheduler.nowMs() - STALLED_MS;
        return Stream.of(searches.values(), channels.values(), List.of(settling))
                .<Retried>flatMap(Collection::stream)
                .filter(each -> each.failingSinceMs <= sinceMs)
                .map(each -> each.obstacle)
                .findFirst()
                .or(() -> Optional.of(task.obstacleFor(STALLED_MS)).filter(obstacle -> !obstacle.isEmpty()))
                .map("some of its messages wait: "::concat)
                .orElse("");
    }

    /** Why the last attempt to reach a key has failed; empty if it has not. */
    public String errorOf(byte[] to) {
        long owner = context.receivers.get().routes().at(RowKeys.hash(to));
        synchronized (this) {
            return Stream.of(searches.get(owner), channels.get(owner), settling)
                    .filter(each -> each != null && !each.obstacle.isEmpty())
                    .map(each -> each.obstacle)
                    .findFirst()
                    .orElse("");
        }
    }

    private CompletableFuture<Long> round() {
        Receivers receivers = context.receivers.get();
        Map<Long, Outbox.Cursor> cursors = new HashMap<>();
        Set<Long> occupied = new HashSet<>();
        Turns schedule;
        synchronized (this) {
            long nowMs = context.scheduler.nowMs();
            if (!settling.mayStart(nowMs) || settlements.isFull()) {
                return completedFuture(settling.waitMs(nowMs));
            }
            channels.forEach((to, channel) -> {
                cursors.put(to, channel.cursor);
                channel.skipped = !channel.mayStart(nowMs);
                if (channel.skipped) {
                    occupied.add(to);
                }
            });
            if (nowMs - backlogSeenMs >= KEEP_TURNS_MS
                    && cursors.values().stream().allMatch(Outbox.Cursor::isStart)) {
                turns = null;
            }
            schedule = turns;
        }
        Map<Long, Receiver> noted = receivers.noted();
        int most = schedule == null ? Outbox.MAX_PAGE_MESSAGES : PAGE_MESSAGES_BESIDE_TURNS;
        Outbox.Query query = new Outbox.Query(
                receivers.routes(),
                noted,
                to -> occupied.contains(to) || !receivers.hasCapacity(to)
                        ? null
                        : cursors.getOrDefault(to, Outbox.Cursor.START)
                                .withLimit(Math.min(most, receivers.pageLimit(to))),
                claimed,
                schedule,
                context.checker,
                parked::isParked);
        if (!receivers.tryReserve(Outbox.READ_BYTES)) {
            return completedFuture(MIN_PAUSE_MS);
        }
        return completedFuture(query)
                .thenCompose(any -> receivers.host().reads().linearizable(group, query, receivers.timeout()))
                .thenApply(read -> {
                    task.holdOff(GATHER_MS);
                    // Null means that the group is held or reconciling. The step that ends this state wakes the relay.
                    return read == null ? LeaderTask.IDLE : onRead(receivers, noted, (Outbox.Read) read);
                })
                .whenComplete((pauseMs, failure) -> receivers.release(Outbox.READ_BYTES));
    }

    /** Returns the pause until the next round. */
    private long onRead(Receivers receivers, Map<Long, Receiver> noted, Outbox.Read read) {
        List<Runnable> calls = new ArrayList<>();
        parked.forgetOld();
        long pauseMs = !read.complete() ? 0 : parked.isEmpty() ? NEVER : ParkedMessages.FIRST_PAUSE_MS;
        synchronized (this) {
            long nowMs = context.scheduler.nowMs();
            if (read.complete()) {
                settling = read.pages().isEmpty() && read.skipped().isEmpty() ? new Retried() : settling;
                searches.entrySet()
                        .removeIf(each -> !read.needs().containsKey(each.getKey())
                                && !read.skipped().contains(each.getKey()));
                channels.entrySet()
                        .removeIf(each -> !each.getValue().running
                                && !read.pages().containsKey(each.getKey())
                                && !read.skipped().contains(each.getKey())
                                && !read.needs().containsKey(each.getKey()));
            }
            for (long to : read.skipped()) {
                pauseMs = Math.min(
                        pauseMs,
                        channels.computeIfAbsent(to, any -> new Channel()).waitMs(nowMs));
            }
            for (Map.Entry<Long, Outbox.Need> need : read.needs().entrySet()) {
                Retried search = searches.computeIfAbsent(need.getKey(), any -> new Retried());
                if (search.mayStart(nowMs)) {
                    search.running = true;
                    calls.add(() -> locate(receivers, search, need.getValue()));
                }
                pauseMs = Math.min(pauseMs, search.waitMs(nowMs));
            }
            for (Map.Entry<Long, Outbox.Page> each : read.pages().entrySet()) {
                long to = each.getKey();
                Channel channel = channels.computeIfAbsent(to, any -> new Channel());
                Outbox.Page page = each.getValue();
                Receiver before = Objects.requireNonNull(noted.get(to));
                channel.rotationBeganMs = channel.cursor.isStart() ? nowMs : channel.rotationBeganMs;
                if (page.mayWait() && !channel.cursor.isStart()) {
                    channel.cursor = page.nextCursor(); // release records travel with the first pairs
                    pauseMs = 0;
                } else if (page.items().isEmpty()) { // all its pairs are parked or claimed
                    channel.cursor = page.nextCursor();
                    pauseMs = Math.min(pauseMs, page.isInBacklog() ? MIN_PAUSE_MS : NEVER);
                } else if (page.mayWait()) {
                    calls.add(() -> release(receivers, to, before, page));
                } else {
                    channel.running = true;
                    channel.skipped = false;
                    calls.add(() -> attempt(receivers, to, before, channel, page));
                }
            }
        }
        calls.forEach(Runnable::run);
        return pauseMs == NEVER ? LeaderTask.IDLE : pauseMs;
    }

    private void locate(Receivers receivers, Retried search, Outbox.Need need) {
        var unused = completedFuture(need).thenCompose(receivers::locate).whenComplete((done, failure) -> {
            synchronized (this) {
                search.end(failure == null ? null : Failures.describe(failure), context.scheduler.nowMs());
            }
            task.wake();
        });
    }

    /** Sends a page without messages. The channel stays free, because release records have no order. */
    private void release(Receivers receivers, long to, Receiver noted, Outbox.Page page) {
        List<ByteBuffer> entries = page.entries(any -> true);
        claimed.addAll(entries);
        var unused = receivers
                .deliver(to, noted, page)
                .thenCompose(verdicts -> settle(page, verdicts))
                .whenComplete((done, failure) -> {
                    entries.forEach(claimed::remove);
                    task.wake();
                });
    }

    private void attempt(Receivers receivers, long to, Receiver noted, Channel channel, Outbox.Page page) {
        var unused = receivers.deliver(to, noted, page).whenComplete((verdicts, failure) -> {
            if (failure != null) {
                end(channel, page.nextCursor(), Failures.describe(failure), true);
                return;
            }
            boolean hasParked = park(page, verdicts);
            if (verdicts.stream().anyMatch(Delivery.Verdict::taken)) {
                onTaken(channel, page, verdicts);
            } else if (verdicts.stream().anyMatch(Delivery.Verdict::hasFailed)) {
                end(channel, page.nextCursor(), hasParked ? null : "too many messages fail in group " + to, true);
            } else if (context.checker instanceof LeaderMachine) {
                endWithShortPause(channel, page, "group " + to + " has changed, or a receiver's handler is slow");
            } else {
                end(channel, page.nextCursor(), "group " + to + " has changed since it was last asked", true);
            }
        });
    }

    /** Parks the messages whose handler has failed. Returns false if no message could be parked. */
    private boolean park(Outbox.Page page, List<Delivery.Verdict> verdicts) {
        Iterator<ByteBuffer> entries =
                page.entries(i -> verdicts.get(i).hasFailed()).iterator();
        boolean any = false;
        for (Delivery.Verdict verdict : verdicts) {
            any |= verdict.hasFailed()
                    && entries.hasNext()
                    && parked.park(entries.next().array(), verdict.refusal());
        }
        return any;
    }

    private void onTaken(Channel channel, Outbox.Page page, List<Delivery.Verdict> verdicts) {
        List<ByteBuffer> taken = page.entries(i -> verdicts.get(i).taken());
        claimed.addAll(taken);
        Outbox.Cursor next = page.nextCursor(verdicts);
        if (!page.isInBacklog()) {
            end(channel, next, null, taken.size() < verdicts.size());
        }
        var unused = settle(page, verdicts).whenComplete((done, failure) -> {
            taken.forEach(claimed::remove);
            if (page.isInBacklog()) {
                end(channel, next, null, true);
            } else {
                task.wake(); // for the new release records
            }
        });
    }

    /**
     * Frees a channel for its next page.
     *
     * @param obstacle null if the receiver has taken something
     * @param hasMore whether the page is known to have left messages behind
     */
    private synchronized void end(Channel channel, Outbox.Cursor next, @Nullable String obstacle, boolean hasMore) {
        long nowMs = context.scheduler.nowMs();
        if (hasMore || channel.skipped || !channel.cursor.isStart()) {
            task.wake();
        }
        if (obstacle == null && !channel.cursor.isStart() && nowMs - channel.rotationBeganMs >= BACKLOG_MS) {
            backlogSeenMs = nowMs;
            turns = turns == null ? new Turns() : turns;
        }
        channel.cursor = next;
        channel.end(obstacle, nowMs);
    }

    /** The messages of other keys use the same channel, and must not wait long behind a slow receiver. */
    private synchronized void endWithShortPause(Channel channel, Outbox.Page page, String obstacle) {
        channel.pauseMs = Math.min(channel.pauseMs, SHORT_PAUSE_MS / 2);
        end(channel, page.nextCursor(), obstacle, true);
    }

    /** A refusal does not wait, because the sender's application must learn of it. */
    private CompletableFuture<?> settle(Outbox.Page page, List<Delivery.Verdict> verdicts) {
        List<Settlement> taken = page.settle(verdicts);
        if (taken.isEmpty()) {
            return completedFuture(taken);
        }
        boolean urgent = page.isInBacklog()
                || taken.stream().anyMatch(each -> !each.refusal().isEmpty());
        return settlements.submit(taken, urgent).whenComplete((done, failure) -> {
            synchronized (this) {
                settling.end(failure == null ? null : Failures.describe(failure), context.scheduler.nowMs());
            }
        });
    }
}
