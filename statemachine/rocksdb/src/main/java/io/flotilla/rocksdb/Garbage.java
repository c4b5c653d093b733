package io.flotilla.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Where a database has deleted how many bytes since it last compacted there. RocksDB counts only deleted keys, and
 * looks at those only when it is written. Thread safe.
 */
final class Garbage {
    /** Beyond this, neighbors are merged. */
    private static final int MAX_SPANS = 512;
    /** This many deletes of each period are measured, and then one in {@link #SAMPLE}, because that costs a read. */
    private static final int MEASURED = 1024;

    private static final int SAMPLE = 16;

    /**
     * The stored keys from {@code low} to {@code high}, both included.
     *
     * @param bytes uncompressed
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record Span(byte[] low, byte[] high, long bytes) {
        boolean overlaps(Span other) {
            return !Keys.isBefore(high, other.low) && !Keys.isBefore(other.high, low);
        }

        Span plus(Span other) {
            return new Span(
                    Keys.min(low, other.low), Keys.isBefore(high, other.high) ? other.high : high, bytes + other.bytes);
        }
    }

    /** By their first keys. */
    private final NavigableMap<byte[], Span> spans = new TreeMap<>(Arrays::compareUnsigned);

    private final List<Span> requested = new ArrayList<>();
    private int deletes;

    /** For how many deletes the next one stands; 0 if it need not be measured. */
    synchronized int nextWeight() {
        if (deletes < MEASURED) {
            deletes++;
            return 1;
        }
        return ThreadLocalRandom.current().nextInt(SAMPLE) == 0 ? SAMPLE : 0;
    }

    synchronized void beginPeriod() {
        deletes = 0;
    }

    synchronized void add(Span span) {
        spans.merge(span.low, span, Span::plus);
        if (spans.size() > MAX_SPANS) {
            // Only light neighbors merge, so that no span grows over much of the garbage. At most half remain.
            long limit = 1 + 4 * sum(spans.values()) / MAX_SPANS;
            List<Span> all = List.copyOf(spans.values());
            spans.clear();
            for (Span each : all) {
                Map.Entry<byte[], Span> last = spans.lastEntry();
                spans.merge(
                        last != null && last.getValue().bytes + each.bytes <= limit ? last.getKey() : each.low,
                        each,
                        Span::plus);
            }
        }
    }

    /** Asks for a compaction, whatever it frees. */
    synchronized void request(Span range) {
        requested.add(
                requested.size() < MAX_SPANS
                        ? range
                        : requested.remove(MAX_SPANS - 1).plus(range));
    }

    synchronized boolean hasRequests() {
        return !requested.isEmpty();
    }

    synchronized List<Span> takeRequests() {
        List<Span> all = List.copyOf(requested);
        requested.clear();
        return all;
    }

    /** The garbage that begins in the range. */
    synchronized long bytesIn(Span range) {
        return sum(within(range).values());
    }

    /** Extends the range over the garbage that begins in it. */
    synchronized Span cover(Span range) {
        return within(range).values().stream().reduce(range, Span::plus);
    }

    /** Forgets the garbage that begins in the range, and returns its {@link #cover}. */
    synchronized Span take(Span range) {
        Span all = cover(range);
        within(range).clear();
        return all;
    }

    private Map<byte[], Span> within(Span range) {
        return spans.subMap(range.low, true, range.high, true);
    }

    private static long sum(Collection<Span> some) {
        return some.stream().mapToLong(Span::bytes).sum();
    }
}
