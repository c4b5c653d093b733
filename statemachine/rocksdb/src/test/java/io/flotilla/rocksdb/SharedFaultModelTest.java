package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.directory.Directories;
import io.flotilla.statemachine.directory.GenerationWriter;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.testkit.CommandList;
import io.flotilla.statemachine.testkit.SmallDisk;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;

/**
 * Runs groups in one store on a small disk, beside their expected rows. It flips bits and fills the disk, and crashes
 * during checks, copies, drops and loads. {@link SharedModelTest} has the crashes of ordinary writes, so each write
 * here is synced. {@code -Dshared.seeds} sets the number of seeds.
 */
@Tag("slow")
class SharedFaultModelTest {
    private static final int GROUPS = 8;
    private static final int STEPS = 60;
    private static final int ROW_BYTES = 5_000;
    private static final long TABLE_BYTES = 64 << 10;
    private static final String READS = "a group reads its own rows, or fails for damage";
    private static final String KEEPS = "a group without a bad bit stays readable";
    private static final String VIEWS = "an open view keeps its rows";
    private static final String HEALS = "a restart repairs a store that has no unreadable replica";

    enum Mistake {
        NONE,
        SWITCH_BEFORE_DURABLE_COPY,
        DROP_UNDER_OPEN_VIEW
    }

    /** A command is a list of seeds, and appends a row for each. An answer lists the seeds of intact rows. */
    private static final class Rows implements RocksDbStateMachine {
        @Override
        public Result update(Command command, WriteView store) {
            ByteBuffer seeds = ByteBuffer.wrap(command.copyBytes());
            while (seeds.hasRemaining()) {
                long seed = seeds.getLong();
                store.put(Replica.key(seed), Replica.noise(seed, ROW_BYTES));
            }
            return Result.NONE;
        }

        @Override
        public Object lookup(Object query, ReadView store) {
            List<Long> seeds = new ArrayList<>();
            store.scan(new byte[0], null, (key, value) -> seeds.add(seedOf(key, value)));
            return seeds;
        }

        static long seedOf(byte[] key, byte[] value) {
            long seed = ByteBuffer.wrap(key).getLong();
            return Arrays.equals(value, Replica.noise(seed, ROW_BYTES)) ? seed : -1;
        }
    }

    private static final class Run implements AutoCloseable {
        private final SmallDisk disk;
        private final Path root;
        private final Path scratch;
        private final Mistake mistake;
        private final SplittableRandom random;
        private final List<List<Long>> expected = new ArrayList<>();
        private final List<SharedAdapter> replicas = new ArrayList<>();
        /** The groups whose live copy has a flipped bit. */
        private final Set<Integer> hit = new TreeSet<>();

        private final Set<String> reached = new TreeSet<>();
        private SharedRocksDb store;
        private long lastSeed;

        Run(SmallDisk disk, Path scratch, long seed, Mistake mistake) {
            this.disk = disk;
            this.root = disk.path().resolve("store");
            this.scratch = scratch;
            this.mistake = mistake;
            this.random = new SplittableRandom(seed);
            this.store = SharedRocksDb.open(root, newStores(root));
            for (int group = 0; group < GROUPS; group++) {
                expected.add(new ArrayList<>());
                replicas.add(open(store, group));
            }
        }

        /** Only the model starts flushes and compactions, so a seed always gives the same files. */
        private static RocksDbStores newStores(Path root) {
            return new RocksDbStores(root, 64 << 20, 0, Run::adjust);
        }

        private static void adjust(Options options) {
            options.setDisableAutoCompactions(true).setWriteBufferSize(16 << 20).setTargetFileSizeBase(TABLE_BYTES);
        }

        private static SharedAdapter open(SharedRocksDb store, int group) {
            var replica = new SharedAdapter(
                    new Rows(), new SharedAdapter.Place(new RowBudget(0), store.database(), group, 1));
            replica.open(() -> false);
            return replica;
        }

        void run() throws Exception {
            for (int step = 0; step < STEPS; step++) {
                int group = random.nextInt(GROUPS);
                append(group);
                switch (step % 2 == 0 ? step / 2 % 6 : random.nextInt(6)) {
                    case 0 -> deleteUnderView(group);
                    case 1 -> flip(group);
                    case 2 -> compact();
                    case 3 -> load(group);
                    case 4 -> deleteOnFullDisk(group);
                    default -> heal();
                }
                assertRows();
            }
            heal();
            assertThat(reached).contains("flip", "crash in a repair", "drop", "load", "full disk", "repair");
        }

        private void append(int group) throws Exception {
            ByteBuffer seeds = ByteBuffer.allocate(Long.BYTES * (5 + random.nextInt(40)));
            while (seeds.hasRemaining()) {
                seeds.putLong(++lastSeed);
                expected.get(group).add(lastSeed);
            }
            SharedAdapter replica = replicas.get(group);
            replica.update(new CommandList(replica.progress().index() + 1, List.of(seeds.array())));
            replica.sync();
        }

