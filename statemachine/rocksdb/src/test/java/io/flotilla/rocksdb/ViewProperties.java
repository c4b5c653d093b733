package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;
import org.jspecify.annotations.Nullable;

/** The views against a sorted map, which uses the interfaces' default methods. */
@Tag("slow")
class ViewProperties {
    private static final byte[] ALPHABET = {0, 1, 0x7f, (byte) 0x80, (byte) 0xfe, (byte) 0xff};
    private static final HexFormat HEX = HexFormat.of();

    /** None, a few rows, a few batches, and all. */
    private static final long[] CACHE_BYTES = {0, 3_000, 40_000, 1 << 20};

    private static final class Model implements WriteView {
        private TreeMap<byte[], byte[]> map = new TreeMap<>(Arrays::compareUnsigned);
        private TreeMap<byte[], byte[]> saved = new TreeMap<>(map);

        Model copy() {
            Model copy = new Model();
            copy.map.putAll(map);
            copy.setSavepoint();
            return copy;
        }

        @Override
        public void setSavepoint() {
            saved = new TreeMap<>(map);
        }

        @Override
        public void rollbackToSavepoint() {
            map = new TreeMap<>(saved);
        }

        @Override
        public byte @Nullable [] get(byte[] key) {
            return map.get(key);
        }

        @Override
        public List<Entry> scan(byte[] from, byte @Nullable [] to, int limit) {
            List<Entry> entries = new ArrayList<>();
            for (var entry : map.tailMap(from).entrySet()) {
                if (entries.size() == limit || (to != null && Arrays.compareUnsigned(entry.getKey(), to) >= 0)) {
                    break;
                }
                entries.add(new Entry(entry.getKey(), entry.getValue()));
            }
            return entries;
        }

        @Override
        public void put(byte[] key, byte[] value) {
            map.put(key, value);
        }

        @Override
        public void delete(byte[] key) {
            map.remove(key);
        }
    }

    private record Lookup(SnapshotView view, Model model) {}

    /** One database, through many openings. */
    private static final class Run {
        private final RocksDbStores stores;
        private final DeferredTasks background;
        private final Path root;
        private final SplittableRandom random;
        /** The state after each index. */
        private final List<Model> history = new ArrayList<>(List.of(new Model()));

        private final List<Lookup> lookups = new ArrayList<>();
        private int synced;

        Run(RocksDbStores stores, DeferredTasks background, Path root, long seed) {
            this.background = background;
            this.stores = stores;
            this.root = root;
            this.random = new SplittableRandom(seed);
        }

        void run() throws IOException {
            Path directory = Files.createTempDirectory(root, "first");
            for (int opening = 0; opening < 4; opening++) {
                try (var database = new Database(stores.newOptions(), stores.rowBudget(), directory, stores::disk)) {
                    int index = (int) database.progress().index();
                    assertThat(index).isBetween(synced, history.size() - 1);
                    history.subList(index + 1, history.size()).clear();
                    runBatches(database);
                    if (random.nextInt(3) == 0) {
                        synced = history.size() - 1; // a close loses nothing
                    } else {
                        directory = Replicas.copyAsAfterACrash(directory, Files.createTempDirectory(root, "next"));
                    }
                }
            }
        }

        private void runBatches(Database database) {
            try {
                for (int left = 25; left > 0; left--) {
                    Lookup newest = new Lookup(database.newSnapshot(), history.get(history.size() - 1));
                    lookups.add(newest);
                    assertThat(listAll(newest.view)).isEqualTo(listAll(newest.model));
                    runBatch(database, newest.model.copy());
                    if (lookups.size() > 3) {
                        lookups.remove(random.nextInt(lookups.size())).view.release();
                    }
                    if (random.nextInt(20) == 0) {
                        database.flush();
                    } else if (random.nextInt(10) == 0) {
                        database.sync();
                        synced = history.size() - 1;
                    } else if (random.nextInt(4) == 0) {
                        synced = Math.max(synced, (int) database.advanceDurableIndex(history.size() - 1L));
                    }
                }
            } finally {
                lookups.forEach(lookup -> lookup.view.release());
                lookups.clear();
            }
        }

        private void runBatch(Database database, Model pending) {
            BatchView batch = database.newBatch();
            try {
                for (int left = random.nextInt(16); left > 0; left--) {
                    long seed = random.nextLong();
                    assertThat(operate(batch, seed, true)).isEqualTo(operate(pending, seed, true));
                    Lookup lookup = lookups.get(random.nextInt(lookups.size()));
                    assertThat(operate(lookup.view, seed, false)).isEqualTo(operate(lookup.model, seed, false));
                    background.maybeRunOne(random);
                    if (random.nextInt(25) == 0) {
                        database.sync();
                    }
                }
                if (random.nextInt(12) > 0) {
                    batch.commit(new LastApplied(history.size(), 0));
                    history.add(pending);
                }
            } finally {
                batch.release();
            }
        }
    }

