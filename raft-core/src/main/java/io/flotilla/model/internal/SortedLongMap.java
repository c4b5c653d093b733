package io.flotilla.model.internal;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A sorted map from long to long that only grows, for tombstones. An entry takes 16 bytes, and a copy shares them. Not
 * thread safe, but a copy can be handed to another thread.
 */
public final class SortedLongMap {
    private static final int MAX_CHUNK_ENTRIES = 256;

    public record Entry(long key, long value) {}

    /** Each has alternating keys and values, is never empty, and never changes. */
    private final List<long[]> chunks;

    public SortedLongMap() {
        this(new ArrayList<>());
    }

    private SortedLongMap(List<long[]> chunks) {
        this.chunks = chunks;
    }

    public SortedLongMap copy() {
        return new SortedLongMap(new ArrayList<>(chunks));
    }

    public boolean isEmpty() {
        return chunks.isEmpty();
    }

    public boolean containsKey(long key) {
        return !isEmpty() && search(chunks.get(chunkOf(key)), key) >= 0;
    }

    /** The key's value; 0 if it has none. */
    public long get(long key) {
        if (isEmpty()) {
            return 0;
        }
        long[] chunk = chunks.get(chunkOf(key));
        int position = search(chunk, key);
        return position < 0 ? 0 : chunk[position + 1];
    }

    public void put(long key, long value) {
        if (isEmpty()) {
            chunks.add(new long[] {key, value});
            return;
        }
        int index = chunkOf(key);
        long[] old = chunks.get(index);
        int found = search(old, key);
        int position = found < 0 ? ~found : found;
        int rest = found < 0 ? position : position + 2;
        long[] next = Arrays.copyOf(old, position + 2 + old.length - rest);
        next[position] = key;
        next[position + 1] = value;
        System.arraycopy(old, rest, next, position + 2, old.length - rest);
        if (next.length > 2 * MAX_CHUNK_ENTRIES) {
            chunks.set(index, Arrays.copyOf(next, MAX_CHUNK_ENTRIES));
            chunks.add(index + 1, Arrays.copyOfRange(next, MAX_CHUNK_ENTRIES, next.length));
        } else {
            chunks.set(index, next);
        }
    }

    /** The entries from that key on, in the order of their keys. The map must not change while they are read. */
    public Stream<Entry> from(long firstKey) {
        return chunks.subList(chunkOf(firstKey), chunks.size()).stream()
                .flatMap(chunk ->
                        IntStream.range(0, chunk.length / 2).mapToObj(i -> new Entry(chunk[2 * i], chunk[2 * i + 1])))
                .dropWhile(entry -> entry.key < firstKey);
    }

    /** The last chunk that begins at or before the key, or else the first. */
    private int chunkOf(long key) {
        int low = 0;
        for (int high = chunks.size() - 1; low < high; ) {
            int middle = (low + high + 1) >>> 1;
            if (chunks.get(middle)[0] <= key) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** The position of the key, or the complement of the position at which it belongs. */
    private static int search(long[] chunk, long key) {
        int low = 0;
        for (int high = chunk.length / 2; low < high; ) {
            int middle = (low + high) >>> 1;
            if (chunk[2 * middle] < key) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return 2 * low < chunk.length && chunk[2 * low] == key ? 2 * low : ~(2 * low);
    }
}
