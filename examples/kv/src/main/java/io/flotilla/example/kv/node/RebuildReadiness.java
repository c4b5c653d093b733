package io.flotilla.example.kv.node;

import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.example.kv.cluster.MoveProgress;
import io.flotilla.model.MemberRole;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.Move;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.placement.Planner;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * Keeps a node that has lost its disk unready until placement has rebuilt its replicas as voters. An
 * orchestrator would otherwise stop the next node, and those groups would lose their quorum. Thread safe.
 */
final class RebuildReadiness {
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(2);

    private final NodeHost host;
    private final String self;
    private final AtomicBoolean polling = new AtomicBoolean();

    /** Why the node is not ready. Once empty, it stays empty: later moves do not affect readiness. */
    private volatile String reason = "this node is checking whether it has lost replicas";

    RebuildReadiness(NodeHost host, String self) {
        this.host = host;
        this.self = self;
    }

    /** Why the node is not ready; empty if nothing is left to rebuild. */
    String reason() {
        return reason;
    }

    /** Ends the check, for a node that is a voter of every group. */
    synchronized void skip() {
        reason = "";
    }

    /** Starts a poll of the cluster, unless one is in flight or the check has ended. Does not block. */
    void poll(PlacementConfig config) {
        if (!reason.isEmpty() && polling.compareAndSet(false, true)) {
            var unused = host.placement()
                    .observe(POLL_TIMEOUT)
                    .thenAcceptAsync(view -> updateReasonIfRebuilding(describePending(config, view, self)))
                    .whenComplete((nothing, failure) -> polling.set(false));
        }
    }

    private synchronized void updateReasonIfRebuilding(String pending) {
        reason = reason.isEmpty() ? "" : pending;
    }

    /** Describes the groups that wait for a replica on node {@code self}; empty if there are none. */
    static String describePending(PlacementConfig config, ClusterView view, String self) {
        long reported = view.groups().stream()
                .filter(group -> config.manages(group.groupId()))
                .count();
        if (reported < config.groups()) {
            return "only " + reported + " of " + config.groups()
                    + " groups were reported, so this node may have lost replicas; bring back the nodes that are down";
        }
        Set<Long> planned = Planner.plan(config, view).stream()
                .filter(move -> move.reason() == Move.Reason.REPLICAS
                        && move.to().contains(self)
                        && !move.from().contains(self))
                .map(Move::groupId)
                .collect(Collectors.toSet());
        List<ClusterView.Group> waiting = view.groups().stream()
                .filter(group -> waitsFor(self, group, planned.contains(group.groupId()), config))
                .toList();
        if (waiting.isEmpty()) {
            return "";
        }
        String obstacle = MoveProgress.obstacle(config, waiting);
        return waiting.size() + " groups lack a voter until this node's replicas are rebuilt; stop no other node"
                + (obstacle.isEmpty() ? "" : ". " + obstacle);
    }

    private static boolean waitsFor(String self, ClusterView.Group group, boolean planned, PlacementConfig config) {
        boolean joining = planned;
        int voters = 0;
        for (ClusterView.Replica replica : group.replicas()) {
            boolean own = replica.hostId().equals(self);
            if (own && (replica.lost() || (replica.role() == MemberRole.VOTER && !isStarted(replica)))) {
                return true;
            }
            joining |= own && replica.isJoining();
            voters += replica.role() != MemberRole.LEARNER && !replica.lost() ? 1 : 0;
        }
        // Ignore replicas that move here only for load balancing: their groups keep all voters during the move.
        return joining
                && (group.groupId() == Placement.METADATA_GROUP || voters < wantedVoters(config, group.groupId()));
    }

    private static boolean isStarted(ClusterView.Replica replica) {
        ReplicaRole state = replica.state();
        return state != null && state != ReplicaRole.REMOVED && state != ReplicaRole.WAITING;
    }

    private static long wantedVoters(PlacementConfig config, long groupId) {
        List<String> pinned = config.pins().get(groupId);
        if (pinned != null) {
            return pinned.size();
        }
        return config.replicas() > 0
                ? config.replicas()
                : config.hosts().values().stream()
                        .filter(each -> !each.leaving())
                        .count();
    }
}
