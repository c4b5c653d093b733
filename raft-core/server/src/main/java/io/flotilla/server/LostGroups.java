package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.TreeSet;

/** Finds and gives up the groups that have lost all their replicas. */
record LostGroups(ServerParts server) {
    private static final Duration ASK = Duration.ofSeconds(2);

    /** A group's replicas vanish this long at most before the registry records its destruction, unless a host fails. */
    static final Duration RECORDING_DELAY = Duration.ofMillis(500);

    /**
     * Whether no server has a replica of a group that the view does not list. One that is down and leaving has none.
     */
    static boolean isNowhere(long groupId, PlacementConfig config, ClusterView view) {
        return view.hosts().keySet().containsAll(config.hosts().keySet())
                && view.hosts().entrySet().stream().allMatch(each -> {
                    PlacementConfig.Host entry = config.hosts().get(each.getKey());
                    List<Long> stopped = each.getValue().stoppedGroups();
                    return each.getValue().up()
                            ? !stopped.contains(groupId) && stopped.size() < ClusterView.Host.MAX_STOPPED_GROUPS
                            : entry != null && entry.leaving();
                });
    }

    /** Throws if a backup could not omit a failed group: it has no data only if no server has a replica of it. */
    static void requireNoFailedData(Map<Long, GroupState> groups, PlacementConfig config, ClusterView view) {
        groups.forEach((id, state) -> {
            if (state == GroupState.FAILED
                    && (view.groups().stream().anyMatch(group -> group.groupId() == id)
                            || !isNowhere(id, config, view))) {
                throw Backup.mayHaveData(id);
            }
        });
    }

    /** Describes the active groups of which no server has a replica. Blocks. */
    List<Problem> search(PlacementConfig config, Duration timeout) {
        SortedMap<Long, GroupState> registry = Await.get(server.host().groups().list(timeout));
        ClusterView view = Await.get(server.host().placement().observe(ASK));
        view.groups().forEach(group -> registry.remove(group.groupId()));
        registry.entrySet()
                .removeIf(each -> each.getValue() != GroupState.ACTIVE || !isNowhere(each.getKey(), config, view));
        if (!registry.isEmpty()) {
            Await.pause(RECORDING_DELAY);
            SortedMap<Long, GroupState> later = Await.get(server.host().groups().list(timeout));
            registry.keySet().removeIf(id -> later.get(id) != GroupState.ACTIVE);
        }
        return describe(registry.keySet());
    }

    List<Problem> describe(Collection<Long> lost) {
        List<Problem> problems = new ArrayList<>();
        NavigableSet<Long> others = new TreeSet<>(lost);
        server.systemGroups().forEach((id, name) -> {
            if (others.remove(id)) {
                problems.add(Problem.ofGroup(
                        ProblemKind.DATA_LOST,
                        id,
                        "no server has a replica of the system group " + name
                                + "; mount the disks that have one, or restore a backup"));
            }
        });
        if (!others.isEmpty()) {
            problems.add(
                    Problem.ofGroup(
                            ProblemKind.DATA_LOST,
                            others.first(),
                            "no server has a replica of " + others.size() + " groups, such as " + others.first()
                                    + "; mount the disks that have"
                                    + " one, restore a backup, or give them up with flotilla abandon, and shards with flotilla shards --accept-loss"));
        }
        return problems;
    }

    /** Blocks. */
    AdminCall.Risk abandon(long id, boolean force, Duration timeout) {
        NodeHost host = server.host();
        if (ReservedGroups.contains(id) || server.resolver().ownFactory(id) != null) {
            throw new FlotillaException.InvalidRequest(
                    "group " + id + " is not a plain group; for a shard, see flotilla"
                            + " shards --accept-loss, and for a system group, restore a backup");
        }
        GroupState state = Await.get(host.groups().state(id, timeout));
        if (state == GroupState.DESTROYED) {
            return new AdminCall.Risk("");
        }
        if (state == GroupState.ABSENT) {
            throw new FlotillaException.InvalidRequest(
                    "there is no group " + id + "; flotilla groups lists the groups");
        }
        PlacementConfig config = server.readConfig(timeout);
        ClusterView view = Await.get(host.placement().observe(ASK));
        // The servers report at different times, and could miss a replica that moves.
        if (view.groups().stream().anyMatch(group -> group.groupId() == id)
                || !isNowhere(id, config, view)
                || Await.get(host.groups().findLeader(id, ASK).handle((leader, silent) -> silent == null))) {
            throw new FlotillaException.InvalidRequest(
                    "group " + id + " may still have a replica; start or remove the servers"
                            + " that are down, and see flotilla recover if a replica is left");
        }
        if (!force) {
            return new AdminCall.Risk("group " + id
                    + " would be destroyed, and its id closed. A backup or an unmounted disk may still have its data");
        }
        Await.get(host.groups().forceDestroy(id, timeout));
        return new AdminCall.Risk("");
    }
}
