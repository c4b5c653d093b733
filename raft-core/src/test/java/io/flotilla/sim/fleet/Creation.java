package io.flotilla.sim.fleet;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.codec.StoredRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.placement.Placement;
import io.flotilla.sim.check.Invariant;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Starts the initial members of a group, each at its own time, and again if a crash has undone the start. */
final class Creation {
    final SortedMap<Long, String> members = new TreeMap<>();
    /** By host: when its operator starts the replica. */
    final Map<String, Long> dueAtMs = new TreeMap<>();
    /** The exported snapshot that the group starts from; null if it starts empty. */
    @Nullable
    Path snapshot;

    /** By initial member: the hosts that it was connected to when it created its replica. */
    private final Map<String, Set<String>> connected = new TreeMap<>();

    /** Whether the registry chooses the members. They are then unknown until a host stores a replica. */
    boolean byRegistry;
    /** Whether a call of {@code create} has succeeded. */
    boolean acknowledged;
    /** The uid of the first stored replica; 0 before there is one. */
    private long groupUid;

    private final Cluster cluster;
    private final GroupModel group;

    Creation(Cluster cluster, GroupModel group, List<FleetHost> hosts) {
        this.cluster = cluster;
        this.group = group;
        for (FleetHost host : hosts) {
            members.put(members.size() + 1L, host.id);
            dueAtMs.put(host.id, 0L);
        }
    }

    /**
     * Leaves the creation to concurrent callers of {@code create}. No new call is made once a host has stored a
     * replica.
     */
    void useCreateCalls(Calls calls) {
        byRegistry = cluster.hasRegistry;
        members.clear();
        if (!byRegistry) {
            dueAtMs.keySet().forEach(hostId -> members.put(members.size() + 1L, hostId));
        }
        dueAtMs.clear();
        callUntilBegun(calls);
    }

    private void callUntilBegun(Calls calls) {
        if (groupUid != 0
                || (byRegistry
                        && !cluster.group(Placement.METADATA_GROUP).copies.isRecoverable())) {
            return;
        }
        for (FleetHost caller : cluster.sample(cluster.hosts, 2)) {
            calls.<@Nullable Void>operate(
                    caller,
                    (byRegistry ? "create " : "createOnHosts ") + group,
                    cluster.numbers.pick(20, 2500),
                    (node, timeout) -> byRegistry
                            ? node.groups().create(group.id, timeout)
                            : node.groups().create(group.id, members.values(), timeout),
                    done -> {
                        acknowledged = true;
                        cluster.require(
                                group.copies.committed() != null,
                                Invariant.CREATED_ONCE,
                                () -> group + " is acknowledged before a quorum has stored it");
                    });
        }
        cluster.after(3000, () -> callUntilBegun(calls));
    }

    void onStored(StoredRecord.GroupRecord replica) {
        cluster.require(
                groupUid == 0 || groupUid == replica.groupUid(),
                Invariant.CREATED_ONCE,
                () -> group + " was created on " + members + ", and again as " + replica);
        groupUid = replica.groupUid();
        if (members.isEmpty()) {
            members.putAll(replica.initialMembership().voters());
        }
    }

    /** Whether the host is an initial member, or may have been chosen as one. */
    boolean mayInclude(FleetHost host) {
        return members.isEmpty() || members.containsValue(host.id);
    }

    boolean isDue(FleetHost host) {
        return cluster.nowMs() >= dueAtMs.getOrDefault(host.id, Long.MAX_VALUE)
                && !group.copies.wasEverOn(host.id)
                && host.info(group.id) == null;
    }

    /** Whether every initial member has stored a replica, and none of them still waits for its first leader. */
    boolean isComplete() {
        return !members.isEmpty()
                && members.values().stream().allMatch(group.copies::wasEverOn)
                && members.keySet().stream().noneMatch(group.copies::awaitsFirstLeader);
    }

    GroupConfig config(FleetHost host) {
        long replicaId = new ArrayList<>(members.values()).indexOf(host.id) + 1L;
        return host.application.settings(GroupConfig.founding(group.id, replicaId, members));
    }

    /** A wiped host counts as an initial member only if the others knew its new store when they created their replicas,
     * and still have those. */
    boolean mayReject(FleetHost host, long replicaId) {
        return !byRegistry
                && host.wasWiped
                && host.id.equals(members.get(replicaId))
                && members.values().stream()
                        .anyMatch(other -> !other.equals(host.id)
                                && (!connected.getOrDefault(other, Set.of()).contains(host.id)
                                        || group.copies.wasRemovedFrom(other)));
    }

    void start(FleetHost host, NodeHost node) {
        Set<String> peers = new TreeSet<>();
        for (FleetHost peer : cluster.hosts) {
            if (cluster.world
                    .network()
                    .areConnected(List.of(cluster.world.host(host.number), cluster.world.host(peer.number)))) {
                peers.add(peer.id);
            }
        }
        connected.put(host.id, peers);
        try {
            if (snapshot == null) {
                node.startReplica(config(host), host.application.machines(group.id));
            } else {
                node.groups().importSnapshot(config(host), snapshot, host.application.machines(group.id));
                cluster.reach("snapshot imported");
            }
        } catch (FlotillaException e) {
            cluster.log(host + " cannot create " + group + ": " + e.getMessage());
        }
    }
}
