package io.flotilla.sim.fleet.episode;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.sim.Stage;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Commands, results, queries and answers above the frame size travel in pieces, while a fault strikes in the middle.
 * Each must arrive whole or not at all, no command may run twice, and the memory for such messages must be free again
 * afterwards.
 */
final class LargeMessages {
    private enum Fault {
        LEADER_CRASHES,
        FOLLOWER_CRASHES,
        LEADERSHIP_MOVES,
        CALLER_IS_CUT_OFF,
        LEADER_IS_ISOLATED,
        UPDATE_HANGS
    }

    private enum Call {
        PROPOSAL,
        SESSION_PROPOSAL,
        QUERY
    }

    private static final long GROUP = 1;
    private static final int BYTES = 1_100_000;
    /** More than {@code maxMessageBytes}, which does not limit the result of a command. */
    private static final int RESULT_BYTES = 1_200_000;

    private static final int ROUNDS = 3;
    private static final List<String> MEMBERS = List.of("h1", "h2", "h3");

    /** These hosts have no replica. */
    private static final List<String> CALLERS = List.of("h4", "h5");

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(20);

    private final Episode episode;
    private final Stage stage;
    private final BitSet mustRun = new BitSet();
    private final BitSet mustNotRun = new BitSet();
    private int lastId;
    private String hungHost = "";

    private LargeMessages(Episode episode) {
        this.episode = episode;
        this.stage = episode.stage;
        episode.machines = hostId -> StateMachineFactory.inMemory((group, replica) -> new Machine(hostId));
        episode.settings = config -> config.maxMessageBytes(BYTES);
    }

    static void run(long seed) {
        try (Episode episode = new Episode(seed, Invariant.WHOLE_COMMANDS, false, 2L * BYTES)) {
            new LargeMessages(episode).run();
        }
    }

    private void run() {
        Episode.HOSTS.forEach(episode::open);
        episode.create(GROUP, GROUP + 1, MEMBERS.toArray(String[]::new));
        long delayMs = episode.numbers.pick(1, 40);
        for (int round = 0; round < ROUNDS; round++) {
            stage.setDelays(delayMs);
            episode.await(stage.host("h4").transferLeadership(GROUP, "h1", Episode.TIMEOUT));
            List<CompletableFuture<?>> calls = CALLERS.stream()
                    .<CompletableFuture<?>>map(hostId -> call(hostId, pick(Call.values())))
                    .toList();
            stage.runFor(episode.numbers.below(12 * delayMs));
            inject(pick(Fault.values()));
            calls.forEach(call -> episode.until(call::isDone, "a large call does not end"));
        }
        stage.runFor(CALL_TIMEOUT.toMillis());
        for (Call kind : Call.values()) {
            episode.await(call(CALLERS.get((int) episode.numbers.below(CALLERS.size())), kind));
        }
        MEMBERS.forEach(this::requireOutcomes);
    }

    private <T> T pick(T[] values) {
        return values[(int) episode.numbers.below(values.length)];
    }

    private CompletableFuture<?> call(String hostId, Call kind) {
        int id = ++lastId;
        NodeHost host = stage.host(hostId);
        CompletableFuture<byte @Nullable []> reply = switch (kind) {
            case PROPOSAL ->
                host.propose(GROUP, message(id), CALL_TIMEOUT, Routing.FORWARD).thenApply(ProposalResult::data);
            case SESSION_PROPOSAL ->
                host.sessions().propose(GROUP, message(id), CALL_TIMEOUT).thenApply(ProposalResult::data);
            case QUERY ->
                host.reads().onLeader(GROUP, message(id), CALL_TIMEOUT).thenApply(byte[].class::cast);
        };
        return reply.whenComplete((bytes, failure) -> episode.after(0, () -> {
            episode.require(
                    failure != null
                            || Arrays.equals(
                                    bytes, Arrays.copyOf(message(id), kind == Call.QUERY ? BYTES : RESULT_BYTES)),
                    () -> kind + " " + id + " gets a wrong reply");
            if (kind != Call.QUERY) {
                Outcome outcome = failure == null ? Outcome.APPLIED : outcomeOf(failure);
                mustRun.set(id, outcome == Outcome.APPLIED);
                mustNotRun.set(id, outcome == Outcome.NOT_APPLIED);
            }
        }));
    }

    private static Outcome outcomeOf(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return ((FlotillaException) Objects.requireNonNull(cause)).outcome();
    }

    private void inject(Fault fault) {
        long lastsMs = episode.numbers.pick(100, 3_000, 30_000);
        switch (fault) {
            case LEADER_CRASHES -> restart("h1", lastsMs);
            case FOLLOWER_CRASHES -> restart("h3", lastsMs);
            case LEADERSHIP_MOVES -> {
                var unused = stage.host("h1").transferLeadership(GROUP, "h2", Episode.TIMEOUT);
            }
            case CALLER_IS_CUT_OFF -> partition(List.of("h4"), List.of("h1"), lastsMs);
            case LEADER_IS_ISOLATED -> partition(List.of("h1"), List.of("h2", "h3", "h4", "h5"), lastsMs);
            case UPDATE_HANGS -> {
                hungHost = episode.numbers.chance(50) ? "h1" : "h2";
                stage.runFor(lastsMs);
                hungHost = "";
            }
        }
        MEMBERS.forEach(hostId -> episode.await(stage.host(hostId).ready(GROUP, Episode.TIMEOUT)));
    }

    private void restart(String hostId, long afterMs) {
        stage.crash(hostId);
        stage.runFor(afterMs);
        episode.open(hostId);
    }

    private void partition(List<String> oneSide, List<String> otherSide, long lastsMs) {
        stage.partition(oneSide, otherSide);
        stage.runFor(lastsMs);
        stage.heal();
    }

    private void requireOutcomes(String hostId) {
        BitSet ran =
                (BitSet) Objects.requireNonNull(episode.await(stage.host(hostId).read(GROUP, "ids", Episode.TIMEOUT)));
        episode.require(
                mustRun.stream().allMatch(ran::get) && !mustNotRun.intersects(ran),
                () -> hostId + " ran " + ran + ", but " + mustRun + " are applied and " + mustNotRun + " are not");
    }

    /** Each 4 KiB start with the id and their position, so that a lost, repeated or foreign piece shows. */
    private static byte[] message(int id) {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES);
        for (int at = 0; at < BYTES; at += 4096) {
            bytes.putInt(at, id).putInt(at + Integer.BYTES, at);
        }
        return bytes.array();
    }

    /** Records the id of each command, and echoes commands and queries. */
    private final class Machine implements StateMachine {
        private final String hostId;
        private BitSet ran = new BitSet();

        Machine(String hostId) {
            this.hostId = hostId;
        }

        private int requireWhole(byte[] bytes) {
            int id = ByteBuffer.wrap(bytes).getInt();
            episode.require(Arrays.equals(bytes, message(id)), () -> hostId + " gets a damaged message " + id);
            return id;
        }

        @Override
        public Result update(Command command) {
            while (hostId.equals(hungHost)) {
                stage.block(hostId, 100);
            }
            byte[] bytes = command.copyBytes();
            int id = requireWhole(bytes);
            episode.require(!ran.get(id), () -> hostId + " runs command " + id + " twice");
            ran.set(id);
            return new Result(id, Arrays.copyOf(bytes, RESULT_BYTES));
        }

        @Override
        public Object lookup(Object query) {
            return query instanceof byte[] bytes ? message(requireWhole(bytes)) : ran.clone();
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            out.write(ran.toByteArray());
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            ran = BitSet.valueOf(in.readAllBytes());
        }
    }
}
