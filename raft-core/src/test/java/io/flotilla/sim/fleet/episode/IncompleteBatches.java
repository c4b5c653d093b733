package io.flotilla.sim.fleet.episode;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.sim.check.Invariant;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * An on-disk state machine stores the index of a batch that it has not completed, under load and while another host
 * restarts. The replica must refuse to start until the operator rebuilds it or accepts its state, and no replica may
 * ever answer with a wrong state.
 */
final class IncompleteBatches {
    enum Kind {
        /** One replica leaves commands unread, and is rebuilt. */
        BATCH_LEFT_EARLY,
        /** A majority throws after storing the last command, and the operator accepts these states. */
        THROWS_AFTER_STORING
    }

    private static final long GROUP = 1;
    private static final List<String> MEMBERS = List.of("h1", "h2", "h3");
    private static final int WRITERS = 4;

    /** {@code sum} adds up the indexes of the applied commands. */
    private record State(long index, long sum) {}

    private final Episode episode;
    private final Kind kind;
    private final Set<String> faulty = new TreeSet<>();

    /** By host and replica id. */
    private final Map<String, State> disks = new TreeMap<>();

    /** The state that a correct replica has after each command. */
    private final Map<Long, Long> sumByIndex = new TreeMap<>();

    private long acknowledgedIndex;
    private boolean loaded = true;

    private IncompleteBatches(Episode episode, Kind kind) {
        this.episode = episode;
        this.kind = kind;
        episode.machines = hostId -> StateMachineFactory.onDisk((group, replica) -> new Machine(hostId, replica));
    }

    static void run(long seed, Kind kind) {
        try (Episode episode = new Episode(seed, Invariant.FAILED_STATE, false)) {
            new IncompleteBatches(episode, kind).run();
        }
    }

    private void run() {
        Episode.HOSTS.forEach(episode::open);
        episode.create(GROUP, GROUP + 1, MEMBERS.toArray(String[]::new));
        episode.stage.setDelays(episode.numbers.pick(0, 0, 40));
        for (int i = 0; i < WRITERS; i++) {
            keepWriting();
        }
        episode.stage.runFor(episode.numbers.pick(500, 3_000));

        List<String> affected = kind == Kind.BATCH_LEFT_EARLY ? List.of("h3") : List.of("h2", "h3");
        faulty.addAll(affected);
        for (String hostId : affected) {
            episode.until(
                    () -> host(hostId).info(GROUP).replicaRole() == ReplicaRole.QUARANTINED,
                    hostId + " is not quarantined");
            faulty.remove(hostId);
        }
        if (episode.numbers.chance(50)) {
            episode.stage.crash("h1");
            episode.open("h1");
        }
        affected.forEach(this::requireRefusedStart);
        affected.forEach(this::recover);
        requireCorrectReplicas();
    }

    private void keepWriting() {
        if (kind == Kind.BATCH_LEFT_EARLY && !faulty.isEmpty()) {
            // The writers may be spread so evenly that each batch has one command, which leaves none unread.
            var unused = host("h5").propose(GROUP, new byte[1], Duration.ofSeconds(3), Routing.FORWARD);
        }

        var unused = host("h5")
                .propose(GROUP, new byte[1], Duration.ofSeconds(3), Routing.FORWARD)
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        acknowledgedIndex = Math.max(acknowledgedIndex, result.index());
                    }
                    if (loaded) {
                        episode.after(episode.numbers.pick(0, 20), this::keepWriting);
                    }
                });
    }

    private void requireRefusedStart(String hostId) {
        episode.await(host(hostId).groups().resume(GROUP));
        if (episode.numbers.chance(50)) {
            episode.stage.crash(hostId);
            episode.stage.start(hostId);
        }
        FlotillaException refusal = host(hostId)
                .groups()
                .startAll(group -> episode.machines.apply(hostId))
                .get(GROUP);
        episode.require(
                refusal != null && String.valueOf(refusal.getMessage()).contains("did not complete the command"),
                () -> hostId + " starts a state that covers an incomplete command: " + refusal);
    }

    private void recover(String hostId) {
        if (kind == Kind.BATCH_LEFT_EARLY) {
            episode.await(host(hostId).groups().rebuild(GROUP, Episode.TIMEOUT));
            return;
        }
        episode.stage.crash(hostId);
        try (StoppedHost stopped = episode.stage.stopped(hostId)) {
            stopped.acceptState(GROUP);
        }
        episode.open(hostId);
    }

    private void requireCorrectReplicas() {
        long before = acknowledgedIndex;
        episode.until(() -> acknowledgedIndex > before + WRITERS, "the group accepts no writes");
        loaded = false;
        for (String hostId : MEMBERS) {
            long acknowledged = acknowledgedIndex;
            State state = (State) episode.await(host(hostId).read(GROUP, "state", Episode.TIMEOUT));
            episode.require(
                    state != null && state.index >= acknowledged,
                    () -> hostId + " answers with " + state + ", but index " + acknowledged + " is acknowledged");
        }
    }

    private NodeHost host(String hostId) {
        return episode.stage.host(hostId);
    }

    private final class Machine implements OnDiskStateMachine<State> {
        private final String hostId;
        private final String key;
        private State state = new State(0, 0);

        Machine(String hostId, long replicaId) {
            this.hostId = hostId;
            this.key = hostId + "/" + replicaId;
        }

        private void store(State next) {
            state = next;
            disks.put(key, next);
        }

        @Override
        public long open(StopSignal stop) {
            state = disks.getOrDefault(key, state);
            return state.index;
        }

        @Override
        public void update(CommandBatch batch) {
            long sum = state.sum;
            for (int read = 1; batch.next(); read++) {
                long index = batch.command().index();
                long after = sum + index;
                episode.require(
                        sumByIndex.computeIfAbsent(index, unused -> after) == after,
                        () -> key + " applies index " + index + " to a wrong state");
                sum = after;
                if (!faulty.contains(hostId)) {
                    continue;
                }
                if (kind == Kind.BATCH_LEFT_EARLY) {
                    break;
                } else if (read == batch.count()) {
                    store(new State(index, sum));
                    throw new IllegalStateException("a bug of the application");
                }
            }
            store(new State(batch.lastIndex(), sum));
        }

        @Override
        public Object lookup(Object query) {
            episode.require(
                    sumByIndex.getOrDefault(state.index, 0L) == state.sum, () -> key + " answers from " + state);
            return state;
        }

        @Override
        public void sync() {}

        @Override
        public State prepareSnapshot() {
            return state;
        }

        @Override
        public void saveSnapshot(State view, OutputStream out, StopSignal stop) throws IOException {
            DataOutputStream data = new DataOutputStream(out);
            data.writeLong(view.index);
            data.writeLong(view.sum);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, StopSignal stop) throws IOException {
            DataInputStream data = new DataInputStream(in);
            store(new State(data.readLong(), data.readLong()));
        }
    }
}
