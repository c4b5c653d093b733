package io.flotilla.shards.operator;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.Outcome;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.Shards;
import io.flotilla.shards.client.Poll;
import io.flotilla.shards.client.Router;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.BacklogQuery;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.ItemPage;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.format.ShardLimits;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Looks inside keys and queues, as {@code flotilla key} and {@code flotilla events} do. A client needs the role
 * administrator. The rules of {@link Shards} apply, and a page has 1 to {@value Shards#MAX_PAGE_KEYS} items.
 */
public final class ShardInspector {
    private static final byte[] NOTHING = {};
    private static final int TIMERS_PER_PAGE = 128;

    private final GroupCaller caller;
    private final ShardScheduler scheduler;
    private final Router router;

    private ShardInspector(GroupCaller caller, ShardScheduler scheduler) {
        this.caller = Objects.requireNonNull(caller, "caller");
        this.scheduler = Objects.requireNonNull(scheduler, "scheduler");
        this.router = new Router(caller, scheduler);
    }

    /** @param scheduler {@link ShardScheduler#SYSTEM}, or the simulator's */
    public static ShardInspector of(GroupCaller caller, ShardScheduler scheduler) {
        return new ShardInspector(caller, scheduler);
    }

    /**
     * A page of one key's items.
     *
     * @param next where the next page starts; null after the last one
     * @param counts the number of items of each kind that it has; empty after the first page
     * @param bytes their size; 0 after the first page
     * @param counted false if those figures are only lower bounds, because the key is very large
     */
    @SuppressWarnings("ArrayRecordComponent") // compare the arrays, not the records
    public record Contents(
            long group,
            List<ShardItem> items,
            byte @Nullable [] next,
            Map<ShardItem.Kind, Long> counts,
            long bytes,
            boolean counted) {}

    /** An item of a group. */
    public record Found(long group, ShardItem item) {}

    /**
     * The oldest items of all groups.
     *
     * @param next by group, where the next page starts; null after the last page
     * @param silent by group: why that group has not answered
     */
    public record Backlog(List<Found> items, @Nullable Map<Long, byte[]> next, Map<Long, String> silent) {}

    /**
     * Lists the hidden rows of a key, and then its own, with up to 256 bytes of each value.
     *
     * @param from null for the first page, and then {@link Contents#next}
     */
    public CompletableFuture<Contents> key(byte[] key, byte @Nullable [] from, int limit, Duration timeout) {
        return Failures.checked(() -> {
            ShardLimits.requireWithin("the length of a routing key", key.length, ShardLimits.MAX_KEY_BYTES);
            ShardLimits.requireWithin("the limit of a page", limit, ShardLimits.MAX_PAGE_KEYS);
            byte[] query = Opcode.KEY
                    .writer()
                    .key(key)
                    .bytes(from == null ? NOTHING : from)
                    .number(limit)
                    .toBytes();
            return router.send(RowKeys.hash(key), query, false, Poll.millisOf(timeout))
                    .thenApply(answer -> contentsOf(ItemPage.decode(Objects.requireNonNull(answer.data()))));
        });
    }

    /**
     * Lists the pending events and messages of all groups, and the returned messages, oldest first.
     *
     * @param from null for the first page, which also has overdue and failed timers, slow calls and busy keys, and then
     *     {@link Backlog#next}
     */
    public CompletableFuture<Backlog> backlog(@Nullable Map<Long, byte[]> from, int limit, Duration timeout) {
        Map<Long, byte[]> cursors = from == null ? Map.of() : from;
        Map<Long, String> silent = new ConcurrentSkipListMap<>();
        return Failures.checked(() -> {
                    ShardLimits.requireWithin("the limit of a page", limit, ShardLimits.MAX_PAGE_KEYS);
                    return askAll(
                            timeout,
                            silent,
                            group -> ask(
                                    group,
                                    new BacklogQuery(cursors.getOrDefault(group, NOTHING), limit, "", from == null),
                                    timeout));
                })
                .thenApply(pages -> merge(pages, new TreeMap<>(cursors), limit, silent));
    }

    /**
     * Finds an item of the {@link #backlog}, with its whole payload. Fails with {@code InvalidRequest} if there is
     * none.
     */
    public CompletableFuture<Found> find(String id, Duration timeout) {
        Map<Long, String> silent = new ConcurrentSkipListMap<>();
        if (!id.matches("[0-9-]{1,120}")) {
            return CompletableFuture.failedFuture(new FlotillaException.InvalidRequest(
                    "an id has only digits and hyphens; copy it from flotilla events"));
        }
        return askAll(timeout, silent, group -> search(group, id, NOTHING, timeout))
                .thenApply(pages -> pages.stream()
                        .flatMap(page -> page.items().stream().map(item -> new Found(page.group(), item)))
                        .findFirst()
                        .orElseThrow(() -> silent.isEmpty()
                                ? new FlotillaException.InvalidRequest(
                                        "no group has a pending event, message or failed timer with the id " + id
                                                + "; it may have been delivered, or be in transit")
                                : Failures.retryLater("the groups that answer do not have the id " + id
                                        + ", and the groups " + silent.keySet() + " do not answer")));
    }

    /**
     * Deletes the item that {@link #find} has returned. A pending message may have arrived already, or still arrive
     * once.
     *
     * @return false if it was delivered or has moved meanwhile
     */
    public CompletableFuture<Boolean> skip(Found found, Duration timeout) {
        byte[] cursor = found.item.cursor();
        byte[] command = Opcode.SKIP
                .writer()
                .key(Arrays.copyOf(cursor, Math.max(0, cursor.length - 1)))
                .bytes(found.item.name())
                .toBytes();
        return caller.sessions().propose(found.group, command, timeout).thenApply(result -> {
            if (Envelope.isRefusal(result.data())) {
                throw Failures.retryLater(
                        "group " + found.group + " waits for a backup or a reconciliation; try again");
            }
            Envelope.open(result.data());
            return result.value() == 1;
        });
    }

    /**
     * Counts the failed timers of one type. A timer that waits behind a failed one, or is not due yet, does not count.
     *
     * @param type the kind of an entity, a slash, and the stored name of a record, as in {@code order/Expire}
     * @param timeout for each of its calls
     */
    public CompletableFuture<Long> countFailedTimers(String type, Duration timeout) {
        return sumOfFailedTimers(type, timeout, found -> CompletableFuture.completedFuture(true));
    }

    /**
     * Deletes the timers that {@link #countFailedTimers} counts, and returns their number. After a failure, some may be
     * deleted; repeat the call.
     */
    public CompletableFuture<Long> skipFailedTimers(String type, Duration timeout) {
        return sumOfFailedTimers(type, timeout, found -> skip(found, timeout));
    }

    private CompletableFuture<Long> sumOfFailedTimers(
            String type, Duration timeout, Function<Found, CompletableFuture<Boolean>> action) {
        if (!type.matches("[A-Za-z0-9._-]{1,64}/[^/]{1,255}")) {
            return CompletableFuture.failedFuture(new FlotillaException.InvalidRequest(
                    "name the timers by their entity's kind, a slash and their record, as in order/Expire"));
        }
        return Poll.within(scheduler, timeout)
                .until(Outcome.NOT_APPLIED, attempt -> new ShardCalls(caller, attempt).map())
                .thenCompose(map -> {
                    CompletableFuture<Long> sum = CompletableFuture.completedFuture(0L);
                    for (long group : map.groups) {
                        sum = sum.thenCompose(before -> addFailedTimers(
                                before,
                                group,
                                new BacklogQuery(NOTHING, TIMERS_PER_PAGE, type, false),
                                timeout,
                                action));
                    }
                    return sum;
                });
    }

    private CompletableFuture<Long> addFailedTimers(
            long before,
            long group,
            BacklogQuery query,
            Duration timeout,
            Function<Found, CompletableFuture<Boolean>> action) {
        return ask(group, query, timeout).thenCompose(page -> {
            CompletableFuture<Long> sum = CompletableFuture.completedFuture(before);
            for (ShardItem timer : page.items()) {
                sum = sum.thenCombine(
                        action.apply(new Found(group, timer)), (count, counts) -> count + (counts ? 1 : 0));
            }
            BacklogQuery next = new BacklogQuery(page.next(), query.limit(), query.id(), false);
            return page.next().length == 0
                    ? sum
                    : sum.thenCompose(count -> addFailedTimers(count, group, next, timeout, action));
        });
    }

    private static Contents contentsOf(ItemPage page) {
        Map<ShardItem.Kind, Long> counts = new EnumMap<>(ShardItem.Kind.class);
        Iterator<Long> numbers = page.counts().iterator();
        for (ShardItem.Kind kind : ShardItem.Kind.values()) {
            long count = numbers.hasNext() ? numbers.next() : 0;
            if (count > 0) {
                counts.put(kind, count);
            }
        }
        return new Contents(
                page.group(),
                page.items(),
                page.next().length == 0 ? null : page.next(),
                counts,
                numbers.hasNext() ? numbers.next() : 0,
                page.countsAll());
    }

    private CompletableFuture<ItemPage> search(long group, String id, byte[] from, Duration timeout) {
        return ask(group, new BacklogQuery(from, ShardLimits.MAX_PAGE_KEYS, id, false), timeout)
                .thenCompose(page -> page.items().isEmpty() && page.next().length > 0
                        ? search(group, id, page.next(), timeout)
                        : CompletableFuture.completedFuture(page));
    }

    private CompletableFuture<ItemPage> ask(long group, BacklogQuery query, Duration timeout) {
        return new ShardCalls(caller, timeout).query(group, query.encode()).thenApply(ItemPage::decode);
    }

    private CompletableFuture<List<ItemPage>> askAll(
            Duration timeout, Map<Long, String> silent, LongFunction<CompletableFuture<ItemPage>> ask) {
        return Poll.within(scheduler, timeout)
                .until(Outcome.NOT_APPLIED, attempt -> new ShardCalls(caller, attempt).map())
                .thenCompose(map -> {
                    List<CompletableFuture<Optional<ItemPage>>> pages = map.groups.stream()
                            .map(group -> ask.apply(group)
                                    .thenApply(Optional::of)
                                    .exceptionallyCompose(failure -> {
                                        if (!Failures.isUnanswered(failure)) {
                                            return CompletableFuture.failedFuture(failure);
                                        }
                                        silent.put(group, Failures.describe(failure));
                                        return CompletableFuture.completedFuture(Optional.empty());
                                    }))
                            .toList();
                    return CompletableFuture.allOf(pages.toArray(CompletableFuture<?>[]::new))
                            .thenApply(done -> pages.stream()
                                    .flatMap(page -> page.join().stream())
                                    .toList());
                });
    }

    /** Takes a prefix of each group's page, so that one cursor per group marks the items already returned. */
    private static Backlog merge(List<ItemPage> pages, Map<Long, byte[]> cursors, int limit, Map<Long, String> silent) {
        List<Found> items = new ArrayList<>();
        PriorityQueue<ArrayDeque<Found>> queues = new PriorityQueue<>(Comparator.comparingLong(
                queue -> -Objects.requireNonNull(queue.element().item.ageMs())));
        for (ItemPage page : pages) {
            ArrayDeque<Found> queue = new ArrayDeque<>();
            page.items()
                    .forEach(item -> (item.cursor().length == 0 ? items : queue).add(new Found(page.group(), item)));
            if (!queue.isEmpty()) {
                queues.add(queue);
            }
        }
        for (int taken = 0; taken < limit && !queues.isEmpty(); taken++) {
            ArrayDeque<Found> queue = queues.remove();
            Found oldest = queue.remove();
            items.add(oldest);
            cursors.put(oldest.group, oldest.item.cursor());
            if (!queue.isEmpty()) {
                queues.add(queue);
            }
        }
        boolean more = !queues.isEmpty() || pages.stream().anyMatch(page -> page.next().length > 0);
        return new Backlog(items, more ? cursors : null, silent);
    }
}
