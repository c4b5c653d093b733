package io.flotilla.shards.messages;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Receiver;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Settlement;
import io.flotilla.shards.machine.LeaderTask;
import io.flotilla.shards.machine.Pace;
import io.flotilla.shards.partition.Outbox;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Delivers a group's messages while the local replica leads. For each receiving group it repeats three steps: read a
 * page of the outbox, propose it to the receiver, and store the verdicts. It keeps only hints, so a former leader's
 * attempts may overlap its own. Thread safe.
 */
public final class MessageRelay {
    /** Batches a busy group's messages, because each read needs a quorum. */
    private static final long GATHER_MS = 5;
    /** Releases wait this long to piggyback on a message. */
    private static final long RELEASE_AFTER_MS = 250;

    private static final int FIRST_LIMIT = 8;
    private static final long MIN_PAUSE_MS = 20;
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

    /** The attempts to one group. One is in flight at a time, which keeps the order of each pair of keys. */
    private static final class Channel extends Retried {
        final Pace pace = new Pace(FIRST_LIMIT, Outbox.MAX_PAGE_MESSAGES);
        Outbox.Cursor cursor = Outbox.Cursor.start(FIRST_LIMIT);
        long releaseAtMs = Long.MIN_VALUE;
    }

    private final long group;
    private final Context context;
    private final LeaderTask task;

    // By receiving group, and guarded by this. Both maps have only the groups with pending work.
    private final Map<Long, Channel> channels = new TreeMap<>();
    private final Map<Long, Retried> searches = new TreeMap<>();

    public MessageRelay(long group, Context context) {
        this.group = group;
        this.context = context;
        this.task = new LeaderTask(context.scheduler, this::round);
    }

    public void start() {
        task.start();
    }

    public synchronized void stop() {
        task.stop();
        channels.clear();
        searches.clear();
    }

    public void wake() {
        task.wake();
    }

