package io.flotilla.logdb.journal;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.LogDbException;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;

/**
 * Applies one random corruption to a store's content, as a disk or another program might. Values are replaced, never
 * modified in place.
 */
public final class Damage {
    /** The kinds of corruption. */
    enum Kind {
        /** A bit of a value is turned. */
        TURNED,
        /** A value ends too early. */
        CUT,
        /** A value is gone. */
        LOST,
        /** A part of a chunk is gone that is not its first. */
        PART_LOST,
        /** A value stands under the key of another. */
        MISPLACED,
        /** Two values have changed places. */
        SWAPPED,
        /** A value is as it was earlier. */
        OLDER,
        /** A value that was removed is back. */
        BACK,
        /** Two blocks of a replica that are as long have changed places. */
        EXCHANGED;

        static Kind any(Random random) {
            return values()[random.nextInt(values().length)];
        }
    }

    /** Where a block is. */
    private record Place(
            Map.Entry<byte[], byte[]> chunk, ReplicaKey replica, long first, long term, int offset, int length) {}

    private final Random random;
    private final NavigableMap<byte[], byte[]> earlier;

    /** @param earlier the store's contents at an earlier time */
    Damage(Random random, NavigableMap<byte[], byte[]> earlier) {
        this.random = random;
        this.earlier = earlier;
    }

    /** Copies a store's content, so that it can be corrupted independently. */
    public static NavigableMap<byte[], byte[]> copyOf(NavigableMap<byte[], byte[]> content) {
        NavigableMap<byte[], byte[]> copy = new TreeMap<>(Arrays::compareUnsigned);
        copy.putAll(content);
        return copy;
    }

    /** Corrupts {@code content} if this kind applies to it, and returns the location. */
    String inflict(Kind kind, NavigableMap<byte[], byte[]> content) throws LogDbException {
        Map.Entry<byte[], byte[]> one = any(content);
        Map.Entry<byte[], byte[]> other = any(one.getKey()[0], content);
        switch (kind) {
            case TURNED -> content.put(one.getKey(), turned(one.getValue()));
            case CUT -> content.put(one.getKey(), Arrays.copyOf(one.getValue(), random.nextInt(one.getValue().length)));
            case LOST -> content.remove(one.getKey());
            case PART_LOST -> losePart(content);
            case MISPLACED -> content.put(one.getKey(), other.getValue());
            case SWAPPED -> {
                byte[] value = one.getValue();
                one.setValue(other.getValue());
                other.setValue(value);
            }
            case OLDER, BACK -> restore(kind == Kind.BACK, content);
            case EXCHANGED -> exchange(content);
        }
        return Arrays.toString(one.getKey()) + " " + Arrays.toString(other.getKey());
    }

    private byte[] turned(byte[] value) {
        byte[] turned = value.clone();
        turned[random.nextInt(turned.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        return turned;
    }

    private void restore(boolean removed, NavigableMap<byte[], byte[]> content) {
        NavigableMap<byte[], byte[]> others = copyOf(earlier);
        others.entrySet()
                .removeIf(entry -> content.containsKey(entry.getKey()) == removed
                        || Arrays.equals(entry.getValue(), content.get(entry.getKey())));
        if (!others.isEmpty()) {
            Map.Entry<byte[], byte[]> old = any(others);
            content.put(old.getKey(), old.getValue());
        }
    }

    private void exchange(NavigableMap<byte[], byte[]> content) throws LogDbException {
        List<Place> places = placesOf(content);
        if (places.isEmpty()) {
            return;
        }
        Place one = places.get(random.nextInt(places.size()));
        places.removeIf(place -> !place.replica.equals(one.replica) || place.length != one.length || place.equals(one));
        // In Raft, the same index and term mean the same entry. RandomBatches breaks that rule after a log reset.
        places.removeIf(place -> place.first == one.first && place.term == one.term);
        if (places.isEmpty()) {
            return;
        }
        // One that was replaced has the right index, and no other mark than its term.
        List<Place> replaced =
                places.stream().filter(place -> place.first == one.first).toList();
        List<Place> others = replaced.isEmpty() ? places : replaced;
        Place other = others.get(random.nextInt(others.size()));
        byte[] first = Arrays.copyOfRange(one.chunk.getValue(), one.offset, one.offset + one.length);
        byte[] second = Arrays.copyOfRange(other.chunk.getValue(), other.offset, other.offset + other.length);
        write(one, second);
        write(other, first);
    }

    private static void write(Place place, byte[] block) {
        byte[] chunk = place.chunk.getValue().clone();
        System.arraycopy(block, 0, chunk, place.offset, block.length);
        place.chunk.setValue(chunk);
    }

    /** All blocks that lie in one value. */
    private static List<Place> placesOf(NavigableMap<byte[], byte[]> content) throws LogDbException {
        List<Place> places = new ArrayList<>();
        ChunkReader reader = new ChunkReader("memory", new ByteView());
        DirectoryRecord record = new DirectoryRecord();
        for (Map.Entry<byte[], byte[]> entry : content.entrySet()) {
            ByteView value = new ByteView(entry.getValue());
            if (Checksums.isChunk(value)) {
                long key = new ByteView(entry.getKey()).getLong(0, ByteOrder.BIG_ENDIAN);
                reader.parseHead(value, JournalLayout.sequenceOf(key));
                while (reader.next(record)) {
                    if (record.hasBlock() && record.offset + record.length <= value.capacity()) {
                        ReplicaKey replica = new ReplicaKey(record.groupId, record.replicaId);
                        places.add(new Place(entry, replica, record.first, record.term, record.offset, record.length));
                    }
                }
            }
        }
        return places;
    }

    private void losePart(NavigableMap<byte[], byte[]> content) {
        List<byte[]> parts = content.entrySet().stream()
                .filter(entry -> entry.getKey()[0] == JournalLayout.CHUNK_KEY)
                .filter(entry -> !Checksums.isChunk(new ByteView(entry.getValue())))
                .map(Map.Entry::getKey)
                .toList();
        if (!parts.isEmpty()) {
            content.remove(parts.get(random.nextInt(parts.size())));
        }
    }

    /** Picks each kind equally often, because most of a store's content is chunks. */
    private Map.Entry<byte[], byte[]> any(NavigableMap<byte[], byte[]> content) {
        List<Byte> kinds =
                content.keySet().stream().map(key -> key[0]).distinct().toList();
        return any(kinds.get(random.nextInt(kinds.size())), content);
    }

    private Map.Entry<byte[], byte[]> any(byte kind, NavigableMap<byte[], byte[]> content) {
        List<Map.Entry<byte[], byte[]>> ofKind = content.entrySet().stream()
                .filter(entry -> entry.getKey()[0] == kind)
                .toList();
        return ofKind.get(random.nextInt(ofKind.size()));
    }
}