        private void compact() throws RocksDBException {
            if (!store.database().files.damage.isMarked()) {
                store.database().limitCompactions(Disk.of(root));
                store.database().dead.sweep();
                store.database().db.compactRange();
            }
        }

        /** The bit is in the middle of a batch, in a block that no neighbour reads. */
        private void flip(int group) throws Exception {
            if (hit.contains(group)) {
                return;
            }
            List<Long> rows = expected.get(group);
            store.database().flush();
            Path state = store.database().directory;
            stop();
            assertThat(FileKind.flipInTables(state, Replica.noise(rows.get(rows.size() - 3), ROW_BYTES)))
                    .isTrue();
            hit.add(group);
            reach("flip");
            start();
            assertThatThrownBy(() -> replicas.get(group).lookup(""))
                    .as(READS)
                    .isInstanceOf(DamagedStateException.class);
            if (random.nextBoolean()) {
                restartWithCrash();
                assertThat(replicas.get(group).knownDamage())
                        .as("the check finds the unreadable replica")
                        .isNotNull();
            }
        }

        /** Deleting the unreadable replicas stands for their rebuilds. */
        private void heal() throws Exception {
            boolean marked = store.database().files.damage.isMarked();
            for (int group : List.copyOf(hit)) {
                delete(group);
            }
            restartWithCrash();
            assertThat(store.database().files.damage.describe()).as(HEALS).isNull();
            assertThat(Directories.list(store.database().files.path()).stream().filter(Files::isDirectory))
                    .as("a repair leaves one generation")
                    .hasSize(1);
            if (marked) {
                reach("repair");
            }
        }

        private void restartWithCrash() throws IOException {
            stop();
            SharedFiles files = new SharedFiles(root);
            CrashImage image = new CrashImage(root, scratch);
            if (files.damage.isMarked()) {
                try (RocksDbStores stores = newStores(root)) {
                    newRepair(stores, files, image).run();
                }
            }
            if (image.restore()) {
                reach("crash in a repair");
                ReplicaDirectory directory = files.directory;
                for (Path generation : Directories.list(directory.path())) {
                    if (Files.isDirectory(generation)
                            && !generation.endsWith(Objects.requireNonNull(directory.live()))
                            && random.nextBoolean()) {
                        CrashImage.loseWrites(generation.resolve("state"), random);
                    }
                }
            }
            start();
        }

        private Repair newRepair(RocksDbStores stores, SharedFiles files, CrashImage image) {
            String crashAt = List.of("checking its tables", "reading", "copying", "checking its copy", "switching")
                    .get(random.nextInt(5));
            int[] skipped = {List.of("reading", "copying").contains(crashAt) ? random.nextInt(20) : 0};
            return new Repair(stores, files) {
                @Override
                void onProgress(String step) {
                    if (step.startsWith(crashAt) && skipped[0]-- == 0) {
                        image.take();
                    }
                }

                @Override
                void finish(NewDatabase target) throws IOException, RocksDBException, StoppedException {
                    if (mistake == Mistake.SWITCH_BEFORE_DURABLE_COPY) {
                        files.switchTo(String.valueOf(target.directory.getName(target.directory.getNameCount() - 2)));
                        onProgress("switching");
                    }
                    super.finish(target);
                }
            };
        }

        private void delete(int group) {
            replicas.get(group).close();
            store.database().delete(group, 1, () -> false);
            replicas.set(group, open(store, group));
            expected.get(group).clear();
            hit.remove(group);
        }

        /** A crash may come between the durable deletion and the drop, or after the drop. */
        private void deleteUnderView(int group) throws Exception {
            while (expected.get(group).size() * (long) ROW_BYTES < 4 * TABLE_BYTES) {
                append(group);
            }
            compact();
            boolean readable = !hit.contains(group);
            List<Long> rows = List.copyOf(expected.get(group));
            SharedAdapter.Capture capture = replicas.get(group).prepareSnapshot();
            long before = store.database().diskBytes();
            delete(group);
            if (mistake == Mistake.DROP_UNDER_OPEN_VIEW) {
                store.database().dead.drop(capture.copy());
            }
            List<Long> seen = new ArrayList<>();
            try {
                if (readable) {
                    capture.view().forEachRow(() -> false, (key, value) -> seen.add(Rows.seedOf(key, value)));
                    assertThat(seen).as(VIEWS).isEqualTo(rows);
                }
            } finally {
                capture.view().release();
            }
            if (random.nextInt(4) > 0) {
                store.database().dead.dropFiles();
            }
            restartWithCrash();
            store.database().dead.dropFiles();
            if (store.database().diskBytes() < before) {
                reach("drop");
            }
        }

