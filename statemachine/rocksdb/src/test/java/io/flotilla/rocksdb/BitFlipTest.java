package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Replica.key;
import static io.flotilla.rocksdb.Replica.noise;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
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
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.Options;

/**
 * Flips one bit in a file of a running replica, on simulated hosts. RocksDB writes random ids, so a seed fixes the bit
 * only roughly; the checks hold for every bit. {@code -Dflip.seeds=N} runs the seeds from 1 to N.
 */
@Tag("long")
class BitFlipTest extends Replicas {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Map<Long, String> MEMBERS = Map.of(1L, "h1", 2L, "h2", 3L, "h3");
    private static final int KEYS = 40;
    private static final int BLOB_BYTES = 1_000;

    /** A command and a query are the number of a key. */
    private static final class Values implements RocksDbStateMachine {
        @Override
        public Result update(Command command, WriteView store) {
            store.put(
                    command.copyBytes(),
                    value(ByteBuffer.wrap(command.copyBytes()).getLong()));
            return Result.NONE;
        }

        @Override
        public byte @Nullable [] lookup(Object query, ReadView store) {
            return store.get(key((Integer) query));
        }
    }

    private final Stage stage = new Stage(4, 1, EngineConfig.DEFAULT);
    private final Map<String, RocksDbStores> storesByHost = new TreeMap<>();

    private static byte[] value(long number) {
        return noise(number, number % 4 == 0 ? BLOB_BYTES : BLOB_BYTES - 1);
    }

    static Stream<Arguments> cases() {
        return IntStream.rangeClosed(1, Integer.getInteger("flip.seeds", 1))
                .boxed()
                .flatMap(seed -> Stream.of(FileKind.values())
                        .flatMap(kind ->
                                Stream.of(Arguments.of(seed, kind, "leader"), Arguments.of(seed, kind, "follower"))));
    }

    @ParameterizedTest(name = "-Dflip.seeds={0}: {1} of a {2}")
    @MethodSource("cases")
    void damageGivesNoWrongAnswerAndDoesNotSpread(int seed, FileKind kind, String role) throws IOException {
        startGroup();
        String victim = MEMBERS.values().stream()
                .sorted()
                .filter(hostId -> stage.host(hostId).info(1).role().equals(role))
                .findFirst()
                .orElseThrow();
        Path file = kind.newestIn(databaseOf(victim));
        SplittableRandom random = new SplittableRandom(Objects.hash(seed, kind.name(), role));
        FileKind.flip(file, random.nextLong(Files.size(file) * Byte.SIZE));

        // The join comes first, so that no read has reported the damage yet.
        await(stage.host(victim).addMember(1, "h4", "", TIMEOUT));
        assertSound("h4", 1);
        assertReadsAreRightOrFail(victim);
        assertExportIsSoundOrFails(victim);
        if (restart(victim).isEmpty()) {
            assertReadsAreRightOrFail(victim);
        } else {
            assertThat(stage.host(victim).health().problems()).isNotEmpty();
        }
    }

    /** Leaves half of the keys in table and blob files, half in the WAL, and none in the Raft log. */
    private void startGroup() {
        stage.configure((hostId, config) -> config.resolver(group -> factory(hostId)));
        stage.start("h4");
        new TreeMap<>(MEMBERS)
                .forEach((id, hostId) ->
                        stage.start(hostId).startReplica(GroupConfig.founding(1, id, MEMBERS), factory(hostId)));
        write(0, KEYS / 2);
        MEMBERS.values().stream()
                .sorted()
                .forEach(hostId -> assertThat(restart(hostId)).isEmpty());
        write(KEYS / 2, KEYS);
    }

    private void write(int from, int to) {
        for (int number = from; number < to; number++) {
            await(stage.host("h1").sessions().propose(1, key(number), TIMEOUT));
        }
        assertThat(stage.runUntil(
                        () -> MEMBERS.values().stream()
                                .allMatch(hostId -> stage.host(hostId).info(1).firstIndex() > to),
                        60_000))
                .isTrue();
    }

    private void assertSound(String hostId, long group) {
        for (int number = 0; number < KEYS; number++) {
            assertThat(await(stage.host(hostId).read(group, number, TIMEOUT))).isEqualTo(value(number));
        }
        stage.host(hostId).exportSnapshot(group, root.resolve("verified"));
    }

    private void assertReadsAreRightOrFail(String hostId) {
        for (int number = 0; number < KEYS; number++) {
            try {
                assertThat(await(stage.host(hostId).read(1, number, TIMEOUT))).isEqualTo(value(number));
            } catch (CompletionException e) {
                assertThat(e.getCause()).isInstanceOf(FlotillaException.class).hasStackTraceContaining("is damaged");
            }
        }
    }

    private void assertExportIsSoundOrFails(String hostId) {
        Path backup = root.resolve("backup");
        try {
            stage.host(hostId).exportSnapshot(1, backup);
        } catch (FlotillaException.SnapshotFailed e) {
            assertThat(e).hasStackTraceContaining("is damaged");
            assertThat(backup).doesNotExist();
            return;
        }
        stage.host("h4").groups().importSnapshot(GroupConfig.founding(2, 1, Map.of(1L, "h4")), backup, factory("h4"));
        assertSound("h4", 2);
    }

    private Map<Long, FlotillaException> restart(String hostId) {
        stage.crash(hostId);
        return stage.start(hostId).groups().startAll(group -> factory(hostId));
    }

    private Path databaseOf(String hostId) throws IOException {
        try (Stream<Path> files = Files.walk(root.resolve(hostId))) {
            return files.filter(file -> file.endsWith("state")).findFirst().orElseThrow();
        }
    }

    /** Compactions are off, because they would meet the damage at a moment that the seed does not decide. */
    private StateMachineFactory factory(String hostId) {
        Consumer<Options> adjust = options ->
                options.setEnableBlobFiles(true).setMinBlobSize(BLOB_BYTES).setDisableAutoCompactions(true);
        return storesByHost
                .computeIfAbsent(hostId, id -> closeLater(new RocksDbStores(root.resolve(id), MEMORY_BYTES, adjust)))
                .factory((group, replica) -> new Values());
    }

    private <T extends @Nullable Object> T await(CompletableFuture<T> future) {
        assertThat(stage.runUntil(future::isDone, 2 * TIMEOUT.toMillis())).isTrue();
        return future.join();
    }

    @AfterEach
    void closeDatabases() {
        List.copyOf(stage.hosts().keySet()).forEach(stage::crash);
    }
}
