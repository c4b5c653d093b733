package io.flotilla.sim.fleet.episode;

import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotAbortedException;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;

/** A counter of any kind, whose snapshot code has the fault that {@link SnapshotFaults} gives it. */
final class FragileMachine
        implements StateMachine,
                ConcurrentStateMachine<FragileMachine.State>,
                OnDiskStateMachine<FragileMachine.State> {
    static final String SAVE_FAILURE = "injected failure of a save";

    enum Fault {
        NONE,
        SAVE_THROWS,
        SAVE_HANGS,
        SAVE_TRICKLES,
        RESTORE_THROWS,
        RESTORE_HANGS,
        RESTORE_TRICKLES
    }

    record State(long count, long index) {}

    /** The data that the state machines of all hosts share. The maps are keyed by "host/group", or by host. */
    static final class Shared {
        private final Episode episode;

        private final BiFunction<String, Long, Fault> faults;
        private final Map<String, State> applied = new TreeMap<>();
        private final Map<String, State> synced = new TreeMap<>();
        private final Map<String, Integer> openViews = new TreeMap<>();

        Shared(Episode episode, BiFunction<String, Long, Fault> faults) {
            this.episode = episode;
            this.faults = faults;
        }

        /** The views that were prepared and not passed to {@code saveSnapshot}. */
        int openViews() {
            return openViews.values().stream().mapToInt(Integer::intValue).sum();
        }

        void onCrash(String hostId) {
            openViews.remove(hostId);
        }

        boolean agree(long group, List<String> hostIds) {
            return hostIds.stream()
                            .map(hostId -> applied.get(hostId + "/" + group))
                            .distinct()
                            .count()
                    == 1;
        }
    }

    /** Three chunks, so that a transfer needs a slot. */
    private static final byte[] PADDING = new byte[520 << 10];

    private static final long POLL_MS = 200;

    private final Shared shared;
    private final String hostId;
    private final long group;
    private State state = new State(0, 0);

    private FragileMachine(Shared shared, String hostId, long group) {
        this.shared = shared;
        this.hostId = hostId;
        this.group = group;
    }

    static StateMachineFactory factory(StateMachineKind kind, Shared shared, String hostId) {
        StateMachineFactory.Maker<FragileMachine> maker = (group, replica) -> new FragileMachine(shared, hostId, group);
        return switch (kind) {
            case IN_MEMORY -> StateMachineFactory.inMemory(maker);
            case CONCURRENT -> StateMachineFactory.concurrent(maker);
            case ON_DISK -> StateMachineFactory.onDisk(maker);
        };
    }

    private String key() {
        return hostId + "/" + group;
    }

    private void set(State next) {
        state = next;
        shared.applied.put(key(), next);
    }

    private boolean has(Fault fault) {
        return shared.faults.apply(hostId, group) == fault;
    }

    private void pause() {
        shared.episode.stage.block(hostId, POLL_MS);
    }

    @Override
    public long open(StopSignal stop) {
        set(shared.synced.getOrDefault(key(), state));
        return state.index;
    }

    @Override
    public Result update(Command command) {
        set(new State(state.count + 1, command.index()));
        return Result.of(state.count);
    }

    @Override
    public void update(CommandBatch batch) {
        while (batch.next()) {
            batch.result(update(batch.command()));
        }
    }

    @Override
    public Object lookup(Object query) {
        return state.count;
    }

    @Override
    public void sync() {
        shared.synced.put(key(), state);
    }

    @Override
    public State prepareSnapshot() {
        shared.openViews.merge(hostId, 1, Integer::sum);
        return state;
    }

    @Override
    public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
        saveSnapshot(prepareSnapshot(), out, stop);
    }

    @Override
    public void saveSnapshot(State view, OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
        saveSnapshot(view, out, stop);
    }

    @Override
    public void saveSnapshot(State view, OutputStream out, StopSignal stop) throws Exception {
        shared.openViews.merge(hostId, -1, Integer::sum);
        DataOutputStream data = new DataOutputStream(out);
        data.writeLong(view.count);
        data.writeLong(view.index);
        if (has(Fault.SAVE_THROWS)) {
            switch ((int) shared.episode.numbers.below(4)) {
                case 0 -> throw new IOException(SAVE_FAILURE);
                case 1 -> throw new IllegalStateException(SAVE_FAILURE);
                case 2 -> throw new SnapshotAbortedException(SAVE_FAILURE);
                default -> throw new OutOfMemoryError(SAVE_FAILURE);
            }
        }
        while (has(Fault.SAVE_HANGS)) {
            pause();
        }
        while (has(Fault.SAVE_TRICKLES)) {
            data.write(0);
            pause();
        }
        data.write(PADDING);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
        DataInputStream data = new DataInputStream(in);
        State restored = new State(data.readLong(), data.readLong());
        if (has(Fault.RESTORE_THROWS)) {
            throw new IOException("injected failure of a restore");
        }
        while (has(Fault.RESTORE_HANGS) || (has(Fault.RESTORE_TRICKLES) && data.read() >= 0)) {
            pause();
        }
        set(restored);
    }

    @Override
    public void recoverFromSnapshot(InputStream in, StopSignal stop) throws IOException {
        recoverFromSnapshot(in, List.of(), stop);
        sync();
    }

    @Override
    public void close() {}
}
