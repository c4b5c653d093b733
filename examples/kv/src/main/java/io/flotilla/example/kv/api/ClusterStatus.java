package io.flotilla.example.kv.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of the cluster, as {@code GET /raft/status} returns it.
 *
 * @param node the node that answered
 * @param configVersion 0 while every node holds every group and no configuration is stored
 * @param replicas the replication factor; 0 for every node
 * @param moving groups whose membership is changing
 * @param plannedMoves replica moves and leader transfers that have not started yet
 */
public record ClusterStatus(
        String deployment,
        String node,
        int groups,
        long configVersion,
        int replicas,
        int moving,
        int plannedMoves,
        List<Node> nodes,
        List<Problem> problems) {
    /**
     * One node.
     *
     * @param state up, down, draining, leaving, or outdated for a node that is still starting
     * @param report null if it did not answer
     */
    public record Node(
            String id,
            String address,
            String zone,
            String state,
            int replicas,
            int leaders,
            @Nullable NodeReport report) {}

    /** A problem that needs an operator's attention. {@code severity} is error or warning. */
    public record Problem(String severity, String message, String remedy) {}

    /** One group, as {@code GET /raft/groups} returns it. {@code leader} is empty if it has none. */
    public record Group(long id, String leader, long term, long commitIndex, List<Replica> replicas) {}

    /**
     * One replica.
     *
     * @param state its role in lower case, or down, missing or lost
     * @param move joining, leaving or empty
     * @param lag committed entries that it has not applied; 0 if it is down
     */
    public record Replica(String node, String state, String move, long lag) {}
}
