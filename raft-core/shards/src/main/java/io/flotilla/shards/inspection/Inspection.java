package io.flotilla.shards.inspection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.format.BacklogQuery;
import io.flotilla.shards.format.ItemPage;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardItem;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.partition.CallWatch;
import io.flotilla.shards.partition.EventTable;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.HiddenRows;
import io.flotilla.shards.partition.HiddenTotals;
import io.flotilla.shards.partition.ParkedMessages;
import io.flotilla.shards.partition.StoredMessage;
import io.flotilla.shards.partition.StoredTimer;
import io.flotilla.shards.timers.RecordedTimers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Answers an administrator's questions about one group. Each answer takes bounded time and memory.
 *
 * @param errors gives the last error of a pending event or message, from its key and its receiver, which is empty for
 *     an event
 */
public record Inspection(
        long group,
        ReadView store,
        Ages ages,
        CallWatch calls,
        BiFunction<byte[], byte[], String> errors,
        ParkedMessages parked) {
    private static final int SHOWN_BYTES = 256;
    private static final int PAGE_BYTES = 256 << 10;
    private static final int MAX_COUNTED_ROWS = 100_000;
    private static final long MAX_COUNTED_BYTES = 64 << 20;
    private static final long MAX_READ_BYTES = 8 << 20;
    private static final int MAX_PAGE_ITEMS = 256;
    private static final int SHOWN_TIMERS = 3;
    private static final int COUNTED_TIMERS = 1_000;
    private static final int SHOWN_FAILED_TIMERS = 20;
    private static final int SEARCHED_DEADLINES = 2_000;

    /** A timer counts as overdue only after this delay. */
    private static final long OVERDUE_MS = 1_000;

    private static final long LATE_TIMER_MS = 10_000;
    private static final long OLD_MS = 60_000;

    private static final byte[] NOTHING = {};

    /** How long the first item of each queue has waited; 0 if there is none. */
    public record Oldest(long timerMs, long eventMs, long messageMs) {}

    /** Local queries, for the methods of these names. */
    public enum Query {
        OLDEST,
        WARNINGS
    }

    /**
     * Deletes an event, a returned message or a failed timer, and gives up a pending message. Returns whether the group
     * had it.
     */
    public static boolean skip(WriteView store, HiddenRows hidden, byte[] arrival, String id) {
        byte[] timer = RecordedTimers.failedWithId(store, id);
        if (timer != null) {
            return hidden.removeTimer(timer);
        }
        byte[] event = store.get(HiddenKeys.arrivalEntry(arrival));
        byte[] row = event != null ? event : store.get(HiddenKeys.messageEntry(arrival));
        byte[] value = row == null ? null : store.get(row);
        if (row == null || value == null || !idOf(row, value).equals(id)) {
            return false;
        } else if (HiddenKeys.kind(row) == HiddenKeys.MESSAGE) {
            hidden.replace(
                    row, value, StoredMessage.decode(value).toRelease().encode()); // the receiver may have its id
        } else {
            hidden.remove(row, value);
        }
        return true;
    }

    /** The hidden rows of a key, and then its application rows. */
    @SuppressWarnings("EnumOrdinal") // the order is pinned by a test
    public ItemPage key(byte[] key, byte[] from, int limit) {
        List<ShardItem> items = new ArrayList<>();
        long[] bytes = {0};
        boolean all = scanKey(key, from, (row, value) -> {
            if (items.size() >= limit || bytes[0] >= PAGE_BYTES) {
                return false;
            }
            items.add(itemOf(row, value, SHOWN_BYTES, Arrays.copyOf(row, row.length + 1)));
            bytes[0] += 2L * row.length + SHOWN_BYTES;
            return true;
        });
        long[] counts = new long[ShardItem.Kind.values().length + 1];
        int[] rows = {0};
        boolean countsAll = from.length == 0
                && scanKey(key, from, (row, value) -> {
                    counts[kindOf(row, value).ordinal()]++;
                    counts[counts.length - 1] += row.length + value.length;
                    return ++rows[0] < MAX_COUNTED_ROWS && counts[counts.length - 1] < MAX_COUNTED_BYTES;
                });
        return new ItemPage(
                group,
                items,
                all ? NOTHING : items.get(items.size() - 1).cursor(),
                from.length == 0 ? Arrays.stream(counts).boxed().toList() : List.of(),
                countsAll);
    }

    /** Its cursor is a hash. */
    private ItemPage failedTimersOfType(BacklogQuery query) {
        long from = query.from().length == 0 ? 0 : new Wire.Reader(query.from()).number(0, Ranges.END - 1);
        List<byte[]> rows = new ArrayList<>();
        long next = RecordedTimers.failedOfType(store, query.id(), from, Math.min(query.limit(), MAX_PAGE_ITEMS), rows);
        byte[] cursor = next == Ranges.END
                ? NOTHING
                : ByteBuffer.allocate(Long.BYTES).putLong(next).array();
        return new ItemPage(group, rows.stream().map(this::failedTimer).toList(), cursor, List.of(), true);
    }

    public ItemPage backlog(BacklogQuery query) {
        if (query.id().contains("/")) {
            return failedTimersOfType(query);
        }
        List<ShardItem> items = new ArrayList<>();
        if (query.withDelays()) {
            items.addAll(calls.busyKeys());
            items.addAll(calls.recent());
            items.addAll(postponedTimers());
            items.addAll(overdueTimers(SHOWN_TIMERS));
            RecordedTimers.failed(store, SHOWN_FAILED_TIMERS).forEach(row -> items.add(failedTimer(row)));
        }
        byte[] timer = RecordedTimers.failedWithId(store, query.id());
        if (timer != null) {
            return new ItemPage(group, List.of(failedTimer(timer)), NOTHING, List.of(), false);
        }
        List<byte[]> rows = queued(query.from(), query.limit() + 1);
        byte[] next = NOTHING;
        long readBytes = 0;
        int done = 0;
        while (done < Math.min(rows.size(), query.limit())
                && readBytes < MAX_READ_BYTES
                && items.size() < MAX_PAGE_ITEMS) {
            byte[] row = rows.get(done++);
            byte[] value = Objects.requireNonNull(store.get(row));
            readBytes += value.length;
            next = HiddenKeys.afterArrival(HiddenKeys.name(row));
            if (query.id().isEmpty() || query.id().equals(idOf(row, value))) {
                items.add(itemOf(row, value, query.id().isEmpty() ? SHOWN_BYTES : value.length, next));
            }
        }
        return new ItemPage(group, items, done < rows.size() ? next : NOTHING, List.of(), false);
    }

    public Oldest oldest() {
        HiddenTotals totals = HiddenTotals.read(store);
        long[] messageMs = {0};
        if (totals.messages > 0) {
            int[] seen = {0};
            store.scan(HiddenKeys.messageEntry(NOTHING), HiddenKeys.messagesEnd(), (entry, row) -> {
                messageMs[0] = HiddenKeys.kind(row) == HiddenKeys.MESSAGE ? ageOf(row) : 0;
                return HiddenKeys.kind(row) != HiddenKeys.MESSAGE && ++seen[0] < MAX_COUNTED_ROWS;
            });
        }
        return new Oldest(
                overdueTimers(1).stream()
                        .mapToLong(timer -> Objects.requireNonNull(timer.ageMs()))
                        .sum(),
                totals.events == 0
                        ? 0
                        : store.scan(HiddenKeys.arrivalEntry(NOTHING), HiddenKeys.arrivalsEnd(), 1).stream()
                                .mapToLong(entry -> ageOf(entry.value()))
                                .sum(),
                messageMs[0]);
    }

    /** Describes overdue timers, old events and messages, slow calls and busy keys, for any client: it names no key. */
    public List<String> warnings() {
        Oldest oldest = oldest();
        List<String> lines = new ArrayList<>();
        if (oldest.timerMs >= LATE_TIMER_MS) {
            lines.add("a timer is " + oldest.timerMs / 1_000 + " s overdue");
        }
        if (oldest.eventMs >= OLD_MS) {
            lines.add("an event has waited for " + oldest.eventMs / 1_000 + " s");
        }
        if (oldest.messageMs >= OLD_MS) {
            lines.add("a message has waited for " + oldest.messageMs / 1_000 + " s");
        }
        calls.recent().stream()
                .reduce((first, last) -> last)
                .filter(slow -> Objects.requireNonNull(slow.ageMs()) < OLD_MS)
                .ifPresent(slow -> lines.add(slow.note()));
        lines.replaceAll(line -> line + "; flotilla events names its key");

        lines.addAll(HiddenTotals.read(store).postponed.warnings(store));
        List<byte[]> failed = RecordedTimers.failed(store, COUNTED_TIMERS);
        if (!failed.isEmpty()) {
            lines.add((failed.size() == COUNTED_TIMERS ? "at least " : "")
                    + (failed.size() == 1 ? "1 key has" : failed.size() + " keys have")
                    + " a failed timer, which is retried and named by flotilla events; deploy a fix, or give it up with"
                    + " flotilla events --skip KIND/RECORD");
        }
        lines.addAll(parked.warnings(store));
        return lines;
    }

    private List<ShardItem> postponedTimers() {
        List<ShardItem> items = new ArrayList<>();
        HiddenTotals.read(store)
                .postponed
                .forEach(
                        store,
                        (row, reason) -> items.add(new ShardItem(
                                ShardItem.Kind.TIMER,
                                HiddenKeys.routingKey(row),
                                HiddenKeys.name(row),
                                ages.pastMs(HiddenKeys.deadline(Objects.requireNonNull(store.get(row)))),
                                0,
                                NOTHING,
                                NOTHING,
                                reason,
                                NOTHING)));
        return items;
    }

    private List<ShardItem> overdueTimers(int limit) {
        HiddenTotals totals = HiddenTotals.read(store);
        Long nowMs = ages.pastMs(0);
        if (nowMs != null && totals.timersFromMs <= nowMs - OVERDUE_MS) {
            return RecordedTimers.due(store, nowMs - OVERDUE_MS, limit).stream()
                    .map(due -> itemOf(due.row(), Objects.requireNonNull(store.get(due.row())), 0, NOTHING))
                    .toList();
        } else if (totals.timers == 0 || nowMs == null || totals.nextDeadlineMs > nowMs - OVERDUE_MS) {
            return List.of();
        }
        return store
                .scan(
                        HiddenKeys.deadlineStart(totals.nextDeadlineMs),
                        HiddenKeys.deadlineStart(nowMs - OVERDUE_MS),
                        SEARCHED_DEADLINES)
                .stream()
                .map(entry -> HiddenKeys.rowOfDeadlineEntry(entry.key()))
                .filter(row -> HiddenKeys.kind(row) == HiddenKeys.TIMER)
                .limit(limit)
                .map(row -> itemOf(row, Objects.requireNonNull(store.get(row)), 0, NOTHING))
                .toList();
    }

    /** Like a message, it has its id as its name. Its payload is the timer's own name. */
    private ShardItem failedTimer(byte[] row) {
        ShardItem timer = itemOf(row, Objects.requireNonNull(store.get(row)), 0, NOTHING);
        byte[] id = RecordedTimers.idOf(row).getBytes(UTF_8);
        return new ShardItem(
                timer.kind(),
                timer.key(),
                id,
                timer.ageMs(),
                timer.name().length,
                timer.name(),
                NOTHING,
                timer.note(),
                NOTHING);
    }

    /** The rows of events and messages, by their arrival. */
    private List<byte[]> queued(byte[] from, int limit) {
        return Stream.concat(
                        store.scan(HiddenKeys.arrivalEntry(from), HiddenKeys.arrivalsEnd(), limit).stream(),
                        store.scan(HiddenKeys.messageEntry(from), HiddenKeys.messagesEnd(), limit).stream())
                .map(ReadView.Entry::value)
                .sorted(Comparator.comparing(HiddenKeys::name, Arrays::compareUnsigned))
                .limit(limit)
                .toList();
    }

    /** Returns whether the visitor has accepted all rows. */
    private boolean scanKey(byte[] key, byte[] from, ReadView.Visitor visitor) {
        long hash = RowKeys.hash(key);
        byte[] hidden = HiddenKeys.row(hash, key, (byte) 0, NOTHING);
        boolean[] all = {true};
        for (byte[] prefix : List.of(Arrays.copyOf(hidden, hidden.length - 1), RowKeys.prefix(hash, key))) {
            byte[] end = Objects.requireNonNull(ReadView.prefixEnd(prefix));
            if (all[0] && Arrays.compareUnsigned(from, end) < 0) {
                store.scan(
                        Arrays.compareUnsigned(from, prefix) > 0 ? from : prefix,
                        end,
                        (row, value) -> all[0] = visitor.visit(row, value));
            }
        }
        return all[0];
    }

    private ShardItem itemOf(byte[] row, byte[] value, int shownBytes, byte[] cursor) {
        ShardItem.Kind kind = kindOf(row, value);
        byte[] key = kind == ShardItem.Kind.ROW ? RowKeys.routingKeyOf(row) : HiddenKeys.routingKey(row);
        byte[] name = kind == ShardItem.Kind.ROW
                ? Arrays.copyOfRange(row, RowKeys.START_BYTES + 1 + key.length, row.length)
                : HiddenKeys.name(row);
        byte[] payload = kind == ShardItem.Kind.ROW || kind == ShardItem.Kind.TERM ? value : NOTHING;
        byte[] to = NOTHING;
        Long ageMs = HiddenKeys.hasDeadline(row) ? ages.pastMs(HiddenKeys.deadline(value)) : null;
        String note = kind == ShardItem.Kind.TIMER && StoredTimer.positionOf(value) > 0
                ? StoredTimer.decode(value).describe()
                : "";
        if (kind == ShardItem.Kind.EVENT) {
            payload = EventTable.eventOf(row, value).payload();
        } else if (kind == ShardItem.Kind.MESSAGE || kind == ShardItem.Kind.RETURNED) {
            StoredMessage message = StoredMessage.decode(value);
            payload = message.payload();
            to = message.to();
            note = message.reason();
        }
        if (kind == ShardItem.Kind.EVENT || kind == ShardItem.Kind.MESSAGE || kind == ShardItem.Kind.RETURNED) {
            ageMs = ageOf(row);
            note = kind == ShardItem.Kind.MESSAGE ? parked.failureOf(HiddenKeys.entry(row, value)) : note;
            note = kind == ShardItem.Kind.RETURNED || !note.isEmpty() ? note : errors.apply(key, to);
        }
        if (kind != ShardItem.Kind.ROW && (HiddenKeys.hasArrival(row) || kind == ShardItem.Kind.MESSAGE_ID)) {
            name = idOf(row, value).getBytes(UTF_8);
        }
        return new ShardItem(
                kind,
                key,
                name,
                ageMs,
                payload.length,
                Arrays.copyOf(payload, Math.min(payload.length, shownBytes)),
                to,
                note,
                cursor);
    }

    private long ageOf(byte[] row) {
        return ages.sinceMs(ByteBuffer.wrap(HiddenKeys.name(row)).getLong());
    }

    private static String idOf(byte[] row, byte[] value) {
        return switch (HiddenKeys.kind(row)) {
            case HiddenKeys.EVENT -> EventTable.eventOf(row, value).id();
            case HiddenKeys.RECEIPT ->
                Origin.read(ByteBuffer.wrap(HiddenKeys.name(row))).text();
            default -> StoredMessage.decode(value).id().text();
        };
    }

    private static ShardItem.Kind kindOf(byte[] row, byte[] value) {
        return switch (HiddenKeys.isHidden(row) ? HiddenKeys.kind(row) : 0) {
            case HiddenKeys.TIMER -> ShardItem.Kind.TIMER;
            case HiddenKeys.REQUEST -> ShardItem.Kind.REQUEST_ID;
            case HiddenKeys.EVENT -> ShardItem.Kind.EVENT;
            case HiddenKeys.TERM -> ShardItem.Kind.TERM;
            case HiddenKeys.MESSAGE ->
                StoredMessage.isReleased(value) ? ShardItem.Kind.MESSAGE_ID : ShardItem.Kind.MESSAGE;
            case HiddenKeys.RETURNED -> ShardItem.Kind.RETURNED;
            case HiddenKeys.RECEIPT -> ShardItem.Kind.MESSAGE_ID;
            default -> ShardItem.Kind.ROW;
        };
    }

    /** Says that a few keys keep the replica busy, without naming them. */
    public Optional<String> busyWarning() {
        return calls.busyWarning();
    }
}
