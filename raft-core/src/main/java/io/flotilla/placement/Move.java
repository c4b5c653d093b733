package io.flotilla.placement;

import java.util.List;
import java.util.stream.Stream;

/**
 * One planned change of a group.
 *
 * @param membershipIndex the membership that the plan is based on
 * @param from the hosts of the intact voters, or of the leader for {@link Reason#LEADER}
 * @param to the hosts of the voters, or of the leader, after the move
 */
public record Move(long groupId, long membershipIndex, Reason reason, List<String> from, List<String> to) {
    /** Why a group changes, the most urgent reason first. */
    public enum Reason {
        /** The group has too few or too many replicas, or a replica on a host that is leaving, dead or wiped. */
        REPLICAS,
        /** The group is not on the hosts that it is pinned to, or could be spread over more zones. */
        CONSTRAINT,
        /** Hosts have different numbers of replicas. */
        BALANCE,
        /** Hosts lead different numbers of groups. */
        LEADER
    }

    public Move {
        from = List.copyOf(from);
        to = List.copyOf(to);
    }

    /** Returns the hosts that are in only one of {@code from} and {@code to}. */
    public List<String> changedHosts() {
        return Stream.concat(from.stream(), to.stream())
                .filter(host -> from.contains(host) != to.contains(host))
                .toList();
    }
}
