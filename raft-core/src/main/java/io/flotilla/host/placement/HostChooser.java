package io.flotilla.host.placement;

import io.flotilla.host.calls.Deadline;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.agrona.collections.LongHashSet;

/** Chooses the initial members of new groups by the planner's rules: pins, then zones, then load. Thread safe. */
final class HostChooser {
    /** The highest application version that a group of the cluster requires. */
    final int requiredVersion;

    private final PlacementConfig config;
    private final Map<String, ClusterView.Host> states;
    private final Map<String, Long> stores;
    private final Map<String, Integer> replicaCounts = new TreeMap<>();
    private final Map<String, Integer> leaderCounts = new TreeMap<>();
    /** The groups that have a replica on some host. The registry may not have recorded all of them yet. */
    private final LongHashSet existing = new LongHashSet();

    /** @param stores the store incarnations of the hosts that may be chosen */
    HostChooser(PlacementConfig config, ClusterView view, Map<String, Long> stores, int requiredVersion) {
        this.requiredVersion = requiredVersion;
        this.config = config;
        this.states = view.hosts();
        this.stores = stores;
        states.values().forEach(host -> existing.addAll(host.stoppedGroups()));
        for (ClusterView.Group group : view.groups()) {
            existing.add(group.groupId());
            if (config.countsAsLoad(group.groupId())) {
                group.replicas().forEach(replica -> replicaCounts.merge(replica.hostId(), 1, Integer::sum));
                leaderCounts.merge(group.leader(), 1, Integer::sum);
            }
        }
    }

    long configVersion() {
        return config.version();
    }

    /**
     * Returns the members of a new group, and counts them as load. Chooses an unusable host only if no other is left.
     *
     * @param isConnected whether a host is connected now, with that store incarnation
     * @throws io.flotilla.FlotillaException if the usable hosts would not form a quorum, or the group exists
     */
    synchronized Membership choose(long groupId, BiPredicate<String, Long> isConnected) {
        if (existing.contains(groupId)) {
            throw Deadline.notYet("a host has a replica of group " + groupId + " that is not in the registry yet");
        }
        List<String> pin = config.pins().get(groupId);
        List<String> candidates =
                new ArrayList<>(pin != null ? pin : config.hosts().keySet());
        candidates.removeIf(id -> host(id).leaving());
        int wanted = config.replicasOf(groupId);
        int load = config.countsAsLoad(groupId) ? 1 : 0;
        candidates.retainAll(stores.keySet());
        List<String> usable = candidates.stream()
                .filter(id -> state(id).acceptsReplicas() && isConnected.test(id, stores.getOrDefault(id, 0L)))
                .toList();
        if (2 * usable.size() <= wanted) {
            throw Deadline.notYet(
                    "too few hosts: a group of " + wanted + " replicas needs " + (wanted / 2 + 1) + ", but only "
                            + usable + " can take a replica; start more hosts, or free disk space on the others");
        }
        List<String> chosen = new ArrayList<>();
        while (chosen.size() < wanted && !candidates.isEmpty()) {
            String best = Collections.min(
                    candidates,
                    Comparator.<String, Boolean>comparing(id -> !usable.contains(id))
                            .thenComparingLong(id -> countInZoneOf(id, chosen))
                            .thenComparingInt(id -> replicaCounts.getOrDefault(id, 0)));
            candidates.remove(best);
            chosen.add(best);
            replicaCounts.merge(best, load, Integer::sum);
        }
        String leader = Collections.min(
                chosen,
                Comparator.<String, Boolean>comparing(
                                id -> !usable.contains(id) || !state(id).acceptsLeaders())
                        .thenComparingInt(id -> leaderCounts.getOrDefault(id, 0)));
        leaderCounts.merge(leader, load, Integer::sum);
        Collections.sort(chosen);
        // The member at this position starts the first election.
        Collections.swap(chosen, chosen.indexOf(leader), Math.floorMod(groupId, chosen.size()));
        SortedMap<Long, Member> members = new TreeMap<>();
        chosen.forEach(id -> members.put(
                members.size() + 1L, Member.of(id, MemberRole.VOTER).withStore(stores.getOrDefault(id, 0L))));
        return Membership.of(members, new TreeSet<>(), members.size());
    }

    private long countInZoneOf(String hostId, List<String> chosen) {
        String zone = host(hostId).zone();
        return zone.isEmpty()
                ? 0
                : chosen.stream().filter(id -> host(id).zone().equals(zone)).count();
    }

    private PlacementConfig.Host host(String hostId) {
        return Objects.requireNonNull(config.hosts().get(hostId));
    }

    private ClusterView.Host state(String hostId) {
        return Objects.requireNonNull(states.get(hostId));
    }
}
