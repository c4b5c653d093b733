package io.flotilla.host.placement;

import io.flotilla.GroupState;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Decides which leaving hosts no group needs any more, so that they can be dropped from the configuration. */
final class Departures {
    private final Set<String> droppable = new TreeSet<>();
    private final SortedMap<String, String> kept = new TreeMap<>();

    /** @param registry as it was before {@code view} was taken, so that each of its active groups can be in the view */
    Departures(PlacementConfig config, RegistryState registry, ClusterView view) {
        config.hosts().forEach((id, host) -> {
            if (host.leaving()) {
                droppable.add(id);
            }
        });
        if (droppable.isEmpty()) {
            return;
        }
        SortedSet<Long> led = new TreeSet<>();
        boolean uncommitted = false;
        for (ClusterView.Group group : view.groups()) {
            group.replicas().forEach(replica -> droppable.remove(replica.hostId()));
            if (!group.leader().isEmpty()) {
                led.add(group.groupId());
            }
            // Until the last step of a membership change is committed, the group may still need the members being
            // removed.
            boolean managed = config.manages(group.groupId()) || group.groupId() == Placement.METADATA_GROUP;
            uncommitted |= managed && !group.isMoving() && group.commitIndex() < group.membershipIndex();
        }
        for (RegistryRecord record : registry.groups.values()) {
            if (record.members() != null) {
                record.members().voters().values().stream()
                        .filter(droppable::contains)
                        .forEach(id -> kept.put(id, "group " + record.groupId() + " is being created on it"));
            }
        }
        long unknown = registry.open
                ? registry.inState(GroupState.ACTIVE)
                        .filter(record -> !led.contains(record.groupId()))
                        .count()
                : config.groups()
                        - led.subSet(config.firstGroup(), config.firstGroup() + config.groups())
                                .size();
        for (String id : droppable) {
            String reason =
                    reasonToKeep(unknown, registry.open, view.hosts().getOrDefault(id, ClusterView.Host.UP), led);
            if (reason != null) {
                kept.put(id, reason);
            }
        }
        droppable.removeAll(kept.keySet());
        if (uncommitted) {
            droppable.clear();
        }
    }

    /**
     * Returns why the host cannot be dropped yet, or null. It may hold unreported replicas, and only their leaders know
     * whether those are still members.
     *
     * @param unknown the number of managed groups that have no leader in the view
     */
    private static @Nullable String reasonToKeep(
            long unknown, boolean hasRegistry, ClusterView.Host host, Set<Long> led) {
        if (!host.up()) {
            return unknown == 0
                    ? null
                    : "it is down, and may hold one of " + unknown
                            + " managed groups that have no leader or do not exist; start it once, even on a new disk"
                            + (hasRegistry
                                    ? ", or give up lost groups with Groups.forceDestroy, or on servers with flotilla abandon or"
                                            + " flotilla shards --accept-loss"
                                    : "");
        }
        if (host.stoppedGroups().size() >= ClusterView.Host.MAX_STOPPED_GROUPS) {
            return "it has at least " + ClusterView.Host.MAX_STOPPED_GROUPS + " stopped replicas; start or delete them";
        }
        return host.stoppedGroups().stream()
                .filter(group -> !led.contains(group))
                .findFirst()
                .map(group -> "its replica of group " + group
                        + " is stopped, and the group has no leader; start or delete the replica")
                .orElse(null);
    }

    Set<String> droppableHosts() {
        return droppable;
    }

    /** By leaving host: why the host cannot be dropped, although no known membership includes it. */
    SortedMap<String, String> reasonsToKeep() {
        return kept;
    }
}
