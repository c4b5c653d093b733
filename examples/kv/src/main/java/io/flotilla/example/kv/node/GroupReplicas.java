package io.flotilla.example.kv.node;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.store.KvStateMachine;
import io.flotilla.example.kv.store.KvStore;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.statemachine.StateMachineFactory;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts this host's replica of each group. When a group removes the replica, deletes its data and waits to be added
 * again.
 */
public final class GroupReplicas implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GroupReplicas.class);
    private static final long ROUND_MS = 250;

    /** Never makes a machine: a start with it fails in one way where a replica is on record, and in another where none is. */
    private static final StateMachineFactory NONE = StateMachineFactory.onDisk((groupId, replicaId) -> {
        throw new IllegalStateException("only asked whether there is a replica");
    });

    private final KvConfig config;
    private final NodeHost host;
    private final KvStore store;
    private final StateMachineFactory machines;
    /** Groups that have removed this host since it was started. */
    private final Set<Long> removed = new ConcurrentSkipListSet<>();
    /** Those of them whose replica has stopped, and whose record may not be gone yet. */
    private final Set<Long> stopped = new ConcurrentSkipListSet<>();

    /** Groups whose replica could not be started, and why. */
    private final Map<Long, String> faults = new ConcurrentSkipListMap<>();

    private final ScheduledExecutorService rounds;

    public GroupReplicas(KvConfig config, NodeHost host, KvStore store) {
        this.config = config;
        this.host = host;
        this.store = store;
        this.machines = StateMachineFactory.onDisk((groupId, replicaId) -> new KvStateMachine(store, groupId));
        this.rounds = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, "kv-replicas");
            thread.setDaemon(true);
            return thread;
        });
    }

    /**
     * Starts every replica. Blocks while their state opens. One that cannot be started costs its own group only.
     *
     * @throws FlotillaException.Unavailable if none can be started
     */
    public void start() throws KvStoreException {
        for (long group = 0; group < config.groups(); group++) {
            try {
                if (config.isFounder()) {
                    startFounder(group);
                } else {
                    startMember(group);
                }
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
        var unused = rounds.scheduleWithFixedDelay(this::round, 0, ROUND_MS, TimeUnit.MILLISECONDS);
    }

    /**
     * Lets this host's replica of a group take part again that failed, with a new state machine. Blocks while that opens.
     *
     * @throws FlotillaException.InvalidRequest if it has not failed
     */
    void resume(long group) {
        for (GroupInfo running : host.info().groups()) {
            if (running.groupId() == group && !running.role().equals("quarantined")) {
                throw new FlotillaException.InvalidRequest(
                        "the replica of group " + group + " on this host is not quarantined: " + running.status());
            }
        }
        host.resume(group).join();
        host.startReplica(group, machines);
        faults.remove(group);
    }

    /** How many groups have removed this host and not taken it in again. */
    int removedCount() {
        return removed.size();
    }

    /** True while the disk of their state is full. */
    boolean isDiskFull() {
        return store.isFull();
    }

    /** Why groups could not be started, in words that end with a space; empty if all were. */
    String faults() {
        return faults.entrySet().stream()
                .map(fault -> "group " + fault.getKey() + " cannot be started: " + fault.getValue() + ". ")
                .collect(Collectors.joining());
    }

    @Override
    public void close() {
        rounds.shutdownNow();
    }

    private void startFounder(long group) throws KvStoreException {
        try {
            host.startReplica(HostWiring.group(config, group), machines);
        } catch (FlotillaException.InvalidRequest e) {
            startMember(group); // the group has removed the founding replica, and perhaps has another one here
            if (replicaOf(group) > 0 && replicaOf(group) <= config.members().size()) {
                throw e; // it has not: the settings contradict the record
            }
        }
    }

    /** Starts the replica that is on record; where there is none, waits for the group to make this host a member. */
    private void startMember(long group) throws KvStoreException {
        try {
            host.startReplica(group, machines);
        } catch (FlotillaException.InvalidRequest e) {
            store.forget(group);
            host.startReplica(GroupConfig.joining(group), machines);
        }
    }

    private long replicaOf(long group) {
        try {
            return host.info(group).replicaId();
        } catch (FlotillaException.UnknownGroup e) {
            return 0;
        }
    }

    /** True until the note that a group has removed its replica here is durable. */
    private boolean isRecorded(long group) {
        try {
            host.startReplica(group, NONE);
            return true;
        } catch (FlotillaException.InvalidRequest e) {
            return false;
        } catch (FlotillaException.Unavailable e) {
            return true;
        }
    }

    private void round() {
        try {
            List<GroupInfo> groups = host.info().groups();
            for (GroupInfo group : groups) {
                if (group.role().equals("removed")) {
                    leave(group);
                } else if (group.membership().contains(group.replicaId())) {
                    removed.remove(group.groupId());
                }
            }
            for (Long group : List.copyOf(stopped)) {
                if (!isRecorded(group)) {
                    stopped.remove(group);
                    startMember(group);
                }
            }
        } catch (KvStoreException | FlotillaException e) {
            LOG.warn("cannot clean up removed replicas, will retry: {}", e.getMessage());
        }
    }

    private void leave(GroupInfo group) {
        if (removed.isEmpty()) {
            LOG.warn(
                    "this host was removed from group {}; deleting the local data of removed replicas",
                    group.groupId());
        }
        removed.add(group.groupId());
        if (removed.size() == config.groups()) {
            LOG.warn("this host was removed from all {} groups and can be stopped", config.groups());
        }
        var unused = host.stopReplica(group.groupId()).thenRun(() -> stopped.add(group.groupId()));
    }
}
