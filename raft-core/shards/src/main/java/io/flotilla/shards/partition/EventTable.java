package io.flotilla.shards.partition;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.rocksdb.WriteView;
import io.flotilla.shards.Event;
import io.flotilla.shards.EventPosition;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Origin;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The query that reads a group's undelivered events, and the command that deletes delivered ones. */
public final class EventTable {
    public static final int MAX_PAGE_EVENTS = 1_000;

    private static final int PAGE_BYTES = 256 << 10;
    static final int RECEIPT_BYTES = HiddenKeys.ARRIVAL_BYTES + HiddenKeys.EVENT_ID_BYTES;
    private static final int FORMAT_3_BYTES = HiddenKeys.EVENT_ID_BYTES + 3 * Long.BYTES;

    /**
     * Events in the order of their arrival.
     *
     * @param receipts for each event, its arrival and its id. A repair can give an arrival to another event
     * @param next where the next page starts
     * @param full whether more may follow at once
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    public record Page(List<Event> events, List<byte[]> receipts, byte[] next, boolean full) {
        public byte[] arrivalOf(int event) {
            return Arrays.copyOf(receipts.get(event), HiddenKeys.ARRIVAL_BYTES);
        }
    }

    private EventTable() {}

    /** @param from empty for the first event, or else {@link Page#next} */
    public static byte[] query(byte[] from, int limit) {
        return Opcode.EVENTS.writer().bytes(from).number(limit).toBytes();
    }

    /** As {@link #query}, for one key's events up to an arrival. */
    public static byte[] query(byte[] key, byte[] from, byte[] last, int limit) {
        return Opcode.EVENTS
                .writer()
                .bytes(from)
                .number(limit)
                .key(key)
                .bytes(last)
                .toBytes();
    }

    /** Answers the query after {@link Opcode#EVENTS}. */
    public static byte[] read(ReadView store, ShardState state, Wire.Reader in) {
        byte[] from = in.bytes();
        int limit = in.count();
        if (!in.hasMore()) {
            return read(store, state, from, limit);
        }
        byte[] key = in.key();
        long hash = RowKeys.hash(key);
        Wire.Writer rows = Opcode.EVENTS.writer();
        int[] entries = {0};
        if (state.owns(hash)) {
            store.scan(
                    HiddenKeys.row(hash, key, HiddenKeys.EVENT, from),
                    HiddenKeys.row(hash, key, HiddenKeys.EVENT, HiddenKeys.afterArrival(in.bytes())),
                    (row, value) -> !isFull(
                            ++entries[0], limit, rows.flag(true).bytes(row).bytes(value)));
        }
        boolean full = isFull(entries[0], limit, rows);
        return rows.flag(false).bytes(from).flag(full).toBytes();
    }

    /** Reads the events of all keys. */
    public static byte[] read(ReadView store, ShardState state, byte[] from, int limit) {
        Wire.Writer rows = Opcode.EVENTS.writer();
        byte[][] next = {from};
        int[] entries = {0};
        store.scan(HiddenKeys.arrivalEntry(from), HiddenKeys.arrivalsEnd(), (entry, row) -> {
            if (state.owns(RowKeys.hashOf(row))) {
                rows.flag(true).bytes(row).bytes(Objects.requireNonNull(store.get(row)));
            }
            next[0] = HiddenKeys.afterArrival(HiddenKeys.name(row));
            return !isFull(++entries[0], limit, rows);
        });
        boolean full = isFull(entries[0], limit, rows);
        return rows.flag(false).bytes(next[0]).flag(full).toBytes();
    }

    public static Page decode(byte[] answer) {
        Wire.Reader in = new Wire.Reader(answer);
        in.unsignedByte();
        List<Event> events = new ArrayList<>();
        List<byte[]> receipts = new ArrayList<>();
        while (in.flag()) {
            byte[] row = in.bytes();
            byte[] value = in.bytes();
            events.add(eventOf(row, value));
            receipts.add(receiptOf(row, value));
        }
        return new Page(events, receipts, in.bytes(), in.flag());
    }

    /** The command that deletes these events. It may be repeated, or arrive late. */
    public static byte[] deletion(List<byte[]> receipts) {
        ByteBuffer out = ByteBuffer.allocate(1 + receipts.size() * RECEIPT_BYTES);
        out.put((byte) Opcode.DELIVERED.code());
        receipts.forEach(out::put);
        return out.array();
    }

    /** Applies {@link #deletion}. An event that has moved away meanwhile has no entry, and is delivered again. */
    public static void delete(WriteView store, HiddenRows hidden, byte[] receipts) {
        Wire.require(receipts.length % RECEIPT_BYTES == 0, "it ends early");
        for (int start = 0; start < receipts.length; start += RECEIPT_BYTES) {
            byte[] receipt = Arrays.copyOfRange(receipts, start, start + RECEIPT_BYTES);
            ReadView.Entry event = find(store, receipt);
            if (event != null) {
                hidden.remove(event.key(), event.value());
            }
        }
    }

    /** The row of the event with this arrival and this id; null if the group no longer has it. */
    static ReadView.@Nullable Entry find(ReadView store, byte[] receipt) {
        byte[] row = store.get(HiddenKeys.arrivalEntry(Arrays.copyOf(receipt, HiddenKeys.ARRIVAL_BYTES)));
        if (row == null) {
            return null;
        }
        byte[] value = Objects.requireNonNull(store.get(row));
        return Arrays.equals(receiptOf(row, value), receipt) ? new ReadView.Entry(row, value) : null;
    }

    /**
     * The value of an event's row: group(8) term(8) index(8) ordinal(4) payload. In format 3 the group is negated, and
     * epoch(8) history(8) revision(8) precede the payload.
     */
    static byte[] value(Origin id, long history, long revision, byte[] payload) {
        boolean format3 = id.epoch() != 0;
        ByteBuffer out = ByteBuffer.allocate((format3 ? FORMAT_3_BYTES : HiddenKeys.EVENT_ID_BYTES) + payload.length)
                .putLong(format3 ? -id.group() : id.group())
                .putLong(id.term())
                .putLong(id.index())
                .putInt(id.ordinal());
        return (format3 ? out.putLong(id.epoch()).putLong(history).putLong(revision) : out)
                .put(payload)
                .array();
    }

    static boolean isWellFormed(byte[] value, boolean format3) {
        return value.length >= HiddenKeys.EVENT_ID_BYTES
                && (!format3 || value[0] >= 0 || value.length >= FORMAT_3_BYTES);
    }

    public static Event eventOf(byte[] row, byte[] value) {
        ByteBuffer in = ByteBuffer.wrap(value);
        long group = in.getLong();
        Origin id = new Origin(Math.abs(group), in.getLong(), in.getLong(), in.getInt(), group < 0 ? in.getLong() : 0);
        EventPosition position =
                group < 0 ? new EventPosition(in.getLong(), in.getLong(), id.ordinal()) : EventPosition.UNKNOWN;
        return new Event(
                id.text(),
                HiddenKeys.routingKey(row),
                Arrays.copyOfRange(value, in.position(), value.length),
                position);
    }

    private static boolean isFull(int entries, int limit, Wire.Writer rows) {
        return entries >= limit || rows.size() >= PAGE_BYTES;
    }

    private static byte[] receiptOf(byte[] row, byte[] value) {
        return ByteBuffer.allocate(RECEIPT_BYTES)
                .put(HiddenKeys.name(row))
                .put(value, 0, HiddenKeys.EVENT_ID_BYTES)
                .array();
    }
}
