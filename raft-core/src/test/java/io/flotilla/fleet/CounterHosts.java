package io.flotilla.fleet;

import io.flotilla.NodeHost;
import io.flotilla.ReplicaResolver;
import io.flotilla.StateHash;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.placement.Placement;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.CommandBatch;
import io.flotilla.statemachine.ConcurrentStateMachine;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.SnapshotFiles;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StopSignal;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Simulated hosts that restart their own replicas. By default, each group is a counter whose calls take a set time. */
public abstract class CounterHosts implements AutoCloseable {
    public final Stage stage;
    /** By host: the fixed duration of an update, such as that of an fsync. */
    public final Map<String, Long> batchMs = new TreeMap<>();
    /** By group: the duration of each command or lookup. */
    public final Map<Long, Long> callMs = new TreeMap<>();

    /** By host: the factory of its state machines. Replace it before the first host opens. */
    public Function<String, StateMachineFactory> machines =
            hostId -> StateMachineFactory.concurrent((group, replica) -> new Counter(hostId, group));

    /** Adjusts the settings of each host that opens. */
    public Consumer<NodeHostConfig.Builder> settings = config -> {};

    protected CounterHosts(Stage stage, boolean placement) {
        this.stage = stage;
        stage.configure((hostId, config) ->
                settings.accept(config.resolver(new Resolver(hostId)).placement(placement)));
    }

    /** Opens a host, and starts the replicas that it has stored. */
    public NodeHost open(String hostId) {
        NodeHost host = stage.start(hostId);
        var failures =
                host.groups().startAll(group -> group == Placement.METADATA_GROUP ? null : factoryOf(hostId, group));
        require(failures.isEmpty(), () -> hostId + " cannot start " + failures);
        return host;
    }

    /** As {@link #open}, by the host's number. */
    public void start(int number) {
        open("h" + number);
    }

    public NodeHost host(long number) {
        return stage.host("h" + number);
    }

    /** Fails the test with the message of {@code violation}, unless the condition holds. */
    public void require(boolean holds, Supplier<String> violation) {
        if (!holds) {
            throw new AssertionError(violation.get());
        }
    }

    @Override
    public void close() {
        stage.world().end();
    }

    /** Starts the initial members of a group, with replica ids from 1, and passes each host to {@code onStarted}. */
    protected void bootstrap(long groupId, List<String> hostIds, Consumer<NodeHost> onStarted) {
        Map<Long, String> members = new TreeMap<>();
        hostIds.forEach(hostId -> members.put(members.size() + 1L, hostId));
        members.forEach((id, hostId) -> {
            stage.host(hostId).startReplica(GroupConfig.founding(groupId, id, members), factoryOf(hostId, groupId));
            onStarted.accept(stage.host(hostId));
        });
    }

    protected StateMachineFactory factoryOf(String hostId, long groupId) {
        return machines.apply(hostId);
    }

    /** Runs when a host deletes the state of a replica. */
    protected void onDeleteState(String hostId, long groupId) {}

    private final class Resolver implements ReplicaResolver {
        private final String hostId;

        Resolver(String hostId) {
            this.hostId = hostId;
        }

        @Override
        public StateMachineFactory factory(long groupId) {
            return factoryOf(hostId, groupId);
        }

        @Override
        public void deleteState(long groupId, long replicaId) {
            onDeleteState(hostId, groupId);
        }
    }

    private final class Counter implements ConcurrentStateMachine<Long> {
        private final String hostId;
        private final long groupId;
        private long count;

        Counter(String hostId, long groupId) {
            this.hostId = hostId;
            this.groupId = groupId;
        }

        @Override
        public void update(CommandBatch batch) {
            stage.block(hostId, batchMs.getOrDefault(hostId, 0L) + batch.count() * callMs.getOrDefault(groupId, 0L));
            while (batch.next()) {
                batch.result(++count);
            }
        }

        @Override
        public Object lookup(Object query) {
            stage.block(hostId, callMs.getOrDefault(groupId, 0L));
            return StateHash.QUERY.equals(query)
                    ? ByteBuffer.allocate(Long.BYTES).putLong(count).array()
                    : count;
        }

        @Override
        public Long prepareSnapshot() {
            return count;
        }

        @Override
        public void saveSnapshot(Long context, OutputStream out, SnapshotFiles files, StopSignal stop)
                throws IOException {
            new DataOutputStream(out).writeLong(context);
        }

        @Override
        public void recoverFromSnapshot(InputStream in, List<SnapshotFile> files, StopSignal stop) throws IOException {
            count = new DataInputStream(in).readLong();
        }
    }
}
