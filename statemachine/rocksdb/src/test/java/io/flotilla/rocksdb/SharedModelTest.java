package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.testkit.CommandList;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.RocksIterator;

/**
 * Runs many groups in one store beside sorted maps, through kills and power cuts. A cut can fall inside an update, an
 * install or a deletion. {@code -Dshared.seeds} sets the number of seeds.
 */
@Tag("slow")
class SharedModelTest {
    private static final int GROUPS = 24;
    private static final int STEPS = 1_500;
    private static final String SURVIVES = "a crash leaves the durable state or a later one";
    private static final String READS = "a read sees the rows of its own group";
    private static final String NO_LEAK = "the store holds only the rows of its replicas";
    private static final HexFormat HEX = HexFormat.of();
    /** The bytes at which a prefix or a bound could be mistaken. */
    private static final byte[] KEY_BYTES = {0, 1, 2, (byte) 0xff};

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    /** Keys are in hex, which keeps their order, and values are hash codes. */
    private record State(long index, NavigableMap<String, Integer> rows) {
        static final State EMPTY = new State(0, new TreeMap<>());
    }

    private static final class Scripted implements RocksDbStateMachine {
        Replica.Update update = store -> {};

        @Override
        public Result update(Command command, WriteView store) throws Exception {
            update.run(store);
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query, ReadView store) throws Exception {
            return ((Replica.Query<?>) query).run(store);
        }
    }

    private static final class Run {
        private final Path root;
        private final SharedMistake mistake;
        private final SplittableRandom random;
        private final Scripted machine = new Scripted();
        private final RowBudget budget = new RowBudget(0);
        private final List<SharedAdapter> replicas = new ArrayList<>();
        /** For each group, the last state that is known to be durable, and all later ones. */
        private final List<List<State>> histories = new ArrayList<>();

        private CuttableStore disk;

        Run(Path root, long seed, SharedMistake mistake) {
            this.root = root;
            this.mistake = mistake;
            this.random = new SplittableRandom(seed);
            this.disk = new CuttableStore(root);
            for (int group = 0; group < GROUPS; group++) {
                replicas.add(open(group));
                histories.add(new ArrayList<>(List.of(State.EMPTY)));
            }
        }

        private SharedAdapter open(int group) {
            SharedAdapter replica =
                    mistake.adapt(machine, new SharedAdapter.Place(budget, disk.store.database(), group, 1));
            replica.open(() -> false);
            return replica;
        }

        void run() throws Exception {
            try {
                for (int step = 0; step < STEPS; step++) {
                    step(random.nextInt(1 + random.nextInt(GROUPS)));
                }
                crash();
                disk.store.database().dead.sweep();
                assertThat(storedRows())
                        .as(NO_LEAK)
                        .isEqualTo(histories.stream()
                                .mapToInt(history -> history.get(0).rows.size())
                                .sum());
                assertThat(disk.store.database().list(Catalog.DEAD_COPIES))
                        .as(NO_LEAK)
                        .isEmpty();
            } finally {
                replicas.forEach(SharedAdapter::close);
                disk.close();
            }
        }

        private void step(int group) throws Exception {
            int choice = random.nextInt(100);
            long durable = -1;
            boolean replaces = false;
            if (choice < 55) {
                update(group);
            } else if (choice < 75) {
                read(group);
            } else if (choice < 85) {
                durable = replicas.get(group).durableIndex();
            } else if (choice < 88) {
                replicas.get(group).sync();
                durable = current(group).index;
            } else if (choice < 94) {
                replaces = tryInstall(group, random.nextInt(GROUPS));
            } else if (choice < 97) {
                delete(group);
                replaces = true;
            } else if (choice < 99) {
                disk.store.database().dead.sweep();
            } else {
                disk.store.database().flush();
            }
            if (random.nextInt(replaces ? 5 : 60) == 0) {
                crash(); // before the step has returned
                return;
            }
            disk.observe();
            List<State> history = histories.get(group);
            while (history.size() > 1 && (replaces || history.get(1).index <= durable)) {
                history.remove(0);
            }
        }

        private State current(int group) {
            return histories.get(group).get(histories.get(group).size() - 1);
        }

        private byte[] key() {
            byte[] key = new byte[random.nextInt(4)];
            for (int i = 0; i < key.length; i++) {
                key[i] = KEY_BYTES[random.nextInt(KEY_BYTES.length)];
            }
            return key;
        }

        private void update(int group) throws Exception {
            State next = new State(current(group).index + 1 + random.nextInt(3), new TreeMap<>(current(group).rows));
            machine.update = store -> {
                for (int left = random.nextInt(6); left > 0; left--) {
                    write(store, next.rows);
                }
                assertRange(store, next.rows);
            };
            replicas.get(group).update(new CommandList(next.index, List.of(new byte[0])));
            histories.get(group).add(next);
        }

