package io.flotilla.fleet.machines;

import static io.flotilla.fleet.Fleet.COMMAND;
import static io.flotilla.fleet.Fleet.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Codec;
import io.flotilla.ConsistencyReport;
import io.flotilla.GroupCodec;
import io.flotilla.StateHash;
import io.flotilla.TypedStateMachine;
import io.flotilla.config.GroupConfig;
import io.flotilla.fleet.Fleet;
import io.flotilla.request.EngineThreads;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Consistency checks of typed state machines, and hashes that take long. A slow hash lets simulated time pass. */
class BackgroundHashTest {
    private static final Codec<Byte> BYTE = Codec.of((value, out) -> out.writeByte(value), in -> in.readByte());
    private static final Duration LONG = Duration.ofMinutes(5);

    private final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY);
    private final List<String> events = new ArrayList<>();

    BackgroundHashTest() {
        fleet.start(5); // a group with one member waits for all peers
    }

    @Test
    void typedStateMachinesAreComparedByEitherKindOfHash() {
        start(
                1,
                replica -> replica == 1
                        ? new Background(total -> stop -> new byte[] {(byte) total})
                        : new Immediate(replica == 3 ? 1 : 0),
                3);
        fleet.write(1);

        ConsistencyReport report = fleet.await(check(1, TIMEOUT));

        assertThat(report.hashes()).isEqualTo(Map.of("h1", "01", "h2", "01", "h3", "02"));
        assertThat(report.divergent()).containsExactly("h3");
    }

    @Test
    void typedStateMachineWithoutAHashIsReportedAndKeepsRunning() {
        start(1, replica -> new Total(), 1);

        assertThat(fleet.await(check(1, TIMEOUT)).failures().get("h1")).contains("override hashStateNow");
        fleet.write(1);
    }

    @Test
    void slowHashesDoNotDelayAJoin() {
        fleet.host(2)
                .startReplica(
                        GroupConfig.founding(3, 1, Map.of(1L, "h2")),
                        fleet.disk("h2", 3).factory());
        fleet.await(fleet.host(2).ready(3, TIMEOUT));
        StateHash second = stop -> {
            events.add("joined: "
                    + fleet.await(fleet.host(2).addMember(3, "h1", "", TIMEOUT))
                            .voters()
                            .values());
            return COMMAND;
        };
        StateHash first = stop -> {
            fleet.await(check(2, LONG));
            return COMMAND;
        };
        start(1, replica -> new Background(total -> first), 1);
        start(2, replica -> new Background(total -> second), 1);

        assertThat(fleet.await(check(1, LONG)).isConsistent()).isTrue();
        assertThat(events).containsExactly("joined: [h2, h1]");
    }

    @Test
    void stopWaitsForARunningHashAndDiscardsItsResult() {
        List<CompletableFuture<?>> stops = new ArrayList<>();
        startWithHash(stop -> {
            stops.add(fleet.host(1).groups().stopReplica(1));
            fleet.stage.runFor(3_000);
            events.add("told to stop: " + stop.isStopped() + ", stopped: "
                    + stops.get(0).isDone());
            return COMMAND;
        });

        ConsistencyReport report = fleet.await(check(1, LONG));
        fleet.await(stops.get(0));

        assertThat(events).containsExactly("told to stop: true, stopped: false", "close");
        assertThat(report.hashes()).isEmpty();
        assertThat(report.failures().get("h1")).contains("stopped");
    }

    @Test
    void closedHostLeavesTheStateMachineOpenUntilItsHashReturns() {
        startWithHash(stop -> {
            fleet.stage.runFor(100);
            EngineThreads.unmarkCurrentThread(); // the simulation's one thread now plays the application's
            fleet.host(1).close();
            events.add("told to stop: " + stop.isStopped());
            return COMMAND;
        });

        fleet.await(check(1, LONG));

        assertThat(events).containsExactly("told to stop: true", "close");
    }

    @Test
    void queuedHashReleasesItsViewBeforeAStopWithoutWaitingForAThread() {
        var unused = queueHash();

        fleet.await(fleet.host(1).groups().stopReplica(1));
        fleet.stage.hang("h1");
        fleet.stage.runFor(100);

        assertThat(events).containsExactly("told to stop: true", "close");
    }

    @Test
    void queuedHashReleasesItsViewWhenTheHostCloses() {
        CompletableFuture<ConsistencyReport> check = queueHash();

        fleet.host(1).close();

        assertThat(events).containsExactly("told to stop: true", "close");
        assertThat(check).isDone();
    }

    @Test
    void hashThatOutlastsTheCheckIsSignalledToStop() {
        startWithHash(stop -> {
            fleet.until(stop::isStopped);
            return COMMAND;
        });

        assertThat(fleet.await(check(1, Duration.ofSeconds(1))).failures()).containsOnlyKeys("h1");
        fleet.write(1);
    }

    @Test
    void checkWaitsForAHostWithBusyApplyThreads() {
        start(1, replica -> new Background(total -> stop -> COMMAND), 2);
        fleet.stage.hang("h2", "hash-0", "hash-1");
        CompletableFuture<ConsistencyReport> check = check(1, LONG);
        fleet.stage.runFor(300);
        fleet.stage.hang(
                "h2",
                Stream.concat(
                                Stream.of("hash-0", "hash-1"),
                                IntStream.range(0, 8).mapToObj(i -> "apply-" + i))
                        .toArray(String[]::new));
        fleet.stage.runFor(20_000);
        assertThat(check).isNotDone();

        fleet.stage.hang("h2");

        assertThat(fleet.await(check).isConsistent()).isTrue();
    }

    private CompletableFuture<ConsistencyReport> queueHash() {
        fleet.stage.hang("h1", "hash-0", "hash-1");
        startWithHash(stop -> {
            events.add("told to stop: " + stop.isStopped());
            return COMMAND;
        });
        CompletableFuture<ConsistencyReport> check = check(1, LONG);
        fleet.stage.runFor(1_000);
        assertThat(events).isEmpty();
        return check;
    }

    private CompletableFuture<ConsistencyReport> check(long group, Duration timeout) {
        return fleet.host(1).groups().checkConsistency(group, timeout);
    }

    private void startWithHash(StateHash hash) {
        start(1, replica -> new Background(total -> hash), 1);
    }

    private void start(long group, LongFunction<StateMachine> machines, int voters) {
        Map<Long, String> members = new TreeMap<>();
        for (long id = 1; id <= voters; id++) {
            members.put(id, "h" + id);
        }
        StateMachineFactory factory = StateMachineFactory.inMemory((groupId, replica) -> machines.apply(replica));
        members.forEach(
                (id, host) -> fleet.stage.host(host).startReplica(GroupConfig.founding(group, id, members), factory));
        members.values().forEach(host -> fleet.await(fleet.stage.host(host).ready(group, TIMEOUT)));
    }

    private class Total extends TypedStateMachine<byte[], Byte, Byte> {
        byte total;

        Total() {
            super(new GroupCodec<>(
                    Codec.of((value, out) -> out.write(value), in -> {
                        byte[] command = new byte[COMMAND.length];
                        in.readFully(command);
                        return command;
                    }),
                    BYTE,
                    BYTE));
        }

        @Override
        protected Byte apply(byte[] command, long index) {
            return ++total;
        }

        @Override
        protected Byte query(Byte query) {
            return total;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            out.write(total);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            total = (byte) in.read();
        }

        @Override
        public void close() {
            events.add("close");
        }
    }

    private final class Immediate extends Total {
        Immediate(int initial) {
            total = (byte) initial;
        }

        @Override
        protected byte[] hashStateNow() {
            return new byte[] {total};
        }
    }

    private final class Background extends Total {
        private final LongFunction<StateHash> views;

        Background(LongFunction<StateHash> views) {
            this.views = views;
        }

        @Override
        protected StateHash hashStateInBackground() {
            return views.apply(total);
        }
    }
}
