package io.flotilla.fleet;

import io.flotilla.NodeHost;
import io.flotilla.ReplicaResolver;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.placement.Placement;
import io.flotilla.sim.Stage;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;

/** Simulated hosts that restart their own replicas. By default, each group is a counter whose calls take a set time. */
public abstract class CounterHosts extends Rig {
    /** By host: the fixed duration of an update, such as that of an fsync. */
    public final Map<String, Long> batchMs = new TreeMap<>();
    /** By group: the duration of each command or lookup. */
    public final Map<Long, Long> callMs = new TreeMap<>();

    /** By host: the factory of its state machines. Replace it before the first host opens. */
    public Function<String, StateMachineFactory> machines = hostId -> StateMachineFactory.concurrent(
            (group, replica) -> counter(hostId, group).newConcurrentMachine());

    /** Adjusts the settings of each host that opens. */
    public Consumer<NodeHostConfig.Builder> settings = config -> {};

    protected CounterHosts(Stage stage, boolean placement, long waitMs) {
        super(stage, waitMs);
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

    /** Starts the initial members of a group, with replica ids from 1, and passes each host to {@code onStarted}. */
    protected void bootstrap(long groupId, List<String> hostIds, Consumer<NodeHost> onStarted) {
        Map<Long, String> members = membersOn(hostIds);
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

    private HostCounter counter(String hostId, long groupId) {
        HostCounter counter = new HostCounter(StateMachineKind.CONCURRENT, 0);
        counter.beforeBatch = commands ->
                stage.block(hostId, batchMs.getOrDefault(hostId, 0L) + commands * callMs.getOrDefault(groupId, 0L));
        counter.beforeLookup = () -> stage.block(hostId, callMs.getOrDefault(groupId, 0L));
        return counter;
    }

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
}
