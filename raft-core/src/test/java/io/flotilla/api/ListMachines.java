package io.flotilla.api;

import io.flotilla.codec.RequestCodec;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.OnDiskStateMachine;
import io.flotilla.statemachine.Result;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachine;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StorageFullException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The state machines of one group on one host, and the disk that outlives them. The state is the list of applied
 * command ids, so a lost, repeated or reordered command is visible. Also detects instances that overlap.
 */
final class ListMachines {
    /** The query for the whole list. Any query other than this and a {@link ByteQuery} throws. */
    static final String QUERY = "ids";

    static final int HEADER_BYTES = 2 * Integer.BYTES;

    /** The queries that can be sent to another host. */
    enum ByteQuery {
        IDS,
        NULL_ANSWER,
        OVERSIZED_ANSWER,
        OBJECT_ANSWER;

        byte[] bytes() {
            return name().getBytes(StandardCharsets.UTF_8);
        }
    }

    private record State(List<Integer> ids, long index) {}

    private static final State EMPTY = new State(List.of(), 0);

    private final StateMachineKind kind;
    /** Synced state by replica id. */
    private final Map<Long, State> disk = new TreeMap<>();
    /** Collected instead of thrown, because the engine catches exceptions from user code. */
    final List<String> violations = new ArrayList<>();

    boolean failUpdates;
    boolean failSnapshots;
    int recoveries;
    int saves;
    private @Nullable Machine current;

    ListMachines(StateMachineKind kind) {
        this.kind = kind;
    }

    static byte[] command(int id, int commandBytes, int resultBytes) {
        return ByteBuffer.allocate(commandBytes).putInt(id).putInt(resultBytes).array();
    }

    static byte @Nullable [] resultData(int id, int resultBytes) {
        byte[] data = new byte[resultBytes];
        Arrays.fill(data, (byte) id);
        return resultBytes == 0 ? null : data;
    }

    static List<Integer> ids(@Nullable Object answer) {
        if (answer instanceof byte[] bytes) {
            return IntStream.range(0, bytes.length / Integer.BYTES)
                    .mapToObj(ByteBuffer.wrap(bytes).asIntBuffer()::get)
                    .toList();
        }
        return ((State) Objects.requireNonNull(answer)).ids;
    }

    StateMachineFactory factory() {
        return switch (kind) {
            case IN_MEMORY -> StateMachineFactory.inMemory((group, replica) -> create(replica));
            case CONCURRENT -> StateMachineFactory.concurrent((group, replica) -> create(replica));
            case ON_DISK -> StateMachineFactory.onDisk((group, replica) -> create(replica));
        };
    }

    private Machine create(long replicaId) {
        if (current != null) {
            violations.add("replica " + replicaId + " got a new state machine before the previous one was closed");
        }
        current = new Machine(replicaId);
        return current;
    }

    boolean isOpen() {
        return current != null;
    }

    boolean hasStoredState() {
        return !disk.isEmpty();
    }

    void deleteState(long replicaId) {
        if (current != null) {
            violations.add("the state of replica " + replicaId + " was deleted while a state machine was open");
        }
        disk.remove(replicaId);
    }

    /** Drops the open instance and its unsynced state. */
    void crash() {
        current = null;
    }

    private final class Machine implements StateMachine, ConcurrentStateMachine<State>, OnDiskStateMachine<State> {
        private final long replicaId;
        private State state;

        Machine(long replicaId) {
            this.replicaId = replicaId;
            this.state = disk.getOrDefault(replicaId, EMPTY);
        }

        @Override
        public long open(StopSignal stop) {
            return state.index;
        }

        @Override
        public Result update(Command command) {
            checkCurrent("update");
            if (failUpdates) {
                throw new IllegalStateException("injected update failure");
            }
            int id = command.buffer().getInt(command.offset(), ByteOrder.BIG_ENDIAN);
            int resultBytes = command.buffer().getInt(command.offset() + Integer.BYTES, ByteOrder.BIG_ENDIAN);
            List<Integer> ids = new ArrayList<>(state.ids);
            ids.add(id);
            state = new State(ids, command.index());
            return new Result(ids.size(), resultData(id, resultBytes));
        }

        @Override
        public void update(CommandBatch batch) {
            while (batch.next()) {
                batch.result(update(batch.command()));
            }
        }

        @Override
        public @Nullable Object lookup(Object query) {
            if (current != this) {
                throw new IllegalStateException("the state machine is closed");
            }
            if (query instanceof byte[] bytes) {
                return switch (ByteQuery.valueOf(new String(bytes, StandardCharsets.UTF_8))) {
                    case IDS -> {
                        ByteBuffer answer = ByteBuffer.allocate(state.ids.size() * Integer.BYTES);
                        state.ids.forEach(answer::putInt);
                        yield answer.array();
                    }
                    case NULL_ANSWER -> null;
                    case OVERSIZED_ANSWER -> new byte[RequestCodec.MAX_RESULT_BYTES + 1];
                    case OBJECT_ANSWER -> state;
                };
            }
            if (!query.equals(QUERY)) {
                throw new IllegalArgumentException("unknown query " + query);
            }
            return state;
        }

        @Override
        public void sync() {
            checkCurrent("sync");
            disk.put(replicaId, state);
        }

        @Override
        public State prepareSnapshot() {
            checkCurrent("prepareSnapshot");
            return state;
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
            saveSnapshot(state, out, stop);
        }

        @Override
        public void saveSnapshot(State saved, OutputStream out, SnapshotFiles files, StopSignal stop) throws Exception {
            saveSnapshot(saved, out, stop);
        }

        @Override
        public void saveSnapshot(State saved, OutputStream out, StopSignal stop) throws Exception {
            checkCurrent("saveSnapshot");
            if (failSnapshots) {
                throw new StorageFullException("injected full disk", new IOException("no space"));
            }
            DataOutputStream data = new DataOutputStream(out);
            data.writeInt(saved.ids.size());
            for (int id : saved.ids) {
                data.writeInt(id);
            }
            data.writeLong(saved.index);
            saves++;
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            checkCurrent("recoverFromSnapshot");
            DataInputStream data = new DataInputStream(in);
            List<Integer> ids = new ArrayList<>();
            for (int left = data.readInt(); left > 0; left--) {
                ids.add(data.readInt());
            }
            state = new State(ids, data.readLong());
            recoveries++;
        }

        @Override
        public void recoverFromSnapshot(InputStream in, StopSignal stop) throws IOException {
            recoverFromSnapshot(in, List.of(), stop);
            sync();
        }

        @Override
        public void close() {
            checkCurrent("close");
            current = null;
        }

        private void checkCurrent(String call) {
            if (current != this) {
                violations.add(call + " was called on a closed or replaced state machine of replica " + replicaId);
            }
        }
    }
}
