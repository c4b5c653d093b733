package io.flotilla.placement;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A group while a plan is computed. */
final class PlannedGroup {
    final ClusterView.Group observed;
    /** The hosts of the group's planned voters. */
    final List<PlannedHost> hosts = new ArrayList<>();
    /**
     * The hosts whose replica is deleted or cannot join. Such a host gets a new replica only after the old replica has
     * left the group.
     */
    final List<PlannedHost> barred = new ArrayList<>(0);
    /** The most urgent reason for which the plan changes the group; null if it is unchanged. */
    Move.@Nullable Reason reason;

    String leader;

    private final boolean counted;

    PlannedGroup(ClusterView.Group observed, boolean counted) {
        this.counted = counted;
        this.observed = observed;
        this.leader = observed.leader();
    }

    /** Whether the group's replicas count towards the load of hosts. */
    boolean isCounted() {
        return counted;
    }

    void add(PlannedHost host) {
        hosts.add(host);
        host.load += isCounted() ? 1 : 0;
    }

    void remove(PlannedHost host) {
        hosts.remove(host);
        host.load -= isCounted() ? 1 : 0;
    }

    /** Whether the group's replica on that host works, or a new replica there can be expected to work. */
    boolean worksOn(PlannedHost host) {
        for (ClusterView.Replica replica : observed.replicas()) {
            if (replica.hostId().equals(host.id)
                    && !replica.lost()
                    && !replica.problem().isEmpty()) {
                return false;
            }
        }
        return host.state.up();
    }

    /** The damage of the group's replica on that host. A new replica has none. */
    ClusterView.Damage damageOn(PlannedHost host) {
        for (ClusterView.Replica replica : observed.replicas()) {
            if (replica.hostId().equals(host.id) && !replica.lost()) {
                return replica.damage();
            }
        }
        return ClusterView.Damage.NONE;
    }

    boolean isSoundOn(PlannedHost host) {
        return damageOn(host) == ClusterView.Damage.NONE;
    }

    /** Whether {@code host} has no more links to the group's members that are down, or bad, than {@code other}. */
    boolean reachesAsMany(PlannedHost host, PlannedHost other) {
        // A bad link between the two is no tie, because the reports on their other links may be in flight.
        boolean acrossBadLink =
                !host.id.equals(other.id) && other.state.badLinks().contains(host.id);
        return !acrossBadLink
                && countMembers(host.state.downLinks()) <= countMembers(other.state.downLinks())
                && countMembers(host.state.badLinks()) <= countMembers(other.state.badLinks());
    }

    private long countMembers(List<String> bad) {
        return bad.isEmpty()
                ? 0
                : observed.replicas().stream()
                        .filter(replica -> bad.contains(replica.hostId()))
                        .count();
    }

    void markChanged(Move.Reason why) {
        reason = reason == null ? why : reason;
    }

    /** The number of the group's replicas in the zone of that host. */
    int replicasInZoneOf(PlannedHost host) {
        int count = 0;
        for (int i = 0; i < hosts.size(); i++) {
            count += hosts.get(i).zone == host.zone ? 1 : 0;
        }
        return count;
    }

    /** Whether a replica can move without making the spread over zones worse. */
    boolean canMove(PlannedHost from, PlannedHost to) {
        return (from.zone == to.zone || replicasInZoneOf(to) < replicasInZoneOf(from)) && canAdd(to);
    }

    boolean canAdd(PlannedHost host) {
        return !hosts.contains(host)
                && !barred.contains(host)
                && !observed.unfitHosts().contains(host.id);
    }
}
