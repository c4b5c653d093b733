package io.flotilla.sim.fleet;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.config.GroupConfig;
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

    boolean isDue(FleetHost host) {
        return cluster.nowMs() >= dueAtMs.getOrDefault(host.id, Long.MAX_VALUE)
                && !group.copies.wasEverOn(host.id)
                && host.info(group.id) == null;
    }

    /** Whether every initial member has stored a replica, and none of them still waits for its first leader. */
    boolean isComplete() {
        return members.values().stream().allMatch(group.copies::wasEverOn)
                && members.keySet().stream().noneMatch(group.copies::awaitsFirstLeader);
    }

    GroupConfig config(FleetHost host) {
        long replicaId = new ArrayList<>(members.values()).indexOf(host.id) + 1L;
        return host.application.settings(GroupConfig.founding(group.id, replicaId, members));
    }

    /** A wiped host counts as an initial member only if the others knew its new store when they created their replicas,
     * and still have those. */
    boolean mayReject(FleetHost host, long replicaId) {
        return host.wasWiped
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