    /**
     * Old snapshots are read between the operations of later batches. Writes are undone, batches are abandoned, rows
     * are evicted and written back at any time, and the process crashes.
     */
    @Property(tries = 16, shrinking = ShrinkingMode.OFF)
    void viewsAgreeWithTheModel(@ForAll long seed) throws IOException {
        run(CACHE_BYTES[Math.floorMod(seed, CACHE_BYTES.length)], RecentRows::new, seed);
    }

    @Property(tries = 3, shrinking = ShrinkingMode.OFF)
    void plantedStaleRowIsFound(@ForAll long seed) {
        assertThatThrownBy(() -> run(40_000, StaleRows::new, seed)).isInstanceOf(AssertionError.class);
    }

    private static void run(long cacheBytes, LongFunction<RecentRows> recentRows, long seed) throws IOException {
        DeferredTasks background = new DeferredTasks();
        RowBudget budget = background.budget(cacheBytes, recentRows);
        Path root = Files.createTempDirectory("views");
        try (var stores = new RocksDbStores(
                root, Replicas.MEMORY_BYTES, budget, options -> options.setDisableAutoCompactions(true))) {
            new Run(stores, background, root, seed).run();
            assertThat(budget.heapBytes()).isEqualTo(budget.recent.heapBytes());
        } finally {
            Directories.delete(root);
        }
    }

    /** Scans all rows, and gets the same keys each time, so that these become recent rows. */
    private static List<String> listAll(ReadView view) {
        List<String> seen = new ArrayList<>();
        view.scanPrefix(new byte[0], (key, value) -> seen.add(HEX.formatHex(key) + "=" + HEX.formatHex(value)));
        for (byte first : ALPHABET) {
            for (byte second : ALPHABET) {
                seen.add(Arrays.toString(view.get(new byte[] {first, second})));
                seen.add(Arrays.toString(view.get(new byte[] {first, second, first})));
            }
        }
        return seen;
    }

    /** Runs one random operation, and returns its description and everything that it has seen. */
    private static List<String> operate(ReadView view, long seed, boolean mayWrite) {
        SplittableRandom random = new SplittableRandom(seed);
        byte[] from = key(random, random.nextInt(3));
        byte[] to = random.nextBoolean() ? null : key(random, random.nextInt(4));
        int limit = random.nextInt(12);
        boolean visitorWrites = random.nextBoolean() && mayWrite;
        int operation = random.nextInt(mayWrite ? 11 : 5);
        List<String> seen = new ArrayList<>(List.of(operation + " " + Arrays.toString(from) + Arrays.toString(to)));
        ReadView.Visitor visitor = (key, value) -> {
            seen.add(HEX.formatHex(key) + "=" + HEX.formatHex(value));
            if (visitorWrites && random.nextBoolean()) {
                write((WriteView) view, random.nextBoolean() ? key : key(random, 3), random);
            }
            if (visitorWrites && random.nextInt(20) == 0) {
                ((WriteView) view).rollbackToSavepoint();
            }
            return seen.size() <= limit;
        };
        switch (operation) {
            case 0 ->
                IntStream.range(0, 4 * limit).forEach(i -> seen.add(Arrays.toString(view.get(key(random, i % 4)))));
            case 1 -> view.scan(from, to, limit).forEach(entry -> visitor.visit(entry.key(), entry.value()));
            case 2 -> view.scan(from, to, visitor);
            case 3 -> view.scanPrefix(from, visitor);
            case 4 -> view.scanBackward(from, to, visitor);
            case 5, 6 -> seen.add("deleted " + ((WriteView) view).deleteRange(from, to, limit * limit));
            case 7 -> write((WriteView) view, from, random);
            case 8 -> ((WriteView) view).setSavepoint();
            case 9 -> ((WriteView) view).rollbackToSavepoint();
            default -> IntStream.range(0, limit * limit).forEach(i -> write((WriteView) view, key(random, 3), random));
        }
        return seen;
    }

    private static void write(WriteView view, byte[] key, SplittableRandom random) {
        if (random.nextInt(3) == 0) {
            view.delete(key);
        } else {
            view.put(key, key(random, random.nextInt(3)));
        }
    }

    private static byte[] key(SplittableRandom random, int length) {
        byte[] key = new byte[length];
        for (int i = 0; i < length; i++) {
            key[i] = ALPHABET[random.nextInt(ALPHABET.length)];
        }
        return key;
    }

    @Property
    void rangeOfAPrefixHasExactlyItsKeys(@ForAll long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        byte[] prefix = key(random, random.nextInt(3));
        byte[] key = key(random, random.nextInt(4));
        byte[] end = ReadView.prefixEnd(prefix);

        assertThat(!Keys.isBefore(key, prefix) && (end == null || Keys.isBefore(key, end)))
                .isEqualTo(HEX.formatHex(key).startsWith(HEX.formatHex(prefix)));
    }
}
