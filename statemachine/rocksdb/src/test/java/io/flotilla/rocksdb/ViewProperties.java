package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.jspecify.annotations.Nullable;

/** The views against a sorted map, which uses the interfaces' default methods. */
class ViewProperties {
    private static final byte[] ALPHABET = {0, 1, 0x7f, (byte) 0x80, (byte) 0xfe, (byte) 0xff};
    private static final HexFormat HEX = HexFormat.of();

    private record Model(TreeMap<byte[], byte[]> map) implements WriteView {
        Model copy() {
            return new Model(new TreeMap<>(map));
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

    /** Old snapshots are read between the operations of later batches. Some batches are abandoned. */
    @Property(tries = 25, shrinking = ShrinkingMode.OFF)
    void viewsAgreeWithTheModel(@ForAll long seed) throws IOException {
        Path directory = Files.createTempDirectory("views");
        try (var stores = new RocksDbStores(directory, Replicas.MEMORY_BYTES);
                var database = new Database(stores.newOptions(), directory)) {
            List<Lookup> lookups = new ArrayList<>();
            try {
                runBatches(database, lookups, new SplittableRandom(seed));
            } finally {
                lookups.forEach(lookup -> lookup.view.release());
            }
        } finally {
            Directories.delete(directory);
        }
    }

    private static void runBatches(Database database, List<Lookup> lookups, SplittableRandom random) {
        Model committed = new Model(new TreeMap<>(Arrays::compareUnsigned));
        for (int index = 1; index <= 60; index++) {
            lookups.add(new Lookup(database.newSnapshot(), committed));
            Model pending = committed.copy();
            BatchView batch = database.newBatch();
            try {
                for (int left = random.nextInt(16); left > 0; left--) {
                    long seed = random.nextLong();
                    assertThat(operate(batch, seed, true)).isEqualTo(operate(pending, seed, true));
                    Lookup lookup = lookups.get(random.nextInt(lookups.size()));
                    assertThat(operate(lookup.view, seed, false)).isEqualTo(operate(lookup.model, seed, false));
                }
                if (random.nextInt(12) > 0) {
                    database.commit(batch, new LastApplied(index, 0));
                    committed = pending;
                }
            } finally {
                batch.release();
            }
            if (lookups.size() > 3) {
                lookups.remove(random.nextInt(lookups.size())).view.release();
            }
            if (random.nextInt(20) == 0) {
                database.flush();
            }
        }
    }

    /** Runs one random operation, and returns its description and everything that it has seen. */
    private static List<String> operate(ReadView view, long seed, boolean mayWrite) {
        SplittableRandom random = new SplittableRandom(seed);
        byte[] from = key(random, random.nextInt(3));
        byte[] to = random.nextBoolean() ? null : key(random, random.nextInt(4));
        int limit = random.nextInt(12);
        boolean visitorWrites = random.nextBoolean() && mayWrite;
        int operation = random.nextInt(mayWrite ? 9 : 5);
        List<String> seen = new ArrayList<>(List.of(operation + " " + Arrays.toString(from) + Arrays.toString(to)));
        ReadView.Visitor visitor = (key, value) -> {
            seen.add(HEX.formatHex(key) + "=" + HEX.formatHex(value));
            if (visitorWrites && random.nextBoolean()) {
                write((WriteView) view, random.nextBoolean() ? key : key(random, 3), random);
            }
            return seen.size() <= limit;
        };
        switch (operation) {
            case 0 -> seen.add(Arrays.toString(view.get(from)));
            case 1 -> view.scan(from, to, limit).forEach(entry -> visitor.visit(entry.key(), entry.value()));
            case 2 -> view.scan(from, to, visitor);
            case 3 -> view.scanPrefix(from, visitor);
            case 4 -> view.scanBackward(from, to, visitor);
            case 5, 6 -> seen.add("deleted " + ((WriteView) view).deleteRange(from, to, limit * limit));
            case 7 -> write((WriteView) view, from, random);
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
