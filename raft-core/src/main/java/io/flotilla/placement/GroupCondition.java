package io.flotilla.placement;

import io.flotilla.ReplicaRole;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * What can be wrong with a group in a {@link ClusterView}, the most severe first. A status page adds its own remedies.
 */
public enum GroupCondition {
    /** A majority of the voters is up with its data, but none has reported that it leads. */
    ELECTING("have no leader, or one that did not answer"),
    /** Too few voters have answered. The others may only be cut off from the host that has asked. */
    NO_QUORUM("have no leader"),
    /** Too many voters are known to have lost their data. */
    LOST_QUORUM("have no leader, and have lost their majority with its disks"),
    /** A replica has failed, and waits to be resumed or rebuilt. */
    QUARANTINED("have a quarantined replica"),
    /** A host that is up does not run its replica, and no move explains that. */
    MISSING_REPLICA("have a replica that its host does not run"),
    /** A member's host has come back with another disk. */
    LOST_REPLICA("have lost a replica with its disk"),
    /** A replica that is not moving has more than 10,000 committed entries to apply. */
    LAGGING("have a lagging replica");

    private static final long LAGGING_ENTRIES = 10_000;
    private static final int NAMED_GROUPS = 8;

    private final String text;

    GroupCondition(String text) {
        this.text = text;
    }

    /** Whether a group in this condition serves no requests. */
    public boolean isLeaderless() {
        return compareTo(LOST_QUORUM) <= 0;
    }

    /**
     * Says which of the groups are in this condition, such as "2 of 8 groups have no leader: 3, 5"; empty if none is.
     *
     * @param groups give a group that no host has reported an entry without replicas; all hosts then count as voters
     * @param isAlive whether a host is up, or is known to be only too slow to answer
     */
    public Optional<String> describe(List<ClusterView.Group> groups, ClusterView view, Predicate<String> isAlive) {
        List<String> ids = groups.stream()
                .filter(group -> holds(group, view, isAlive))
                .map(group -> Long.toString(group.groupId()))
                .toList();
        return ids.isEmpty()
                ? Optional.empty()
                : Optional.of(ids.size() + " of " + groups.size() + " groups " + text + ": "
                        + String.join(", ", ids.subList(0, Math.min(NAMED_GROUPS, ids.size())))
                        + (ids.size() > NAMED_GROUPS ? ", ..." : ""));
    }

    /** Whether one group is in this condition; the parameters are those of {@link #describe}. */
    public boolean holds(ClusterView.Group group, ClusterView view, Predicate<String> isAlive) {
        if (isLeaderless()) {
            return group.leader().isEmpty() && this == ofLeaderless(group, view, isAlive);
        }
        return group.replicas().stream().anyMatch(replica -> switch (this) {
            case QUARANTINED -> replica.state() == ReplicaRole.QUARANTINED;
            case MISSING_REPLICA ->
                !replica.isMoving() && stateOf(replica, view).equals("missing");
            case LOST_REPLICA -> stateOf(replica, view).equals("lost");
            default -> !replica.isMoving() && lagOf(replica, group) > LAGGING_ENTRIES;
        });
    }

    /** A replica's {@link ReplicaRole} in lower case; or "lost", "missing" if its host is up without it, or "down". */
    public static String stateOf(ClusterView.Replica replica, ClusterView view) {
        ReplicaRole role = replica.state();
        ClusterView.Host host = view.hosts().get(replica.hostId());
        if (role != null) {
            return role.name().toLowerCase(Locale.ROOT);
        }
        return replica.lost() ? "lost" : host != null && host.up() ? "missing" : "down";
    }

    /** The committed entries that a replica has not applied; 0 if it has not reported. */
    public static long lagOf(ClusterView.Replica replica, ClusterView.Group group) {
        return replica.state() == null ? 0 : Math.max(0, group.commitIndex() - replica.appliedIndex());
    }

    private static GroupCondition ofLeaderless(ClusterView.Group group, ClusterView view, Predicate<String> isAlive) {
        if (group.replicas().isEmpty()) {
            long alive = view.hosts().keySet().stream().filter(isAlive).count();
            return 2 * alive > view.hosts().size() ? ELECTING : NO_QUORUM;
        }
        List<ClusterView.Replica> voters = new ArrayList<>(group.replicas());
        voters.removeIf(ClusterView.Replica::isJoining);
        int all = voters.size();
        voters.removeIf(replica -> stateOf(replica, view).equals("lost"));
        if (2 * voters.size() <= all) {
            return LOST_QUORUM;
        }
        voters.removeIf(replica -> !isAlive.test(replica.hostId()) || replica.state() == ReplicaRole.REMOVED);
        return 2 * voters.size() > all ? ELECTING : NO_QUORUM;
    }
}
