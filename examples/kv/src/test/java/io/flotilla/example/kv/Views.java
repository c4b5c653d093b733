package io.flotilla.example.kv;

import io.flotilla.ReplicaRole;
import io.flotilla.model.MemberRole;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Builds what the nodes n1 to n4 report about a cluster with one group of three replicas. */
public final class Views {
    public static final PlacementConfig CONFIG =
            PlacementConfig.of(0, 1, 3, forEachNode(new PlacementConfig.Host("", "", false)));

    /** {@link #CONFIG} with {@code maxMoves} 0. */
    public static final PlacementConfig PAUSED =
            CONFIG.withBalancing(new PlacementConfig.Balancing(0, 1, 1, Duration.ZERO));

    private Views() {}

    private static <T> SortedMap<String, T> forEachNode(T value) {
        return new TreeMap<>(Map.of("n1", value, "n2", value, "n3", value, "n4", value));
    }

    /** The group has the leader n1, the follower n2, and the given members. */
    public static ClusterView with(ClusterView.Replica... others) {
        List<ClusterView.Replica> replicas =
                new ArrayList<>(List.of(voter("n1", ReplicaRole.LEADER), voter("n2", ReplicaRole.FOLLOWER)));
        replicas.addAll(List.of(others));
        return new ClusterView(
                forEachNode(ClusterView.Host.UP), List.of(new ClusterView.Group(0, "n1", 2, 1, 9, replicas)));
    }

    public static ClusterView.Replica voter(String node, @Nullable ReplicaRole state) {
        return new ClusterView.Replica(
                node, MemberRole.VOTER, MemberRole.VOTER, false, state, 9, "", Duration.ZERO, ClusterView.Damage.NONE);
    }

    public static ClusterView.Replica lost(String node) {
        return new ClusterView.Replica(
                node, MemberRole.VOTER, MemberRole.VOTER, true, null, 0, "", Duration.ZERO, ClusterView.Damage.NONE);
    }

    public static ClusterView.Replica leaving(String node) {
        return new ClusterView.Replica(
                node,
                MemberRole.VOTER,
                MemberRole.LEAVING,
                false,
                ReplicaRole.FOLLOWER,
                9,
                "",
                Duration.ZERO,
                ClusterView.Damage.NONE);
    }

    public static ClusterView.Replica joining(String node, String problem) {
        return new ClusterView.Replica(
                node,
                MemberRole.LEARNER,
                MemberRole.VOTER,
                false,
                ReplicaRole.LEARNER,
                0,
                problem,
                Duration.ZERO,
                ClusterView.Damage.NONE);
    }
}
