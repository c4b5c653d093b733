package io.flotilla.shards.mailbox;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.PartitionMachine;
import io.flotilla.shards.format.Delivery;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.Receiver;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Settlement;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.partition.Calls;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.Scope;
import io.flotilla.shards.partition.StoredMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The messages and release records of a sending group: the pages that its relay reads, and their settlement. */
public final class Outbox {
    /** The most messages of a page. */
    public static final int MAX_PAGE_MESSAGES = 512;
    /** A read ends after this many bytes, plus one message. */
    public static final int READ_BYTES = 512 << 10;
    /** A page ends after this many bytes, plus one message. */
    public static final int PAGE_BYTES = 384 << 10;

    /** Above {@link #MAX_PAGE_MESSAGES}, so that the releases of one page do not fill the next page. */
    private static final int MAX_PAGE_RELEASES = 2 * MAX_PAGE_MESSAGES;

    /** Also bounds the turns that find nothing. */
    private static final int MAX_PAGE_TURNS = 4 * MAX_PAGE_MESSAGES;
    /** One turn takes at most this fraction of a page. */
    private static final int MIN_TURNS_PER_PAGE = 16;

    private static final int MAX_REASON_CHARS = 200;
    private static final byte[] NOTHING = {};

    /**
     * Where the next page for a receiving group starts. Pages rotate over the pairs of keys, so that a busy pair
     * starves no other. Both positions lie between two pairs.
     *
     * @param releasesFrom the start of the last page, whose messages have become release records
     * @param limit the most messages
     * @param byTurns whether the next page follows the {@link Turns}, and leaves both positions as they are
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Cursor(byte[] releasesFrom, byte[] from, int limit, boolean byTurns) {
        public static final Cursor START = new Cursor(NOTHING, NOTHING, 1, false);

        public Cursor withLimit(int messages) {
            return new Cursor(releasesFrom, from, messages, byTurns);
        }

        public boolean isStart() {
            return from.length == 0;
        }
    }

    /**
     * A local query, which never leaves its host.
     *
     * @param routes the likely group of each hash; {@link Ranges#NONE} if there is none
     * @param receivers by group. They must have been noted before this read begins
     * @param cursors gives the cursor of a group; null to skip it
     * @param claimed the outbox entries to leave out. It may change during the read, and must have a message only after
     *     its receiver has taken it
     * @param turns null unless there is a backlog
     * @param checker checks each message
     * @param parked whether the message of an outbox entry must wait, with the later ones of its pair
     */
    public record Query(
            Ranges routes,
            Map<Long, Receiver> receivers,
            LongFunction<@Nullable Cursor> cursors,
            Set<ByteBuffer> claimed,
            @Nullable Turns turns,
            PartitionMachine checker,
            Predicate<byte[]> parked) {}

    /** A hash whose owner is not known to take messages of this version. */
    public record Need(long hash, int version) {}

    /**
     * The answer to a {@link Query}. Its collections are by group.
     *
     * @param skipped the groups with pending items that the query has skipped
     * @param complete false if it has ended at {@link #READ_BYTES}
     */
    public record Read(
            SortedMap<Long, Page> pages, SortedMap<Long, Need> needs, SortedSet<Long> skipped, boolean complete) {}

    /** The next attempt for one group. */
    public static final class Page {
        private final Cursor cursor;
        private final List<Delivery.Item> items = new ArrayList<>();
        private final List<byte[]> entries = new ArrayList<>();
        private final boolean byTurns;
        private int messages;
        private int parkedPairs;
        private int bytes;
        /** Where the next page starts; null unless this one is full. */
        private byte @Nullable [] next;

        private Page(Cursor cursor, boolean byTurns) {
            this.cursor = cursor;
            this.byTurns = byTurns;
        }

        public List<Delivery.Item> items() {
            return items;
        }

        public int messages() {
            return messages;
        }

        public int bytes() {
            return bytes;
        }

        public boolean reachesLimit() {
            return messages >= cursor.limit;
        }