        /** Some values are large, so that an install needs several writes. */
        private void write(WriteView store, NavigableMap<String, Integer> rows) {
            byte[] key = key();
            int choice = random.nextInt(10);
            if (choice < 7) {
                byte[] value = Replica.noise(random.nextLong(), random.nextInt(40) == 0 ? 100_000 : random.nextInt(20));
                store.put(key, value);
                rows.put(HEX.formatHex(key), Arrays.hashCode(value));
            } else if (choice < 9) {
                store.delete(key);
                rows.remove(HEX.formatHex(key));
            } else {
                List<String> first = rows.tailMap(HEX.formatHex(key)).keySet().stream()
                        .limit(3)
                        .toList();
                assertThat(store.deleteRange(key, null, 3)).as(READS).isEqualTo(first.size());
                first.forEach(rows::remove);
            }
        }

        private void read(int group) throws Exception {
            Replica.Query<Boolean> query = store -> {
                assertRange(store, current(group).rows);
                return true;
            };
            replicas.get(group).lookup(query);
        }

        private void assertRange(ReadView store, NavigableMap<String, Integer> rows) {
            byte[] from = key();
            byte[] to = random.nextBoolean() ? null : key();
            SortedMap<String, Integer> expected = new TreeMap<>(rows.tailMap(HEX.formatHex(from)));
            if (to != null) {
                expected.tailMap(HEX.formatHex(to)).clear();
            }
            assertThat(scan(store, from, to, random.nextBoolean())).as(READS).isEqualTo(expected);
            byte[] value = store.get(from);
            assertThat(value == null ? null : Arrays.hashCode(value))
                    .as(READS)
                    .isEqualTo(rows.get(HEX.formatHex(from)));
        }

        private static NavigableMap<String, Integer> scan(
                ReadView store, byte[] from, byte @Nullable [] to, boolean backward) {
            NavigableMap<String, Integer> found = new TreeMap<>();
            ReadView.Visitor visitor = (key, value) -> found.put(HEX.formatHex(key), Arrays.hashCode(value)) == null;
            if (backward) {
                store.scanBackward(from, to, visitor);
            } else {
                store.scan(from, to, visitor);
            }
            return found;
        }

        /** Some snapshots are truncated, and must change nothing. */
        private boolean tryInstall(int group, int source) throws Exception {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            replicas.get(source).saveSnapshot(replicas.get(source).prepareSnapshot(), out, () -> false);
            if (random.nextInt(4) == 0) {
                var truncated = new ByteArrayInputStream(out.toByteArray(), 0, random.nextInt(out.size()));
                assertThatThrownBy(() -> replicas.get(group).recoverFromSnapshot(truncated, () -> false))
                        .isInstanceOf(IOException.class);
                return false;
            }
            replicas.get(group).recoverFromSnapshot(new ByteArrayInputStream(out.toByteArray()), () -> false);
            histories.get(group).add(current(source));
            return true;
        }

        private void delete(int group) {
            replicas.get(group).close();
            disk.store.database().delete(group, 1, () -> false);
            replicas.set(group, open(group));
            histories.get(group).add(State.EMPTY);
        }

        private void crash() throws Exception {
            replicas.forEach(SharedAdapter::close);
            boolean isKill = random.nextInt(4) == 0;
            if (isKill) {
                disk.close();
            } else {
                disk.cutPower(random);
            }
            disk = new CuttableStore(root);
            for (int group = 0; group < GROUPS; group++) {
                replicas.set(group, open(group));
            }
            for (int group = 0; group < GROUPS; group++) {
                State found = stateOf(replicas.get(group));
                assertThat(found).as(SURVIVES).isIn(isKill ? List.of(current(group)) : histories.get(group));
                histories.set(group, new ArrayList<>(List.of(found)));
            }
        }

        private static State stateOf(SharedAdapter replica) throws Exception {
            Replica.Query<State> query =
                    store -> new State(replica.progress().index(), scan(store, new byte[0], null, false));
            return (State) Objects.requireNonNull(replica.lookup(query));
        }

        private int storedRows() {
            int rows = 0;
            try (RocksIterator cursor = disk.db().newIterator()) {
                for (cursor.seek(new byte[] {KeySpace.FIRST_BYTE}); cursor.isValid(); cursor.next()) {
                    rows++;
                }
            }
            return rows;
        }
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Integer.getInteger("shared.seeds", 3));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void groupsMatchTheirMaps(long seed) throws Exception {
        new Run(root, seed, SharedMistake.NONE).run();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"EARLY_DURABLE_INDEX|" + SURVIVES, "CATALOG_BEFORE_ROWS|" + SURVIVES, "SCAN_LEAVES_PREFIX|" + READS
            })
    void plantedMistakeIsFound(SharedMistake mistake, String invariant) {
        assertThatThrownBy(new Run(root, 1, mistake)::run).hasStackTraceContaining(invariant);
    }
}
