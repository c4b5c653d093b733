package io.flotilla.logdb.journal;

import static io.flotilla.logdb.store.JournalLayout.LE;

import io.flotilla.buffer.ByteView;
import io.flotilla.logdb.store.JournalLayout;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;

/**
 * Changes one number of a store so that it contradicts the rest, and makes all checksums right. Values are replaced and
 * never changed themselves.
 */
final class Forgery {
    private static final int[] CHUNK_FIELDS = {
        JournalLayout.CHUNK_VERSION,
        JournalLayout.CHUNK_SEQUENCE,
        JournalLayout.CHUNK_RECORDS,
        JournalLayout.CHUNK_VALUES,
        JournalLayout.CHUNK_RECORDS_LENGTH
    };

    private final Random random;
    private final NavigableMap<byte[], byte[]> content;

    Forgery(Random random, NavigableMap<byte[], byte[]> content) {
        this.random = random;
        this.content = content;
    }

    /**
     * Applies the forgery and describes it. {@code newest} is the key of a state that is its replica's newest record.
     */
    String commit(byte[] newest) {
        List<Map.Entry<byte[], byte[]>> chunks = content.entrySet().stream()
                .filter(entry -> Checksums.isChunk(new ByteView(entry.getValue())))
                .toList();
        Map.Entry<byte[], byte[]> chunk = chunks.get(random.nextInt(chunks.size()));
        byte[] header = {JournalLayout.HEADER_KEY};
        int more = 1 + random.nextInt(3);
        switch (random.nextInt(4)) {
            case 0 -> {
                change(header, JournalLayout.HEADER_VERSION, more);
                return "another version of the store";
            }
            case 1 -> {
                change(newest, JournalLayout.STATE_LAST, more);
                return "entries that no block has";
            }
            case 2 -> {
                shorten(chunk.getKey(), chunk.getValue());
                return "a chunk that is shorter than its blocks";
            }
            default -> {
                int field = CHUNK_FIELDS[random.nextInt(CHUNK_FIELDS.length)];
                change(chunk.getKey(), field, random.nextBoolean() ? more : -more);
                return "another number at " + field + " of the chunk at " + Arrays.toString(chunk.getKey());
            }
        }
    }

    private void change(byte[] key, int at, int difference) {
        byte[] value = content.getOrDefault(key, new byte[0]).clone();
        ByteView buffer = new ByteView(value);
        buffer.putInt(at, buffer.getInt(at, LE) + difference, LE);
        put(key, value);
    }

    private void shorten(byte[] key, byte[] chunk) {
        byte[] value = Arrays.copyOf(chunk, chunk.length - 1 - random.nextInt(8));
        ByteView buffer = new ByteView(value);
        buffer.putInt(JournalLayout.CHUNK_LENGTH, value.length, LE);
        buffer.putInt(JournalLayout.CHUNK_VALUES, 1, LE);
        put(key, value);
    }

    private void put(byte[] key, byte[] value) {
        Checksums.repair(key, value);
        content.put(key, value);
        Checksums.repairSum(content);
    }
}
