package io.flotilla.server;

import java.util.List;

/**
 * The state of a cluster, as one server has found it by asking the others. Its texts come from the servers, so remove
 * control characters before you show them. Counts of groups and replicas leave out the two reserved groups.
 *
 * @param answeredBy the server that has asked
 * @param replicas the configured copies of each group; 0 before the first configuration, or for one on every server
 * @param groups the groups that the registry lists or a server has reported
 * @param leaderless those of them for which no server has reported that it leads
 * @param moving the groups whose members are changing
 * @param plannedMoves the moves of replicas that placement has yet to start
 * @param requiredVersion the application version that all groups must require
 * @param problems what is wrong with the cluster or its groups, with remedies. Each server has its own list
 * @since 0.7
 */
public record ClusterStatus(
        String deployment,
        String answeredBy,
        int replicas,
        int groups,
        int leaderless,
        int moving,
        int plannedMoves,
        int requiredVersion,
        List<Server> servers,
        List<String> problems) {
    public ClusterStatus {
        servers = List.copyOf(servers);
        problems = List.copyOf(problems);
    }

    /** Whether every server is up and ready, and neither they nor the cluster have a problem. */
    public boolean isHealthy() {
        return problems.isEmpty()
                && servers.stream()
                        .allMatch(server -> server.up && server.report.ready && server.report.problems.isEmpty());
    }

    /**
     * One server.
     *
     * @param up whether it has answered; otherwise {@code report} is {@link Report#NONE}
     * @param leaving whether it is being removed, or is not in the configuration
     * @param replicas the groups of which it is a member
     * @param leaders the groups that it leads
     * @param maxLag the most committed entries that one of its replicas has not applied
     * @param moves how far its joining or leaving has come, and what blocks it; empty if it does neither
     */
    public record Server(
            String id,
            String address,
            String zone,
            boolean up,
            boolean leaving,
            int replicas,
            int leaders,
            long maxLag,
            String moves,
            Report report) {}

    /**
     * What a server says about itself.
     *
     * @param release the version of Flotilla
     * @param applicationVersion the highest that its build can apply
     * @param requiredVersion the required version that it has last read
     * @param groupsBelowVersion its replicas whose group does not require that version yet
     * @param logFreeBytes the free space on the disk of its directory; -1 if unknown
     * @param stateFreeBytes the same for its state directory
     * @param problems its first problems and warnings
     */
    public record Report(
            boolean ready,
            boolean draining,
            String release,
            int applicationVersion,
            int requiredVersion,
            int groupsBelowVersion,
            long logFreeBytes,
            long stateFreeBytes,
            List<String> problems) {
        /** Stands for a server that has not answered. */
        public static final Report NONE = new Report(false, false, "", 0, 0, 0, -1, -1, List.of());

        public Report {
            problems = List.copyOf(problems);
        }
    }
}
