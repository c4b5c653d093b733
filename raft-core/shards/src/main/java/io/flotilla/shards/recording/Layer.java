package io.flotilla.shards.recording;

import io.flotilla.rocksdb.ReadView;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes to one partition that are not applied yet, by their stored keys. A hidden row is here only as a mark that a
 * pending call concerns it. Not thread safe.
 */
final class Layer {
    /** The heap of one write beside its bytes. */
    static final int WRITE_BYTES = 128;

    private static final byte[] MARK = {};

    /** @param value null for a deleted row */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record Write(byte @Nullable [] value, long ticket) {}

    private final byte[] prefix;
    private final TreeMap<byte[], Write> writes = new TreeMap<>(Arrays::compareUnsigned);
    /** The ticket of the last call that has cleared the partition; 0 for none. */
    private long clearedBy;

    /** @param prefix of the partition's rows */
    Layer(byte[] prefix) {
        this.prefix = prefix;
    }

    boolean isEmpty() {
        return writes.isEmpty() && clearedBy == 0;
    }

    boolean isCleared() {
        return clearedBy != 0;
    }

    /** Whether a read of this row needs nothing below the layer. */
    boolean decides(byte[] row) {
        return isCleared() || has(row);
    }

    boolean has(byte[] row) {
        return writes.containsKey(row);
    }

    /** Requires {@link #decides}. */
    byte @Nullable [] get(byte[] row) {
        Write write = writes.get(row);
        return write == null ? null : write.value;
    }

    Map<byte[], Write> writes() {
        return writes;
    }

    void put(byte[] row, byte @Nullable [] value, long ticket) {
        writes.put(row, new Write(value, ticket));
    }

    void mark(byte[] hiddenRow, long ticket) {
        put(hiddenRow, MARK, ticket);
    }

    void clear(long ticket) {
        range(prefix, ReadView.prefixEnd(prefix)).clear();
        clearedBy = ticket;
    }

    Layer copy() {
        Layer copy = new Layer(prefix);
        copy.addAll(this);
        return copy;
    }

    /** Adds the writes of a later call. */
    void addAll(Layer later) {
        if (later.isCleared()) {
            clear(later.clearedBy);
        }
        writes.putAll(later.writes);
    }

    /** Forgets the writes of a call that the store has now, except where later calls have replaced them. */
    void removeAll(Layer applied) {
        applied.writes.forEach(writes::remove);
        clearedBy = clearedBy == applied.clearedBy ? 0 : clearedBy;
    }

    /** Visits the rows of a range in ascending order, and gets those below the layer from {@code below}. */
    void scan(byte[] from, byte @Nullable [] to, ReadView.Visitor visitor, Consumer<ReadView.Visitor> below) {
        Merge merge = new Merge(range(from, to).entrySet().iterator(), visitor);
        if (!isCleared()) {
            below.accept(merge);
        }
        merge.visitOwn(null);
    }

    private Map<byte[], Write> range(byte[] from, byte @Nullable [] to) {
        return to == null
                ? writes.tailMap(from)
                : Arrays.compareUnsigned(from, to) < 0 ? writes.subMap(from, to) : new TreeMap<>(writes.comparator());
    }

    /** Puts the layer's rows between those that it visits. */
    private static final class Merge implements ReadView.Visitor {
        private final Iterator<Map.Entry<byte[], Write>> rest;
        private final ReadView.Visitor visitor;
        private Map.@Nullable Entry<byte[], Write> next;
        private boolean continues = true;

        Merge(Iterator<Map.Entry<byte[], Write>> own, ReadView.Visitor visitor) {
            this.rest = own;
            this.visitor = visitor;
            this.next = own.hasNext() ? own.next() : null;
        }

        @Override
        public boolean visit(byte[] row, byte[] value) {
            if (!visitOwn(row) && continues) {
                continues = visitor.visit(row, value);
            }
            return continues;
        }

        /** Visits the layer's rows up to and including {@code last}, and returns whether it has that row. */
        boolean visitOwn(byte @Nullable [] last) {
            boolean hasLast = false;
            while (continues && next != null && (last == null || Arrays.compareUnsigned(next.getKey(), last) <= 0)) {
                hasLast = Arrays.equals(next.getKey(), last);
                byte[] value = next.getValue().value;
                continues = value == null || visitor.visit(next.getKey(), value);
                next = rest.hasNext() ? rest.next() : null;
            }
            return hasLast;
        }
    }
}
