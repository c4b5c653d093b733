package io.flotilla.rocksdb;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Sizes by range of keys, in bounded memory. Thread safe. */
final class Spans {
    /** Beyond this, neighbors are merged. */
    static final int MAX_SPANS = 512;

    /** By their first keys. */
    private final NavigableMap<byte[], Span> spans = new TreeMap<>(Arrays::compareUnsigned);

    synchronized void add(Span span) {
        spans.merge(span.low(), span, Span::plus);
        if (spans.size() > MAX_SPANS) {
            // Only small neighbors merge, so that no span grows over much of the sum. At most half remain.
            long limit = 1 + 4 * sum(spans.values()) / MAX_SPANS;
            List<Span> all = all();
            spans.clear();
            for (Span each : all) {
                Map.Entry<byte[], Span> last = spans.lastEntry();
                spans.merge(
                        last != null && last.getValue().bytes() + each.bytes() <= limit ? last.getKey() : each.low(),
                        each,
                        Span::plus);
            }
        }
    }

    synchronized List<Span> all() {
        return List.copyOf(spans.values());
    }

    /** The size of the spans that begin in the range. */
    synchronized long bytesIn(Span range) {
        return sum(within(range).values());
    }

    /** As {@link #bytesIn}, for ranges that may overlap. */
    synchronized long bytesInAny(List<Span> ranges) {
        Map<byte[], Span> found = new TreeMap<>(spans.comparator());
        ranges.forEach(range -> found.putAll(within(range)));
        return sum(found.values());
    }

    /** Removes the spans that begin in the range, and returns the range extended by them. */
    synchronized Span take(Span range) {
        Span all = within(range).values().stream().reduce(range, Span::plus);
        within(range).clear();
        return all;
    }

    /** It is empty for a file whose keys have another order. */
    private Map<byte[], Span> within(Span range) {
        return Keys.isBefore(range.high(), range.low())
                ? new TreeMap<>(spans.comparator())
                : spans.subMap(range.low(), true, range.high(), true);
    }

    private static long sum(Collection<Span> some) {
        return some.stream().mapToLong(Span::bytes).sum();
    }
}
