package io.flotilla.fleet;

import io.flotilla.Codec;
import io.flotilla.GroupClient;
import io.flotilla.GroupCodec;
import io.flotilla.TypedStateMachine;
import io.flotilla.statemachine.Command;
import io.flotilla.statemachine.LeaderAware;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.TimedStateMachine;
import java.io.DataInput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * A fleet whose state machines record their calls. Each command sets a timer, and each timer entry fires at most one.
 */
public final class Alarms {
    public static final long NO_TIMER = -1;

    private static final Codec<Long> NUMBER = Codec.of((value, out) -> out.writeLong(value), DataInput::readLong);
    private static final GroupCodec<Long, Long, Long> CODEC = new GroupCodec<>(NUMBER, NUMBER, NUMBER);

    public final Fleet fleet = new Fleet(StateMachineKind.IN_MEMORY);
    /** By log index in group 1: when a timer first fired there, in virtual milliseconds. */
    public final TreeMap<Long, Long> firedMs = new TreeMap<>();
    /** A call whose description starts with this throws on h1. */
    public String failing = "nothing";

    /** Runs in the failing call, before it throws. */
    public Runnable beforeFailure = () -> {};

    public long graceMs;
    public boolean keepsDeadlines;
    public boolean startsTimeAutomatically = true;
    /** Whether snapshots omit the time, as those of a version without timers do. */
    public boolean savesNoTime;

    private final Map<String, List<String>> calls = new TreeMap<>();

    public Alarms() {
        fleet.machines = (host, group) -> StateMachineFactory.inMemory((id, replica) -> new Machine(host));
    }

    /** A command is a delay in milliseconds, and its result is the group time. */
    public GroupClient<Long, Long, Long> client(int host, long group) {
        return GroupClient.of(fleet.host(host), group, CODEC);
    }

    /** Sets a timer in group 1, and returns the virtual time before which it must not fire. */
    public long set(long delayMs) {
        long nowMs = fleet.stage.nowMs();
        fleet.await(client(4, 1).propose(delayMs, Fleet.TIMEOUT));
        return nowMs + delayMs;
    }

    public List<String> calls(String host) {
        return calls.computeIfAbsent(host, key -> new ArrayList<>());
    }

    private final class Machine extends TypedStateMachine<Long, Long, Long> implements TimedStateMachine, LeaderAware {
        private final String host;
        private final PriorityQueue<Long> deadlines = new PriorityQueue<>();
        private long timeMs;

        Machine(String host) {
            super(CODEC);
            this.host = host;
        }

        private void record(String call) {
            calls(host).add(call);
            if (host.equals("h1") && call.startsWith(failing)) {
                beforeFailure.run();
                throw new IllegalStateException("injected");
            }
        }

        @Override
        protected Long apply(Long delayMs, long index) {
            record("command " + appliedEntry().term());
            timeMs = appliedEntry().timeMs();
            if (delayMs != NO_TIMER) {
                deadlines.add(timeMs + delayMs);
            }
            return timeMs;
        }

        @Override
        protected Long query(Long query) {
            return (long) deadlines.size();
        }

        @Override
        public long lastTimeMs() {
            return timeMs;
        }

        @Override
        public long nextDeadlineMs() {
            return deadlines.isEmpty() ? NO_DEADLINE : deadlines.element();
        }

        @Override
        public boolean startsTimeAutomatically() {
            return startsTimeAutomatically;
        }

        @Override
        public long timerGraceMs() {
            return graceMs;
        }

        @Override
        public void onTimer(Command timer) {
            timeMs = timer.timeMs();
            if (nextDeadlineMs() <= timeMs && !keepsDeadlines) {
                deadlines.remove();
                record("fired " + timer.index());
                firedMs.putIfAbsent(timer.index(), fleet.stage.nowMs());
            }
        }

        @Override
        public void onLeaderStart(long term) {
            record("start " + term);
        }

        @Override
        public void onLeaderStop(long term) {
            record("stop " + term);
        }

        @Override
        public void close() {
            record("close");
        }

        @Override
        public void saveSnapshot(OutputStream out, SnapshotFiles files, StopSignal stop) throws IOException {
            DataOutputStream data = new DataOutputStream(out);
            data.writeLong(savesNoTime ? 0 : timeMs);
            for (long deadline : deadlines) {
                data.writeLong(deadline);
            }
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            ByteBuffer data = ByteBuffer.wrap(in.readAllBytes());
            timeMs = data.getLong();
            while (data.hasRemaining()) {
                deadlines.add(data.getLong());
            }
        }
    }
}
