package io.flotilla.shards.recording;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.Partition;
import io.flotilla.shards.SortKey;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Names;
import io.flotilla.shards.format.RecordedReads;
import io.flotilla.shards.format.Recording;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.partition.CallLimits;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.OutsideLimits;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The partition of one call on the leader. It changes nothing, and notes what the call reads and does. No change
 * returns anything, so only rows are read. It is valid only during that call, on its thread. The caller must not change
 * an array that it passes or gets. An argument outside its limits throws {@link OutsideLimits}.
 */
public final class Recorder implements ReadView {
    /** Every replica reads these rows again. */
    private static final long MAX_READ_BYTES = 16 << 20;
    /** Each read and change counts for this much more, which bounds their number. */
    private static final int ITEM_BYTES = 32;

    private static final int RESERVED_FRAMES = 256;
    private static final byte[] NOTHING = {};

    private final RevocableView store;
    private final @Nullable Layer pending;
    private final byte[] key;
    private final long hash;
    private final byte[] prefix;
    private final long nowMs;
    // Each read and change is added in one step, so that a stack overflow leaves both lists consistent.
    private final List<RecordedReads.Read> reads = new ArrayList<>(2);
    private final List<byte[]> changes = new ArrayList<>();
    private long ticket;
    private Layer writes;
    private @Nullable Thread owner = Thread.currentThread();
    private @Nullable RuntimeException storageFailure;
    private byte @Nullable [] peekedRow;
    private byte @Nullable [] peeked;
    private long readBytes;
    private long bytes;

    /** @param pending the writes of the key's earlier recordings */
    Recorder(ReadView store, @Nullable Layer pending, byte[] key, long hash, long ticket, long nowMs) {
        this.store = new RevocableView(store);
        this.pending = pending;
        this.key = key;
        this.hash = hash;
        this.prefix = RowKeys.prefix(hash, key);
        this.ticket = ticket;
        this.nowMs = nowMs;
        this.writes = new Layer(prefix);
    }

    public byte[] key() {
        return key;
    }

    /** The leader's wall clock when it began this call, in whole milliseconds. */
    public Instant now() {
        return Instant.ofEpochMilli(nowMs);
    }

    @Override
    public byte @Nullable [] get(byte[] row) {
        requireOpen();
        byte[] stored = stored(row);
        if (writes.decides(stored)) {
            return writes.get(stored);
        }
        countRead(0);
        byte[] value = Arrays.equals(stored, peekedRow) ? peeked : below(stored);
        add(RecordedReads.Read.ofRow(row, value));
        countRead(value == null ? 0 : value.length);
        return value;
    }

    /** Reads a row before the handler runs, without making the call depend on it. */
    public byte @Nullable [] peek(byte[] row) {
        peekedRow = stored(row);
        peeked = below(peekedRow);
        return peeked;
    }

    private byte @Nullable [] below(byte[] stored) {
        return pending != null && pending.decides(stored) ? pending.get(stored) : read(() -> store.get(stored));
    }