    /** Why some messages have waited for a long time; empty if none has. It has no data of the application. */
    public synchronized String problem() {
        long sinceMs = context.scheduler.nowMs() - STALLED_MS;
        return Stream.concat(searches.values().stream(), channels.values().stream())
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
            return Stream.of(searches.get(owner), channels.get(owner))
                    .filter(each -> each != null && !each.obstacle.isEmpty())
                    .map(each -> each.obstacle)
                    .findFirst()
                    .orElse("");
        }
    }

    private CompletableFuture<Long> round() {
        Receivers receivers = context.receivers.get();
        if (!receivers.tryReserve(Outbox.READ_BYTES)) {
            return completedFuture(MIN_PAUSE_MS);
        }
        Map<Long, Receiver> noted = receivers.noted();
        Map<Long, Outbox.Cursor> cursors = new HashMap<>();
        Set<Long> occupied = new HashSet<>();
        synchronized (this) {
            long nowMs = context.scheduler.nowMs();
            channels.forEach((to, channel) -> {
                cursors.put(to, channel.cursor);
                if (!channel.mayStart(nowMs)) {
                    occupied.add(to);
                }
            });
        }
        Outbox.Query query = new Outbox.Query(
                receivers.routes(),
                noted,
                to -> occupied.contains(to) || !receivers.hasCapacity(to)
                        ? null
                        : cursors.getOrDefault(to, Outbox.Cursor.start(FIRST_LIMIT)),
                context.checker);
        return completedFuture(query)
                .thenCompose(any -> receivers.host().reads().linearizable(group, query, receivers.timeout()))
                .thenApply(read -> {
                    task.holdOff(GATHER_MS);
                    // Without an answer, the end of the hold or of the reconciliation wakes the relay.
                    return read == null ? LeaderTask.IDLE : onRead(receivers, noted, (Outbox.Read) read);
                })
                .whenComplete((pauseMs, failure) -> receivers.release(Outbox.READ_BYTES));
    }

    /** Returns the pause until the next round. */
    private long onRead(Receivers receivers, Map<Long, Receiver> noted, Outbox.Read read) {
        List<Runnable> calls = new ArrayList<>();
        long pauseMs = read.complete() ? NEVER : 0;
        synchronized (this) {
            long nowMs = context.scheduler.nowMs();
            if (read.complete()) {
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
                pauseMs = Math.min(pauseMs, plan(channel, each.getValue(), nowMs));
                if (channel.running) {
                    calls.add(() ->
                            attempt(receivers, to, Objects.requireNonNull(noted.get(to)), channel, each.getValue()));
                }
            }
        }
        calls.forEach(Runnable::run);
        return pauseMs == NEVER ? LeaderTask.IDLE : pauseMs;
    }

    /** Marks the channel as running if the page should be sent now. Returns the pause until its next page. */
    private static long plan(Channel channel, Outbox.Page page, long nowMs) {
        if (page.messages() == 0 && !page.isFull() && !channel.cursor.isStart()) {
            channel.cursor = page.nextCursor(channel.cursor.limit()); // the releases travel with the first pairs
            return 0;
        } else if (page.items().isEmpty()) { // all its pairs are parked
            channel.cursor = page.nextCursor(channel.cursor.limit());
            return page.isFull() ? MIN_PAUSE_MS : NEVER;
        } else if (page.messages() == 0 && !page.isFull() && nowMs < channel.releaseAtMs) {
            return channel.releaseAtMs - nowMs;
        }
        channel.running = true;
        return NEVER;
    }

    private void locate(Receivers receivers, Retried search, Outbox.Need need) {
        var unused = completedFuture(need).thenCompose(receivers::locate).whenComplete((done, failure) -> {
            synchronized (this) {
                search.end(failure == null ? null : Failures.describe(failure), context.scheduler.nowMs());
            }
            task.wake();
        });
    }

    private void attempt(Receivers receivers, long to, Receiver noted, Channel channel, Outbox.Page page) {
        byte[] command = new Delivery(to, noted.repairs(), noted.fence(), page.items()).encode();
        long heldBytes = 2L * command.length;
        receivers.count(to, heldBytes);
        var unused = completedFuture(command)
                .thenCompose(any -> receivers.host().propose(to, command, receivers.timeout()))
                .thenApply(result -> Delivery.Answer.decode(ShardCalls.open(to, result.data())))
                .whenComplete((answer, failure) -> {
                    if (failure == null) {
                        receivers.note(to, answer.receiver());
                    } else {
                        receivers.forget(to);
                    }
                    advance(channel, page, failure == null ? answer : null);
                })
                .thenCompose(answer -> settle(receivers, to, page.settle(answer.verdicts())))
                .whenComplete((done, failure) -> {
                    receivers.count(to, -heldBytes);
                    synchronized (this) {
                        channel.end(failure == null ? null : Failures.describe(failure), context.scheduler.nowMs());
                        channel.releaseAtMs = context.scheduler.nowMs() + RELEASE_AFTER_MS;
                    }
                    task.wake();
                });
    }

    /** @param answer null if the attempt has failed */
    private synchronized void advance(Channel channel, Outbox.Page page, Delivery.@Nullable Answer answer) {
        if (answer == null) {
            channel.pace.reset();
            channel.cursor = page.nextCursor(channel.pace.limit());
        } else {
            channel.pace.measure(page.messages(), answer.tookMs());
            channel.cursor = page.nextCursor(channel.pace.limit(), answer.verdicts());
        }
    }

    /** A group that is held or not reconciled refuses the settlement, and later sends the page again. */
    private CompletableFuture<?> settle(Receivers receivers, long to, List<Settlement> taken) {
        if (taken.isEmpty()) {
            throw Failures.retryLater("group " + to + " has changed since it was last asked");
        }
        return receivers.host().propose(group, Settlement.encode(taken), receivers.timeout());
    }
}
