package io.flotilla.shards.partition;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Names;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.SortPositions;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The layout of hidden rows, and of the group's lookup tables for them. Numbers are big-endian.
 *
 * <pre>
 * hidden row  1 hash(4) 0 keyLength(1) key kind(1) name
 *   TIMER     name: the timer's          value: deadline(8), or a {@link StoredTimer}
 *   REQUEST   name: the request id       value: deadline(8) digest(16) result
 *   EVENT     name: arrival(12)          value: see {@link EventTable#value}
 *   TERM      name: the index term       value: the sort key, or empty
 *   MESSAGE   name: arrival(12)          value: a {@link StoredMessage}, pending or released
 *   RETURNED  name: arrival(12)          value: a {@link StoredMessage} with a reason
 *   RECEIPT   name: the message's id(36) value: the reason of a refusal, or empty. It has no entry
 *
 * totals      0 0
 * deadlines   0 1 deadline(8) hidden row's key
 * arrivals    0 2 arrival(12)            value: hidden row's key
 * terms       0 3 termLength(1) term partition's prefix    for the terms without a sort key
 * outbox      0 4 receiver's hash(4) hidden row's key
 * messages    0 5 arrival(12)            value: hidden row's key; for pending and returned ones
 * releases    0 6 fence(8)               value: fingerprints(4 each); see {@code ReleaseLog}
 *             0 6                        value: the log's start(8)
 *             0 6 slot(1)                value: fingerprints(4 each); in place of both, in format 3
 * sorted      0 7 termLength(1) term partition's prefix    for the terms with a sort key
 * order       0 8 termLength(1) term position              for the same; see {@link SortPositions}
 * timers      0 9 deadline(8) hidden row's key             in place of the deadlines, for a {@link StoredTimer}
 * queues      0 10 hidden row's key without its name, position(4)    value: hidden row's key; for a queued timer
 * </pre>
 *
 * <p>No routing key has the length 0, so that marks a hidden row. An arrival is the index of the entry that has stored
 * the event in this group, and an ordinal.
 */
public final class HiddenKeys {
    public static final byte TIMER = 1;
    public static final byte REQUEST = 2;
    public static final byte EVENT = 3;
    public static final byte TERM = 4;
    public static final byte MESSAGE = 5;
    public static final byte RETURNED = 6;
    public static final byte RECEIPT = 7;

    public static final int ARRIVAL_BYTES = Long.BYTES + Integer.BYTES;
    static final int EVENT_ID_BYTES = 2 * Long.BYTES + ARRIVAL_BYTES;
    static final int DIGEST_BYTES = 16;

    private static final byte TABLE = 0;
    private static final byte DEADLINES = 1;
    private static final byte ARRIVALS = 2;
    public static final byte TERMS = 3;
    private static final byte OUTBOX = 4;
    private static final byte MESSAGES = 5;
    private static final byte RELEASES = 6;
    public static final byte SORTED_TERMS = 7;
    public static final byte ORDER = 8;
    private static final byte TIMERS = 9;
    private static final byte QUEUES = 10;
    private static final int TABLE_BYTES = 2;
    private static final int MARK_OFFSET = RowKeys.START_BYTES;
    private static final int KEY_OFFSET = MARK_OFFSET + 2;
    /** Far above any real deadline, and so low that sums do not overflow. */
    private static final long MAX_REMAINING_MS = Long.MAX_VALUE / 4;

    private HiddenKeys() {}

    public static byte[] row(long hash, byte[] routingKey, byte kind, byte[] name) {
        return ByteBuffer.allocate(KEY_OFFSET + routingKey.length + 1 + name.length)
                .put(RowKeys.start(hash))
                .put((byte) 0)
                .put((byte) routingKey.length)
                .put(routingKey)
                .put(kind)
                .put(name)
                .array();
    }

    /** Whether the key of a row is that of a hidden one. */
    public static boolean isHidden(byte[] row) {
        return row.length > MARK_OFFSET && row[MARK_OFFSET] == 0;
    }

    /** A key above the hidden rows of this hash, and below its others. */
    public static byte[] afterHidden(long hash) {
        byte[] key = Arrays.copyOf(RowKeys.start(hash), MARK_OFFSET + 1);
        key[MARK_OFFSET] = 1;
        return key;
    }

    /** Whether a hidden row in transit has the layout of its kind. */
    public static boolean isWellFormed(byte[] row, byte[] value, boolean format3) {
        if (row.length < KEY_OFFSET || row.length <= kindOffset(row) + 1 || kindOffset(row) == KEY_OFFSET) {
            return false;
        }
        int nameBytes = name(row).length;
        return switch (kind(row)) {
            case TIMER, REQUEST ->
                value.length >= Long.BYTES + (kind(row) == TIMER ? 0 : DIGEST_BYTES + Long.BYTES)
                        && deadline(value) >= (format3 && kind(row) == TIMER ? -MAX_REMAINING_MS : 0)
                        && deadline(value) <= MAX_REMAINING_MS;
            case EVENT -> nameBytes == ARRIVAL_BYTES && EventTable.isWellFormed(value, format3);
            case MESSAGE, RETURNED -> format3 && nameBytes == ARRIVAL_BYTES && StoredMessage.isWellFormed(value);
            case RECEIPT -> format3 && nameBytes == Origin.BYTES;
            case TERM -> nameBytes <= Names.MAX_BYTES && (!format3 || value.length <= Names.MAX_BYTES);
            default -> false;
        };
    }

    public static byte[] routingKey(byte[] row) {
        return Arrays.copyOfRange(row, KEY_OFFSET, kindOffset(row));
    }

    public static byte kind(byte[] row) {
        return row[kindOffset(row)];
    }

    public static byte[] name(byte[] row) {
        return Arrays.copyOfRange(row, kindOffset(row) + 1, row.length);
    }

    public static boolean hasDeadline(byte[] row) {
        return isHidden(row) && (kind(row) == TIMER || kind(row) == REQUEST);
    }

    public static long deadline(byte[] value) {
        return ByteBuffer.wrap(value).getLong();
    }

    public static void setDeadline(byte[] value, long deadlineMs) {
        ByteBuffer.wrap(value).putLong(deadlineMs);
    }

    static byte[] totals() {
        return new byte[] {TABLE, 0};
    }

    public static boolean hasEntry(byte[] row) {
        return kind(row) != RECEIPT;
    }

    /** Whether the row is named by its arrival, which changes when it moves. */
    public static boolean hasArrival(byte[] row) {
        return kind(row) == EVENT || kind(row) == MESSAGE || kind(row) == RETURNED;
    }

    static byte[] arrival(long index, int ordinal) {
        return ByteBuffer.allocate(ARRIVAL_BYTES).putLong(index).putInt(ordinal).array();
    }

    /** The key of a hidden row's entry in its lookup table. */
    public static byte[] entry(byte[] row, byte[] value) {
        return switch (kind(row)) {
            case EVENT -> arrivalEntry(name(row));
            case MESSAGE -> outboxEntry(row, value);
            case RETURNED -> messageEntry(name(row));
            case TERM -> termEntry(value.length == 0 ? TERMS : SORTED_TERMS, name(row), prefixOf(row));
            case TIMER -> deadlineEntry(StoredTimer.isLayoutOf(value) ? TIMERS : DEADLINES, deadline(value), row);
            default -> deadlineEntry(DEADLINES, deadline(value), row);
        };
    }

    /** For a returned message, which has no such entry, it only names the message. */
    static byte[] outboxEntry(byte[] row, byte[] value) {
        return join(outboxStart(StoredMessage.toHashOf(value)), row);
    }

    /** The value of that entry. */
    public static byte[] entryValue(byte[] row) {
        return kind(row) == EVENT || kind(row) == RETURNED ? row : new byte[0];
    }

    /** A key below the entries with this deadline, and above those with earlier ones. */
    public static byte[] deadlineStart(long deadlineMs) {
        return deadlineEntry(DEADLINES, deadlineMs, new byte[0]);
    }

    /** As {@link #deadlineStart}, in the table of {@link StoredTimer}s. */
    public static byte[] timerStart(long deadlineMs) {
        return deadlineEntry(TIMERS, deadlineMs, new byte[0]);
    }

    public static byte[] queuesStart() {
        return new byte[] {TABLE, QUEUES};
    }

    /** The prefix of the queues of this hash. */
    public static byte[] queuesOf(long hash) {
        return join(queuesStart(), RowKeys.start(hash));
    }

    /** The prefix of the queue of a timer's key. */
    public static byte[] queueStart(byte[] timer) {
        return join(queuesStart(), Arrays.copyOf(timer, kindOffset(timer) + 1));
    }

    public static long deadlineOfEntry(byte[] entry) {
        return ByteBuffer.wrap(entry).getLong(TABLE_BYTES);
    }

    public static byte[] rowOfDeadlineEntry(byte[] entry) {
        return Arrays.copyOfRange(entry, TABLE_BYTES + Long.BYTES, entry.length);
    }

    public static byte[] arrivalEntry(byte[] arrival) {
        return ByteBuffer.allocate(TABLE_BYTES + arrival.length)
                .put(TABLE)
                .put(ARRIVALS)
                .put(arrival)
                .array();
    }

    public static byte[] arrivalsEnd() {
        return new byte[] {TABLE, ARRIVALS + 1};
    }

    /** @param position the key's suffix after the term, or a bound of such suffixes */
    public static byte[] termEntry(byte table, byte[] term, byte[] position) {
        return ByteBuffer.allocate(TABLE_BYTES + 1 + term.length + position.length)
                .put(TABLE)
                .put(table)
                .put((byte) term.length)
                .put(term)
                .put(position)
                .array();
    }

    public static byte[] positionOfTermEntry(byte[] entry) {
        return Arrays.copyOfRange(entry, TABLE_BYTES + 1 + Byte.toUnsignedInt(entry[TABLE_BYTES]), entry.length);
    }

    /** A key below the entries of the messages to this hash. Also for {@link Ranges#END}. */
    public static byte[] outboxStart(long toHash) {
        return toHash == Ranges.END
                ? new byte[] {TABLE, OUTBOX + 1}
                : ByteBuffer.allocate(TABLE_BYTES + Integer.BYTES)
                        .put(TABLE)
                        .put(OUTBOX)
                        .putInt((int) toHash)
                        .array();
    }

    public static long toHashOfOutboxEntry(byte[] entry) {
        return Integer.toUnsignedLong(ByteBuffer.wrap(entry).getInt(TABLE_BYTES));
    }

    public static byte[] rowOfOutboxEntry(byte[] entry) {
        return Arrays.copyOfRange(entry, TABLE_BYTES + Integer.BYTES, entry.length);
    }

    /** A key above all entries with the same sender and the same receiver's hash, and below those of the next pair. */
    public static byte[] afterPair(byte[] entry) {
        byte[] end = beforeArrival(entry);
        end[end.length - 1]++;
        return end;
    }

    /** The prefix that a message's row shares with those of its sender, or its outbox entry with those of its pair. */
    public static byte[] beforeArrival(byte[] key) {
        return Arrays.copyOf(key, key.length - ARRIVAL_BYTES);
    }

    public static byte[] messageEntry(byte[] arrival) {
        return join(new byte[] {TABLE, MESSAGES}, arrival);
    }

    /** The entry that orders a pending message by age, a term by sort key, or a timer in its queue; otherwise null. */
    public static ReadView.@Nullable Entry secondEntry(byte[] row, byte[] value) {
        if (kind(row) == TERM && value.length > 0) {
            return new ReadView.Entry(termEntry(ORDER, name(row), SortPositions.of(value, prefixOf(row))), new byte[0]);
        } else if (kind(row) == TIMER && StoredTimer.positionOf(value) > 0) {
            byte[] position = ByteBuffer.allocate(Integer.BYTES)
                    .putInt(StoredTimer.positionOf(value))
                    .array();
            return new ReadView.Entry(join(queueStart(row), position), row);
        }
        return kind(row) == MESSAGE && !StoredMessage.isReleased(value)
                ? new ReadView.Entry(messageEntry(name(row)), row)
                : null;
    }

    /** A position after this arrival, and before the next. */
    public static byte[] afterArrival(byte[] arrival) {
        byte[] after = Arrays.copyOf(arrival, ARRIVAL_BYTES + 1);
        after[ARRIVAL_BYTES] = 0;
        return after;
    }

    public static byte[] messagesEnd() {
        return new byte[] {TABLE, MESSAGES + 1};
    }

    /** Whether this key of the store is an entry of a lookup table. */
    public static boolean isEntry(byte[] key) {
        return key.length >= TABLE_BYTES && key[0] == TABLE && key[1] != 0 && key[1] != RELEASES;
    }

    public static byte[] releaseSlot(int slot) {
        return new byte[] {TABLE, RELEASES, (byte) slot};
    }

    /** The row of the release records that have raised the fence to this number. */
    public static byte[] releases(long fence) {
        return ByteBuffer.allocate(TABLE_BYTES + Long.BYTES)
                .put(TABLE)
                .put(RELEASES)
                .putLong(fence)
                .array();
    }

    public static long fenceOfReleases(byte[] key) {
        return ByteBuffer.wrap(key).getLong(TABLE_BYTES);
    }

    public static byte[] releasesStart() {
        return new byte[] {TABLE, RELEASES};
    }

    public static byte[] releasesEnd() {
        return new byte[] {TABLE, RELEASES + 1};
    }

    private static byte[] join(byte[] first, byte[] second) {
        return ByteBuffer.allocate(first.length + second.length)
                .put(first)
                .put(second)
                .array();
    }

    private static byte[] deadlineEntry(byte table, long deadlineMs, byte[] row) {
        return ByteBuffer.allocate(TABLE_BYTES + Long.BYTES + row.length)
                .put(TABLE)
                .put(table)
                .putLong(deadlineMs)
                .put(row)
                .array();
    }

    private static int kindOffset(byte[] row) {
        return KEY_OFFSET + Byte.toUnsignedInt(row[MARK_OFFSET + 1]);
    }

    private static byte[] prefixOf(byte[] row) {
        return RowKeys.prefix(RowKeys.hashOf(row), routingKey(row));
    }
}
