package io.flotilla.server;

import java.util.List;

/**
 * One group, according to its leader, or else to the replica with the newest membership.
 *
 * @param id the group id
 * @param leader the leader's server; empty if no server has reported that it leads
 * @param term its current Raft term
 * @param commitIndex the last log entry that is known to be committed
 * @param replicas empty if the registry lists the group, and no server that answered has a replica
 */
public record GroupStatus(long id, String leader, long term, long commitIndex, List<Replica> replicas) {
    public GroupStatus {
        replicas = List.copyOf(replicas);
    }

    /**
     * One member.
     *
     * @param server the id of its server
     * @param state as {@link io.flotilla.placement.GroupCondition#stateOf}, such as "follower", "lost" or "down"
     * @param move "joining", "leaving" or empty
     * @param lag the committed entries that it has not applied
     * @param problem why it makes no progress, or that it is damaged; empty if nothing is known
     */
    public record Replica(String server, String state, String move, long lag, String problem) {}

    /** Whether it has no leader, and its voters that are not quarantined are no majority. */
    boolean isStoppedByQuarantine() {
        List<Replica> voters =
                replicas.stream().filter(each -> !each.move().equals("joining")).toList();
        long quarantined = voters.stream()
                .filter(each -> each.state().equals("quarantined"))
                .count();
        return leader.isEmpty() && quarantined > 0 && 2 * quarantined >= voters.size();
    }
}
