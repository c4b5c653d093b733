package io.flotilla.rocksdb;

import static io.flotilla.rocksdb.Notes.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.TimedStateMachine;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RocksDB on simulated hosts, with real files. */
class RocksDbStageTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final byte[] DEADLINE = bytes("deadline");

    private final Stage stage = new Stage(2, 1, EngineConfig.DEFAULT);
    private final Map<String, RocksDbStores> stores = new TreeMap<>();
    private final List<Long> leaderTerms = new ArrayList<>();
    private long graceMs;

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private Path directory;

    /** The command {@code alarm} sets {@code rang} after 20 s. */
    private final class Alarm extends Notes implements RocksDbStateMachine.Timed, LeaderAware {
        @Override
        public Result update(Command command, WriteView store) {
            if (command.length() == "alarm".length()) {
                store.put(
                        DEADLINE,
                        ByteBuffer.allocate(Long.BYTES)
                                .putLong(command.timeMs() + 20_000)
                                .array());
                return Result.NONE;
            }
            return super.update(command, store);
        }

        @Override
        public long nextDeadlineMs(ReadView store) {
            byte[] deadline = store.get(DEADLINE);
            return deadline == null
                    ? TimedStateMachine.NO_DEADLINE
                    : ByteBuffer.wrap(deadline).getLong();
        }

        @Override
        public void onTimer(Command timer, WriteView store) {
            if (nextDeadlineMs(store) <= timer.timeMs()) {
                store.delete(DEADLINE);
                store.put(bytes("rang"), bytes("yes"));
            }
        }

        @Override
        public long timerGraceMs() {
            return graceMs;
        }

        @Override
        public void onLeaderStart(long term) {
            leaderTerms.add(term);
        }

        @Override
        public void onLeaderStop(long term) {}
    }

    private StateMachineFactory factory(String hostId) {
        return stores.computeIfAbsent(hostId, id -> new RocksDbStores(directory.resolve(id), 16 << 20))
                .factory((group, replica) -> new Alarm());
    }

    private <T> T await(CompletableFuture<T> future) {
        assertThat(stage.runUntil(future::isDone, 60_000)).isTrue();
        return future.join();
    }

    @AfterEach
    void closeDatabases() {
        List.copyOf(stage.hosts().keySet()).forEach(stage::crash);
        stores.values().forEach(RocksDbStores::close);
    }

    @Test
    void groupSurvivesCrashesGainsAMemberAndFiresItsTimer() {
        stage.configure((hostId, config) -> config.resolver(group -> factory(hostId)));
        NodeHost first = stage.start("h1");
        stage.start("h2");
        first.startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), factory("h1"));
        await(first.sessions().propose(1, bytes("a=1"), TIMEOUT));
        await(first.sessions().propose(1, bytes("alarm"), TIMEOUT));
        assertThat(stage.runUntil(() -> first.info(1).firstIndex() > 2, 15_000)).isTrue();
        await(first.addMember(1, "h2", "", TIMEOUT));

        for (String hostId : List.of("h1", "h2")) {
            stage.crash(hostId);
            assertThat(stage.start(hostId).groups().startAll(group -> factory(hostId)))
                    .isEmpty();
        }
        NodeHost second = stage.host("h2");
        await(second.sessions().propose(1, bytes("b=2"), TIMEOUT));
        stage.runFor(25_000);

        assertThat(await(second.read(1, "all", TIMEOUT))).isEqualTo("a=1 b=2 rang=yes");
        assertThat(await(second.groups().checkConsistency(1, TIMEOUT)).isConsistent())
                .isTrue();
        assertThat(leaderTerms).hasSizeGreaterThan(1).isSorted();
    }

    @Test
    void timerWaitsForTheGracePeriodAfterARestart() {
        graceMs = 40_000;
        stage.setPeerAddresses("h1", Map.of());
        stage.start("h1").startReplica(GroupConfig.founding(1, 1, Map.of(1L, "h1")), factory("h1"));
        await(stage.host("h1").sessions().propose(1, bytes("alarm"), TIMEOUT));
        stage.crash("h1");
        stage.start("h1").startReplica(1, factory("h1"));

        stage.runFor(35_000);
        assertThat(await(stage.host("h1").read(1, "all", TIMEOUT))).asString().startsWith("deadline=");
        stage.runFor(15_000);
        assertThat(await(stage.host("h1").read(1, "all", TIMEOUT))).isEqualTo("rang=yes");
    }
}