        /** Whether further pages follow, which expect that this one is settled. */
        public boolean isInBacklog() {
            return byTurns || isFull();
        }

        /** Whether the page has only a few release records, and so need not be sent at once. */
        public boolean mayWait() {
            return messages == 0 && !isInBacklog();
        }

        /** The outbox entries of the items at these positions. */
        public List<ByteBuffer> entries(IntPredicate wanted) {
            return IntStream.range(0, entries.size())
                    .filter(wanted)
                    .mapToObj(i -> ByteBuffer.wrap(entries.get(i)))
                    .toList();
        }

        /** Pages of the rotation and pages by turns alternate, until the rotation ends. */
        public Cursor nextCursor() {
            return byTurns
                    ? new Cursor(cursor.releasesFrom, cursor.from, cursor.limit, false)
                    : next == null ? Cursor.START : continueAt(next);
        }

        /** As {@link #nextCursor()}. If the receiver's entry was full, the next page has the pairs that it left. */
        public Cursor nextCursor(List<Delivery.Verdict> verdicts) {
            boolean left = false;
            for (int i = items.size() - 1; i >= 0 && !byTurns; i--) {
                if (items.get(i).kind() == Delivery.Kind.RELEASE) {
                    continue;
                } else if (verdicts.get(i).taken()) {
                    return left ? continueAt(HiddenKeys.afterPair(entries.get(i))) : nextCursor();
                }
                left = true;
            }
            return nextCursor();
        }

        /** The settlements for the items that the receiver has taken. */
        public List<Settlement> settle(List<Delivery.Verdict> verdicts) {
            return IntStream.range(0, items.size())
                    .filter(i -> verdicts.get(i).taken())
                    .mapToObj(i -> new Settlement(
                            HiddenKeys.rowOfOutboxEntry(entries.get(i)),
                            items.get(i).id(),
                            items.get(i).kind() == Delivery.Kind.RELEASE,
                            verdicts.get(i).refusal()))
                    .toList();
        }

        private boolean isFull() {
            return next != null;
        }

        private Cursor continueAt(byte[] position) {
            return new Cursor(cursor.from, position, cursor.limit, true);
        }

        private void endAfter(byte[] entry) {
            next = next != null ? next : max(cursor.from, HiddenKeys.afterPair(entry));
        }
    }

    private final ReadView store;
    private final ShardState state;
    private final Query query;
    private final SortedMap<Long, Page> pages = new TreeMap<>();
    private final SortedMap<Long, Need> needs = new TreeMap<>();
    private final SortedSet<Long> skipped = new TreeSet<>();
    private int bytes;
    /** Where the next scan starts; null if the current one continues, or was the last. */
    private byte @Nullable [] resume;

    private Outbox(ReadView store, ShardState state, Query query) {
        this.store = store;
        this.state = state;
        this.query = query;
    }

    /** Answers a query. A range of hashes that it skips costs one seek, however many messages wait for it. */
    public static Read read(ReadView store, ShardState state, Query query) {
        Outbox outbox = new Outbox(store, state, query);
        Turns turns = query.turns;
        if (turns != null) {
            turns.update(store, state, query.routes);
        }
        for (byte[] from = HiddenKeys.outboxStart(0); from != null && outbox.bytes < READ_BYTES; from = outbox.resume) {
            outbox.resume = null;
            store.scan(from, HiddenKeys.outboxStart(Ranges.END), (entry, empty) -> outbox.visit(entry));
        }
        if (turns != null && outbox.bytes < READ_BYTES) {
            turns.retain(outbox::hasBacklog);
        }
        return new Read(outbox.pages, outbox.needs, outbox.skipped, outbox.bytes < READ_BYTES);
    }

