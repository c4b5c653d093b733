package io.flotilla.server;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.NodeHost;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.List;

/** Finds and gives up the groups that have lost all their replicas. */
record LostGroups(ServerParts server) {
    private static final Duration ASK = Duration.ofSeconds(2);

    /** Whether no server has a replica of a group that the view does not list. One that is down and leaving has none. */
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
