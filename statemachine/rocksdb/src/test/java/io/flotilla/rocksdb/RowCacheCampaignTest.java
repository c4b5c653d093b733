package io.flotilla.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.ConsistencyReport;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.directory.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Two groups on three simulated hosts share tiny row caches, through partitions and crashes that lose all unsynced
 * rows. The seed also decides when write-backs and syncs run. {@code -Drows.seeds} sets the number of seeds.
 */
@Tag("slow")
class RowCacheCampaignTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> HOSTS = List.of("h1", "h2", "h3");
    private static final int GROUPS = 2;
    private static final int KEYS = 24;
    private static final long CACHE_BYTES = 4_000;
    private static final String INVARIANT = "a counter has the sum of its commands";

    private static final byte ADD = 0;
    private static final byte CLEAR = 1;
    private static final byte ADD_AND_UNDO = 2;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path root;

    /** A command is an operation and a key. Its result, like the answer to a key, is that key's count. */
    private static final class Counters implements RocksDbStateMachine {
        @Override
        public Result update(Command command, WriteView store) {
            byte[] bytes = command.copyBytes();
            byte[] key = {bytes[1]};
            if (bytes[0] == CLEAR) {
                store.delete(key);
            } else {
                store.put(key, Replica.key(lookup(key, store) + 1));
            }
            if (bytes[0] == ADD_AND_UNDO) {
                store.deleteRange(new byte[0], null, 3);
                store.rollbackToSavepoint();
            }
            return Result.of(lookup(key, store));
        }

        @Override
        public Long lookup(Object query, ReadView store) {
            byte[] value = store.get((byte[]) query);
            return value == null ? 0 : ByteBuffer.wrap(value).getLong();
        }
    }

    private final class Run {
        private final Stage stage;
        private final SplittableRandom random;
        private final Map<String, RocksDbStores> stores = new TreeMap<>();
        private final DeferredTasks background = new DeferredTasks();
        private final long[][] counts = new long[GROUPS + 1][KEYS];

        Run(long seed, LongFunction<RecentRows> recentRows) {
            this.stage = new Stage(HOSTS.size(), seed, EngineConfig.DEFAULT);
            this.random = new SplittableRandom(seed);
            for (String id : HOSTS) {
                stores.put(
                        id,
                        new RocksDbStores(
                                root.resolve(id),
                                Replicas.MEMORY_BYTES,
                                background.budget(CACHE_BYTES, recentRows),
                                options -> options.setDisableAutoCompactions(true)));
            }
        }

        void run() throws IOException {
            try {
                HOSTS.forEach(stage::start);
                for (long group = 1; group <= GROUPS; group++) {
                    for (long replica = 1; replica <= HOSTS.size(); replica++) {
                        String id = "h" + replica;
                        GroupConfig config = GroupConfig.founding(group, replica, Map.of(1L, "h1", 2L, "h2", 3L, "h3"));
                        stage.host(id).startReplica(config, factory(id));
                    }
                    for (String id : HOSTS) {
                        await(stage.host(id).ready(group, TIMEOUT));
                    }
                }
                for (int round = 0; round < 6; round++) {
                    runRound();
                }
                stage.runFor(5_000); // the last round has just restarted a host, which must connect again
                for (long group = 1; group <= GROUPS; group++) {
                    assertThat(await(stage.host("h1").groups().checkConsistency(group, TIMEOUT)))
                            .matches(ConsistencyReport::isConsistent);
                }
            } finally {
                List.copyOf(stage.hosts().keySet()).forEach(stage::crash);
                stores.values().forEach(RocksDbStores::close);
            }
        }

        private void runRound() throws IOException {
            String victim = HOSTS.get(random.nextInt(HOSTS.size()));
            List<String> others =
                    HOSTS.stream().filter(id -> !id.equals(victim)).toList();
            stage.partition(List.of(victim), others);
            call(others, 30);
            stage.heal();
            stage.runFor(random.nextInt(12_000)); // syncs, and compacts the logs
            call(HOSTS, 120);
            for (String id : random.nextBoolean() ? HOSTS : List.of(victim)) {
                crashAndRestart(id);
            }
        }

        private void call(List<String> hosts, int calls) {
            for (int left = calls; left > 0; left--) {
                background.maybeRunOne(random);
                var host = stage.host(hosts.get(random.nextInt(hosts.size())));
                int group = 1 + random.nextInt(GROUPS);
                byte key = (byte) random.nextInt(1 + random.nextInt(KEYS));
                Object count;
                if (random.nextBoolean()) {
                    count = await(host.read(group, new byte[] {key}, TIMEOUT));
                } else {
                    byte operation = random.nextInt(4) > 0 ? ADD : random.nextBoolean() ? CLEAR : ADD_AND_UNDO;
                    counts[group][key] = operation == CLEAR ? 0 : counts[group][key] + (operation == ADD ? 1 : 0);
                    count = await(host.sessions().propose(group, new byte[] {operation, key}, TIMEOUT))
                            .value();
                }
                assertThat(count).as(INVARIANT).isEqualTo(counts[group][key]);
            }
        }

        /** The stage closes the databases, which a crash would not, so their files are then set back. */
        private void crashAndRestart(String id) throws IOException {
            Map<Path, Path> copies = new TreeMap<>();
            try (var files = Files.walk(root.resolve(id))) {
                for (Path current :
                        files.filter(file -> file.endsWith("CURRENT")).toList()) {
                    Path database = Objects.requireNonNull(current.getParent());
                    copies.put(database, Replicas.copyAsAfterACrash(database, Files.createTempDirectory(root, id)));
                }
            }
            stage.crash(id);
            for (var copy : copies.entrySet()) {
                Directories.delete(copy.getKey());
                Files.move(copy.getValue(), copy.getKey());
            }
            assertThat(stage.start(id).groups().startAll(group -> factory(id))).isEmpty();
        }

        private StateMachineFactory factory(String id) {
            return Objects.requireNonNull(stores.get(id)).factory((group, replica) -> new Counters());
        }

        private <T> T await(CompletableFuture<T> future) {
            assertThat(stage.runUntil(future::isDone, 2 * TIMEOUT.toMillis())).isTrue();
            return future.join();
        }
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Integer.getInteger("rows.seeds", 3));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void readsAreNeverStaleUnderCrashesAndPartitions(long seed) throws IOException {
        new Run(seed, RecentRows::new).run();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void plantedStaleRowIsFound(long seed) {
        assertThatThrownBy(new Run(seed, StaleRows::new)::run).hasMessageContaining(INVARIANT);
    }
}