    /**
     * Turns delivered messages into release records, and deletes released ones. A row that has moved meanwhile is
     * sent again by its new group.
     */
    public static void settle(Calls updates, Scope scope, List<Settlement> all) {
        for (int position = 0; position < all.size(); position++) {
            Settlement each = all.get(position);
            // Only a refusal runs the application, which may fill the entry.
            byte[] value = each.refusal().isEmpty() || scope.store.hasCapacity()
                    ? valueOf(each, scope.store, scope.state)
                    : null;
            if (value == null) {
                continue;
            }
            if (each.released()) {
                scope.hidden.remove(each.row(), value);
            } else if (each.refusal().isEmpty()) {
                scope.hidden.replace(
                        each.row(),
                        value,
                        StoredMessage.decode(value).toRelease().encode());
            } else {
                scope.nextRevision();
                updates.giveBack(scope, each.row(), value, each.refusal(), position);
            }
        }
    }

    /**
     * The value of the message, the release record or the {@linkplain UnhandledReturns unhandled return} that a
     * settlement concerns; null if the group no longer has it.
     */
    public static byte @Nullable [] valueOf(Settlement settlement, ReadView store, ShardState state) {
        byte[] row = settlement.row();
        byte[] value = RowKeys.hasHash(row) && HiddenKeys.isHidden(row) && state.owns(RowKeys.hashOf(row))
                ? store.get(row)
                : null;
        boolean isKept = value != null
                && HiddenKeys.kind(row) == HiddenKeys.RETURNED
                && !settlement.refusal().isEmpty()
                && StoredMessage.decode(value).awaitsHandler();
        StoredMessage message = isKept || (value != null && HiddenKeys.kind(row) == HiddenKeys.MESSAGE)
                ? StoredMessage.decode(Objects.requireNonNull(value))
                : null;
        return message != null && message.id().equals(settlement.id()) && message.released() == settlement.released()
                ? value
                : null;
    }

    /** Returns whether the scan continues. */
    private boolean visit(byte[] entry) {
        resume = next(entry);
        if (bytes >= READ_BYTES) {
            pages.values().forEach(page -> page.endAfter(entry));
            return false;
        }
        return resume == null;
    }

    /** Returns where to continue; null for the next entry. */
    private byte @Nullable [] next(byte[] entry) {
        long hash = HiddenKeys.toHashOfOutboxEntry(entry);
        long group = query.routes.at(hash);
        long end = query.routes.endOf(hash);
        Receiver receiver = query.receivers.get(group);
        if (receiver == null || !receiver.serves(hash)) {
            needs.putIfAbsent(group, new Need(hash, 0));
            return HiddenKeys.outboxStart(
                    receiver == null ? end : Math.min(end, receiver.served().endOf(hash)));
        }
        Page page = pages.get(group);
        if (page == null) {
            Cursor cursor = query.cursors.apply(group);
            if (cursor == null) {
                skipped.add(group);
                return HiddenKeys.outboxStart(end);
            }
            page = startPage(cursor, group, receiver);
            pages.put(group, page);
        }
        if (page.isInBacklog()) {
            return HiddenKeys.outboxStart(end);
        } else if (Arrays.compareUnsigned(entry, page.cursor.releasesFrom) < 0) {
            byte[] rangeEnd = HiddenKeys.outboxStart(end);
            return Arrays.compareUnsigned(page.cursor.releasesFrom, rangeEnd) < 0 ? page.cursor.releasesFrom : rangeEnd;
        }
        return add(page, entry, group, receiver) ? null : HiddenKeys.afterPair(entry);
    }

    private boolean hasBacklog(long group) {
        Page page = pages.get(group);
        return page == null
                ? skipped.contains(group) || needs.containsKey(group)
                : page.isInBacklog() || !page.cursor.isStart();
    }

    /** Returns a finished page by turns, or else an empty page of the rotation. */
    private Page startPage(Cursor cursor, long group, Receiver receiver) {
        Turns turns = query.turns;
        if (turns != null && cursor.byTurns) {
            Page page = new Page(cursor, true);
            int[] taken = {0};
            turns.serve(
                    group,
                    () -> !page.isFull() && bytes < READ_BYTES && ++taken[0] <= MAX_PAGE_TURNS,
                    flow -> takeTurn(page, flow, group, receiver));
            if (!page.items.isEmpty()) {
                return page;
            }
        }
        return new Page(cursor, false);
    }

