package io.flotilla.host.placement;

import io.flotilla.host.replicas.Copies;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.Move;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.placement.Planner;
import java.util.List;
import java.util.function.Predicate;

/**
 * Describes replica moves for operators, from a {@link ClusterView}: whether they are in progress, and what blocks
 * them. The texts may change.
 */
public final class MoveProgress {
    /** The obstacle while {@link #isPaused} holds. */
    public static final String PAUSED = "new moves are paused; set balancing.maxMoves above 0 in the configuration";

    private MoveProgress() {}

    /** Whether the configuration lets no move start. */
    public static boolean isPaused(PlacementConfig config) {
        return config.balancing().maxMoves() == 0;
    }

    /**
     * Finds the first group whose membership change is blocked, and returns the cause and remedy; empty if none is
     * blocked.
     */
    public static String obstacle(List<ClusterView.Group> groups) {
        return groups.stream()
                .map(group -> obstacle(group))
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** As {@link #obstacle(List)}, for all groups that have a leader and are changing their members. */
    public static String obstacle(ClusterView view) {
        return obstacle(view.groups().stream()
                .filter(group -> group.isMoving() && !group.leader().isEmpty())
                .toList());
    }

    /**
     * Like {@link #obstacle(List)}, but if no group is blocked, also reports when the configuration has paused moves.
     */
    public static String obstacle(PlacementConfig config, List<ClusterView.Group> groups) {
        String obstacle = obstacle(groups);
        return obstacle.isEmpty() && isPaused(config) ? PAUSED : obstacle;
    }

    private static String obstacle(ClusterView.Group group) {
        String name = group.groupId() == Placement.METADATA_GROUP ? "the metadata group" : "group " + group.groupId();
        if (group.leader().isEmpty()) {
            return name + " has no leader; bring back a majority of its hosts";
        }
        if (!group.leaderProblem().isEmpty()) {
            return name + " waits for its leader " + group.leader() + ": " + group.leaderProblem() + "; fix that host";
        }
        for (ClusterView.Replica replica : group.replicas()) {
            if (replica.isJoining() && !replica.problem().isEmpty()) {
                return name + " waits for " + replica.hostId() + ": " + replica.problem()
                        + "; if this lasts, fix or remove that host";
            }
            if (replica.isJoining() && replica.state() == null) {
                return name + " waits for " + replica.hostId()
                        + ", which reports no replica of it; check that the host is up";
            }
        }
        return "";
    }

    /** Describes the moves away from a host that is leaving. */
    public static String describeLeaving(PlacementConfig config, ClusterView view, String host) {
        List<ClusterView.Group> held =
                groupsWith(view, replica -> replica.hostId().equals(host));
        if (held.isEmpty()) {
            return "no group reports a replica on it; waiting for the metadata group to remove it from the configuration"
                    + "; if this lasts, the cluster's status says why";
        }
        String left = "it is still a member of " + held.size() + " groups; ";
        String obstacle = obstacle(config, held);
        long moving = held.stream().filter(ClusterView.Group::isMoving).count();
        if (moving == 0
                && obstacle.isEmpty()
                && !isPlanned(config, view, host)
                && view.groups().stream().noneMatch(ClusterView.Group::isMoving)) {
            return left
                    + "no other host can take its replicas; bring back the hosts that are down, free disk space or add a host"
                    + Copies.describeUnfit(held.stream()
                            .flatMap(group -> group.unfitHosts().stream())
                            .distinct()
                            .sorted()
                            .toList());
        }
        return left + progress(moving, obstacle);
    }

    /** Describes the moves to a host that is joining; empty if none is in progress or planned. */
    public static String describeJoining(PlacementConfig config, ClusterView view, String host) {
        List<ClusterView.Group> changing =
                groupsWith(view, replica -> replica.hostId().equals(host) && (replica.isMoving() || replica.lost()));
        if (changing.isEmpty() && !isPlanned(config, view, host)) {
            return "";
        }
        return progress(changing.stream().filter(ClusterView.Group::isMoving).count(), obstacle(config, changing));
    }

    private static String progress(long moving, String obstacle) {
        String state = moving == 0 ? "no move has started yet" : moving + " moves have started";
        return obstacle.isEmpty() ? state : state + "; " + obstacle;
    }

    private static boolean isPlanned(PlacementConfig config, ClusterView view, String host) {
        return Planner.plan(config, view).stream()
                .anyMatch(move -> move.reason() != Move.Reason.LEADER
                        && move.changedHosts().contains(host));
    }

    private static List<ClusterView.Group> groupsWith(ClusterView view, Predicate<ClusterView.Replica> condition) {
        return view.groups().stream()
                .filter(group -> group.replicas().stream().anyMatch(condition))
                .toList();
    }
}