    @Override
    public List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
        List<Entry> rows = new ArrayList<>();
        if (limit > 0) {
            scan(from, to, (row, value) -> rows.add(new Entry(row, value)) && rows.size() < limit);
        }
        return rows;
    }

    /** The visitor must not throw, and must not use this partition. */
    @Override
    public void scan(byte[] from, byte @Nullable [] to, Visitor visitor) {
        requireOpen();
        countRead(0);
        byte[] start = stored(from);
        byte[] end = to == null ? ReadView.prefixEnd(prefix) : stored(to);
        writes.scan(start, end, (row, value) -> visitor.visit(own(row), value), merge -> {
            List<byte[]> found = new ArrayList<>();
            boolean[] ended = {true};
            scanBelow(start, end, (row, value) -> {
                found.add(own(row));
                found.add(value);
                readBytes += (long) row.length + value.length;
                ended[0] = readBytes <= MAX_READ_BYTES && merge.visit(row, value);
                return ended[0];
            });
            // Also beyond the limit, because that failure depends on these rows.
            add(RecordedReads.Read.ofRange(from, to, found.size() / 2 + (ended[0] ? 1 : 0), found));
            countRead(0);
        });
    }

    public void put(byte[] row, byte[] value) {
        add(Recording.Change.PUT.writer().bytes(row).bytes(value));
        writes.put(stored(row), value, ticket);
    }

    public void delete(byte[] row) {
        add(Recording.Change.DELETE.writer().bytes(row));
        writes.put(stored(row), null, ticket);
    }

    /** As {@link Partition#clear}. If the key is too large, the call fails when it is applied. */
    public void clear() {
        add(Recording.Change.CLEAR.writer());
        writes.clear(ticket);
    }

    public void setTimer(String name, Duration delay, byte[] message) {
        if (message.length > Names.MAX_BYTES) {
            throw new OutsideLimits("the message of a timer may have " + Names.MAX_BYTES + " bytes, not "
                    + message.length + "; keep its data in the state");
        }
        byte[] encoded = nameOf("the name of a timer", name);
        add(Recording.Change.SET_TIMER
                .writer()
                .key(encoded)
                .number(CallLimits.delayMs(delay))
                .key(message));
        writes.mark(HiddenKeys.row(hash, key, HiddenKeys.TIMER, encoded), ticket);
    }

    public void cancelTimer(String name) {
        byte[] encoded = nameOf("the name of a timer", name);
        add(Recording.Change.CANCEL_TIMER.writer().key(encoded));
        writes.mark(HiddenKeys.row(hash, key, HiddenKeys.TIMER, encoded), ticket);
    }

    /** @param sortKey null for none */
    public void index(String term, @Nullable SortKey sortKey) {
        add(Recording.Change.INDEX
                .writer()
                .key(nameOf("an index term", term))
                .key(sortKey == null ? NOTHING : sortKey.bytes()));
    }

    public void unindex(String term) {
        add(Recording.Change.UNINDEX.writer().key(nameOf("an index term", term)));
    }

    public void emit(byte[] event) {
        CallLimits.checkEvent(event);
        add(Recording.Change.EMIT.writer().bytes(event));
    }

    public void send(byte[] to, byte[] message) {
        CallLimits.checkMessage(to, message);
        add(Recording.Change.SEND.writer().key(to).bytes(message));
    }

    RevocableView view() {
        return store;
    }

    /** Gives a closed call the ticket of a later attempt, because tickets must rise in the order of the log. */
    void takePlaceOf(Recorder attempt) {
        ticket = attempt.ticket;
    }

    /** Throws unless an answer of this size still fits into the recording. */
    void count(long moreBytes) {
        if (bytes + moreBytes > Recording.MAX_BYTES) {
            throw new OutsideLimits("the reads, changes and answer of one call may have " + Recording.MAX_BYTES
                    + " bytes, and this call has at least " + (bytes + moreBytes)
                    + "; keep large data in rows, and spread it over several calls");
        }
        bytes += moreBytes;
    }

    /** Ends the call. Throws if the storage has failed, even if the call has caught that. */
    void close() {
        owner = null;
        if (storageFailure != null) {
            throw storageFailure;
        }
    }

    /** Returns the recording of a closed call. Unless its result is an answer, the changes are dropped. */
    Recording finish(byte[] commandDigest, byte[] result) {
        if (!Envelope.isAnswer(result)) {
            changes.clear();
            writes = new Layer(prefix);
        }
        return new Recording(
                ticket,
                commandDigest,
                result,
                join(reads.stream().map(RecordedReads.Read::request).toList()),
                RecordedReads.digestOf(reads),
                join(changes));
    }

    /** Adds the writes to the overlay, and returns the heap that they take there. */
    long addTo(Overlay overlay, byte @Nullable [] hiddenRow) {
        if (hiddenRow != null) {
            writes.mark(hiddenRow, ticket);
        }
        overlay.add(ticket, key, prefix, writes);
        long heldBytes = 0;
        for (Map.Entry<byte[], Layer.Write> each : writes.writes().entrySet()) {
            byte[] value = each.getValue().value();
            heldBytes += Layer.WRITE_BYTES + each.getKey().length + (value == null ? 0 : value.length);
        }
        return heldBytes;
    }

    /** About what a closed call retains: its reads, changes and answer, and the writes a second time. */
    long heapBytes() {
        return 1_024 + 2 * bytes;
    }

    /** The number of changes, each of which writes a few rows when it is applied. */
    int changeCount() {
        return changes.size();
    }

    private void scanBelow(byte[] start, byte @Nullable [] end, Visitor visitor) {
        Consumer<Visitor> stored = rows -> read(() -> {
            store.scan(start, end, rows);
            return null;
        });
        if (pending == null) {
            stored.accept(visitor);
        } else {
            pending.scan(start, end, visitor, stored);
        }
    }

    /** A stack overflow within the store could damage its caches, so a deep recursion must overflow before it. */
    private byte @Nullable [] read(Supplier<byte @Nullable []> access) {
        descend(RESERVED_FRAMES);
        try {
            return access.get();
        } catch (RuntimeException e) {
            storageFailure = e;
            throw e;
        }
    }

    private static int descend(int frames) {
        return frames == 0 ? 0 : 1 + descend(frames - 1);
    }

    private void countRead(long moreBytes) {
        readBytes += moreBytes;
        if (readBytes > MAX_READ_BYTES) {
            throw new OutsideLimits(
                    "one call may read " + MAX_READ_BYTES + " bytes; spread the work over several calls");
        }
    }

    private void add(RecordedReads.Read read) {
        count((long) ITEM_BYTES + read.request().length);
        reads.add(read);
    }

    private void add(Wire.Writer change) {
        requireOpen();
        count((long) ITEM_BYTES + change.size());
        changes.add(change.toBytes());
    }

    private void requireOpen() {
        if (!Thread.currentThread().equals(owner)) {
            throw new IllegalStateException("a context is valid only during the call that received it, on that thread");
        }
    }

    private byte[] stored(byte[] row) {
        byte[] whole = Arrays.copyOf(prefix, prefix.length + row.length);
        System.arraycopy(row, 0, whole, prefix.length, row.length);
        return whole;
    }

    private byte[] own(byte[] stored) {
        return Arrays.copyOfRange(stored, prefix.length, stored.length);
    }

    private static byte[] nameOf(String what, String name) {
        return Names.encode(what, name, OutsideLimits::new);
    }

    private static byte[] join(List<byte[]> parts) {
        int length = 0;
        for (byte[] part : parts) {
            length += part.length;
        }
        ByteBuffer all = ByteBuffer.allocate(length);
        parts.forEach(all::put);
        return all.array();
    }
}