    /** Adds the oldest messages of a receiver's next pair. Returns false if the receiver has no pending message. */
    private boolean takeTurn(Page page, Turns.Flow flow, long group, Receiver receiver) {
        byte[] from = flow.from;
        flow.from = null;
        if (!receiver.serves(flow.hash)) {
            return true;
        }
        int before = page.messages;
        int most = Math.max(1, page.cursor.limit / MIN_TURNS_PER_PAGE);
        byte[][] pairEnd = {NOTHING};
        store.scan(
                from == null ? HiddenKeys.outboxStart(flow.hash) : from,
                HiddenKeys.outboxStart(flow.hash + 1),
                (entry, empty) -> {
                    if (Arrays.compareUnsigned(entry, pairEnd[0]) >= 0) {
                        if (page.messages > before) {
                            flow.from = pairEnd[0];
                            return false;
                        }
                        pairEnd[0] = HiddenKeys.afterPair(entry);
                    }
                    if (add(page, entry, group, receiver)
                            && !page.isFull()
                            && bytes < READ_BYTES
                            && page.messages - before < most) {
                        return true;
                    }
                    flow.from = pairEnd[0];
                    return false;
                });
        return from != null || flow.from != null || page.messages > before;
    }

    /** Returns whether the page may have the next row of this pair too. */
    private boolean add(Page page, byte[] entry, long group, Receiver receiver) {
        if (query.claimed.contains(ByteBuffer.wrap(entry))) {
            return true;
        }
        byte[] row = HiddenKeys.rowOfOutboxEntry(entry);
        StoredMessage message = StoredMessage.decode(Objects.requireNonNull(store.get(row)));
        if (!state.owns(RowKeys.hashOf(row))
                || (!message.released() && !page.byTurns && Arrays.compareUnsigned(entry, page.cursor.from) < 0)) {
            return false;
        }
        boolean needsVersion = message.version() > receiver.version();
        if (needsVersion) {
            needs.putIfAbsent(group, new Need(message.toHash(), message.version()));
        }
        boolean parked = needsVersion || (!message.released() && query.parked.test(entry));
        if (parked) {
            page.parkedPairs++;
        } else {
            page.items.add(itemOf(row, message));
            page.entries.add(entry);
            page.messages += message.released() ? 0 : 1;
            int size = 2 * entry.length + Origin.BYTES + message.to().length + message.payload().length;
            page.bytes += size;
            bytes += size;
        }
        if (page.reachesLimit()
                || page.parkedPairs >= MAX_PAGE_MESSAGES
                || page.items.size() - page.messages >= MAX_PAGE_RELEASES
                || page.bytes >= PAGE_BYTES) {
            page.endAfter(entry);
        }
        return !parked;
    }

    private Delivery.Item itemOf(byte[] row, StoredMessage message) {
        if (message.released()) {
            return new Delivery.Item(Delivery.Kind.RELEASE, message.id(), NOTHING, message.to(), 0, NOTHING);
        }
        Delivery.Kind kind = Delivery.Kind.MESSAGE;
        byte[] payload = message.payload();
        try {
            query.checker.checkMessage(ByteBuffer.wrap(payload).asReadOnlyBuffer(), message.version());
        } catch (Exception e) { // this build differs from the one that has sent it
            String reason = e.toString();
            kind = Delivery.Kind.UNDECODABLE;
            payload = reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS))
                    .getBytes(UTF_8);
        }
        return new Delivery.Item(
                kind, message.id(), HiddenKeys.routingKey(row), message.to(), message.version(), payload);
    }

    private static byte[] max(byte[] one, byte[] other) {
        return Arrays.compareUnsigned(one, other) >= 0 ? one : other;
    }
}
