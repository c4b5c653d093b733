package io.flotilla.example.kv.node;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.store.KvStore;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts this host's recorded replicas, or bootstraps the groups. Later replicas are created through {@link
 * GroupMachines}.
 */
public final class GroupReplicas {
    private static final Logger LOG = LoggerFactory.getLogger(GroupReplicas.class);

    private final KvConfig config;
    private final NodeHost host;
    private final KvStore store;
    private final StateMachineFactory machines;
    /** Groups whose replica could not be started, and why. */
    private final Map<Long, String> faults = new ConcurrentSkipListMap<>();

    public GroupReplicas(KvConfig config, NodeHost host, KvStore store) {
        this.config = config;
        this.host = host;
        this.store = store;
        this.machines = GroupMachines.factory(store);
    }

    /**
     * Starts every replica. Blocks while their state opens. A replica that fails to start affects only its own group.
     *
     * @throws FlotillaException.Unavailable if none can be started
     */
    public void start() {
        Map<Long, Long> recorded = new HashMap<>();
        host.groups().recorded().forEach(replica -> recorded.put(replica.groupId(), replica.replicaId()));
        for (long group = 0; group < config.groups(); group++) {
            try {
                start(group, recorded.getOrDefault(group, 0L));
            } catch (FlotillaException.Unavailable e) {
                if (!host.health().live()) {
                    return; // the host is disabled: stay up, so that /readyz can give the reason
                }
                LOG.error("group {} cannot be started: {}", group, e.getMessage(), e);
                faults.put(group, String.valueOf(e.getMessage()));
                if (faults.size() == config.groups()) {
                    throw e;
                }
            }
        }
    }

    /** @param replicaId of the recorded replica; 0 for none */
    private void start(long group, long replicaId) {
        boolean initial =
                config.isInitialMember() && replicaId <= config.members().size();
        try {
            if (initial) {
                host.startReplica(HostWiring.group(config, group), machines);
            } else if (replicaId != 0) {
                host.startReplica(
                        GroupConfig.restart(group, replicaId)
                                .withElectionTimeoutMs(config.cluster().electionTimeoutMs()),
                        machines);
            }
        } catch (FlotillaException.InvalidRequest e) {
            if (initial && replicaId != 0) {
                throw e; // the settings conflict with the replica's stored record
            }
            // The group has removed this host, and may have added it again meanwhile.
            LOG.debug("group {} is not started here: {}", group, e.getMessage());
        }
    }

    /**
     * Restarts a quarantined replica with a new state machine. Blocks while the state machine opens.
     *
     * @throws FlotillaException.InvalidRequest if the replica has not failed
     */
    void resume(long group) {
        for (GroupInfo running : host.info().groups()) {
            if (running.groupId() == group && !running.role().equals("quarantined")) {
                throw new FlotillaException.InvalidRequest(
                        "the replica of group " + group + " on this host is not quarantined: " + running.status());
            }
        }
        host.groups().resume(group).join();
        host.startReplica(group, machines);
        faults.remove(group);
    }

    /** Whether the disk of the state machines is full. */
    boolean isDiskFull() {
        return store.isFull();
    }

    /** Returns why groups could not be started, with a trailing space; empty if all started. */
    String faults() {
        return faults.entrySet().stream()
                .map(fault -> "group " + fault.getKey() + " cannot be started: " + fault.getValue() + ". ")
                .collect(Collectors.joining());
    }
}
