package io.flotilla.logdb.workload;

import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.WriteBatch;
import io.flotilla.testkit.InMemoryDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Batches 1, 2, 3 … derived from a seed, and the expected store content after each. Each batch carries its number in a
 * metadata record, so that a store's progress can be read back.
 */
public final class BatchSeries {
    private static final String NUMBER = "number";

    private final long seed;
    private final Random random;
    private final RandomBatches source;

    /** Seeds with which it goes on otherwise, by the number of batches before. */
    private final SortedMap<Integer, Long> forks;

    private final List<WriteBatch> batches = new ArrayList<>();
    private final InMemoryDisk twin = new InMemoryDisk();
    private final List<String> texts = new ArrayList<>();

    public BatchSeries(long seed) {
        this(seed, new TreeMap<>());
    }

    private BatchSeries(long seed, SortedMap<Integer, Long> forks) {
        this.seed = seed;
        this.forks = forks;
        random = new Random(seed);
        source = new RandomBatches(random);
    }

    /** The same up to batch {@code number} and then another one. */
    public BatchSeries fork(int number, long forkSeed) {
        SortedMap<Integer, Long> more = new TreeMap<>(forks);
        more.put(number, forkSeed);
        return new BatchSeries(seed, more);
    }

    /** Parses the output of {@link #toString}. */
    public static BatchSeries parse(String text) {
        String[] words = text.split(",", -1);
        BatchSeries series = new BatchSeries(Long.parseLong(words[0]));
        for (int i = 1; i < words.length; i++) {
            String[] fork = words[i].split("=", 2);
            series = series.fork(Integer.parseInt(fork[0]), Long.parseLong(fork[1]));
        }
        return series;
    }

    /** Batch {@code number}, from 1. */
    public WriteBatch batch(int number) {
        while (batches.size() < number) {
            Long fork = forks.get(batches.size());
            if (fork != null) {
                random.setSeed(fork);
            }
            WriteBatch batch = source.next();
            byte[] value = ByteBuffer.allocate(Integer.BYTES)
                    .putInt(batches.size() + 1)
                    .array();
            batch.records().add(new WriteBatch.RecordWrite(NUMBER, value));
            batches.add(batch);
        }
        return batches.get(number - 1);
    }

    /** The expected content after batches up to {@code number}, in the format of {@link StoreText}. */
    public String textAfter(int number) throws LogDbException {
        while (texts.size() <= number) {
            if (!texts.isEmpty()) {
                try (LogDb db = twin.open()) {
                    db.save(batch(texts.size()));
                }
            }
            try (LogDb db = twin.open()) {
                texts.add(StoreText.of(db));
            }
        }
        return texts.get(number);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder().append(seed);
        forks.forEach(
                (number, fork) -> text.append(',').append(number).append('=').append(fork));
        return text.toString();
    }

    /** Number of the last batch that a store has, as of its opening; 0 for none. */
    public static int numberIn(LogDb db) {
        byte[] value = db.records().get(NUMBER);
        return value == null ? 0 : ByteBuffer.wrap(value).getInt();
    }
}