        /** The store is killed on a disk without a free byte, and must open and delete there. */
        private void deleteOnFullDisk(int group) throws Exception {
            store.database().files.ballast.grow(Disk.of(root), Long.MAX_VALUE);
            disk.fillUp();
            SharedAdapter replica = replicas.get(group);
            var large = new CommandList(replica.progress().index() + 1, List.of(new byte[Long.BYTES]));
            assertThatThrownBy(() -> replica.update(large)).isInstanceOf(UncheckedIOException.class);
            stop();
            start();
            assertRows();
            delete(group);
            disk.free();
            reach("full disk");
        }

        /** Copies a group into a database of its own, with a crash, and installs that database's checkpoint here. */
        private void load(int group) throws Exception {
            if (hit.contains(group)) {
                return;
            }
            SharedAdapter replica = replicas.get(group);
            Path separate = scratch.resolve("separate");
            ReplicaDirectory directory = new ReplicaDirectory(separate, 1, 1);
            directory.createGeneration("received");
            try (GenerationWriter writer = new GenerationWriter(directory, "received", true, () -> {})) {
                replica.saveSnapshot(replica.prepareSnapshot(), writer, () -> false);
                writer.finish();
            }
            ByteArrayOutputStream checkpoint = new ByteArrayOutputStream();
            try (RocksDbStores stores = newStores(separate)) {
                RocksDbAdapter loader = new RocksDbAdapter(new Rows(), stores);
                CrashImage image = new CrashImage(separate, scratch);
                GenerationWriter.loadRows(
                        directory,
                        "received",
                        loader,
                        crashIn(image, expected.get(group).size() + 1));
                if (image.restore() && random.nextBoolean()) {
                    CrashImage.loseWrites(directory.stateOf("received"), random);
                }
                GenerationWriter.loadRows(directory, "received", loader, () -> false);
                directory.switchTo("received");
                try (ManagedStateMachine own =
                        stores.factory((id, number) -> new Rows()).make(1, 1)) {
                    assertThat(own.open(() -> false))
                            .isEqualTo(replica.progress().index());
                    assertThat(own.lookup("")).as(READS).isEqualTo(expected.get(group));
                    own.saveSnapshot(own.prepareSnapshot(), checkpoint, (id, file, metadata) -> {}, () -> false);
                }
            }
            Directories.delete(separate);
            CrashImage image = new CrashImage(root, scratch);
            replica.recoverFromSnapshot(
                    new ByteArrayInputStream(checkpoint.toByteArray()),
                    crashIn(image, 2 * expected.get(group).size()));
            stop();
            image.restore();
            start();
            reach("load");
        }

        private StopSignal crashIn(CrashImage image, int checks) {
            int[] left = {random.nextInt(checks)};
            return () -> {
                if (left[0]-- == 0) {
                    image.take();
                }
                return false;
            };
        }

        private void assertRows() throws Exception {
            for (int group = 0; group < GROUPS; group++) {
                SharedAdapter replica = replicas.get(group);
                if (hit.contains(group)) {
                    assertThatThrownBy(() -> replica.lookup("")).as(READS).isInstanceOf(DamagedStateException.class);
                } else {
                    assertThat(replica.lookup("")).as(KEEPS).isEqualTo(expected.get(group));
                }
            }
        }

        private void reach(String event) {
            reached.add(event);
        }

        private void start() {
            store = SharedRocksDb.open(root, newStores(root));
            for (int group = 0; group < GROUPS; group++) {
                replicas.set(group, open(store, group));
            }
        }

        /** A close neither syncs nor flushes, so it leaves what a kill leaves. */
        private void stop() {
            replicas.forEach(SharedAdapter::close);
            store.close();
        }

        @Override
        public void close() {
            stop();
        }
    }

    private static void run(Path scratch, long seed, Mistake mistake) throws Exception {
        try (SmallDisk disk = SmallDisk.mount(scratch, 128);
                Run run = new Run(disk, scratch, seed, mistake)) {
            run.run();
        }
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Integer.getInteger("shared.seeds", 3));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noGroupReadsAWrongRowOrLosesAReadableOne(long seed, @TempDir Path scratch) throws Exception {
        run(scratch, seed, Mistake.NONE);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"SWITCH_BEFORE_DURABLE_COPY|" + KEEPS, "DROP_UNDER_OPEN_VIEW|" + VIEWS})
    void plantedMistakeIsFound(Mistake mistake, String invariant, @TempDir Path scratch) throws Exception {
        SmallDisk.mount(scratch, 1).close(); // skips the test without the right to mount
        assertThatThrownBy(() -> {
                    for (long seed = 1; seed <= 10; seed++) {
                        run(Files.createDirectory(scratch.resolve("seed" + seed)), seed, mistake);
                    }
                })
                .hasStackTraceContaining(invariant);
    }
}
