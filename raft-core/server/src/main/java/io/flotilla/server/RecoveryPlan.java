package io.flotilla.server;

import java.util.List;

/**
 * How a cluster continues after the loss of a quorum; from {@link StoppedServer#planRecovery}. Every survivor derives
 * the same plan from the same {@link Inspection}s. It cannot list a group of which no survivor has a replica.
 * Immutable.
 *
 * @param cluster the text of the cluster's id afterwards. Servers with data and another id are refused
 * @param survivors the inspected servers
 * @param lost the other servers that their memberships name. They can return only with empty directories
 * @param groups the plan for each group, sorted by id
 * @since 0.8
 */
public record RecoveryPlan(String cluster, List<String> survivors, List<String> lost, List<Group> groups) {
    /** What happens to a group. */
    public enum Step {
        /** The survivors have a majority, and so every acknowledged write. */
        KEEP,
        /** It continues from the newest usable log, and loses the writes that this log lacks. */
        REPAIR,
        /**
         * An earlier repair has split its history. It continues as repaired, and loses the writes of the other side.
         */
        CHOOSE,
        /** No survivor has a usable copy. The group stays unavailable, and its copies are kept. */
        UNRECOVERABLE
    }

    /**
     * The plan for one group.
     *
     * @param id the group id
     * @param step what happens to it
     * @param server the survivor with the newest usable log; empty if there is none
     * @param lastTerm the term of that log's last entry, or 0
     * @param lastIndex its index, or 0
     * @param discards the survivors whose copies are deleted once the group's leader has verified its state
     * @param note names the copies that are unusable, or may have writes that the chosen log lacks; otherwise empty
     */
    public record Group(
            long id, Step step, String server, long lastTerm, long lastIndex, List<String> discards, String note) {
        public Group {
            discards = List.copyOf(discards);
        }
    }

    public RecoveryPlan {
        survivors = List.copyOf(survivors);
        lost = List.copyOf(lost);
        groups = List.copyOf(groups);
    }
}
