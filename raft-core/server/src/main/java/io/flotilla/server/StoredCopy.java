package io.flotilla.server;

import io.flotilla.LogOutline;
import io.flotilla.host.offline.OfflineRecords;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * One survivor's replica of a group, as a recovery plan sees it.
 *
 * @param missedRecovery whether its server has not run under a plan that another survivor has run under
 */
record StoredCopy(Inspection owner, Inspection.Replica log, boolean missedRecovery) {
    static final Comparator<StoredCopy> BY_LOG = Comparator.<StoredCopy>comparingLong(copy -> copy.log.lastTerm())
            .thenComparingLong(copy -> copy.log.lastIndex());

    String server() {
        return owner.server();
    }

    /** Why the group cannot continue from this copy alone; empty if it can. */
    String flaw() {
        return log.problem().isEmpty() ? log.obstacle() : log.problem();
    }

    boolean isUsable() {
        return flaw().isEmpty() || differs();
    }

    /** A copy that differs from its group is usable, but is the last choice. */
    boolean differs() {
        return flaw().equals(OfflineRecords.DIFFERS);
    }

    /** Whether the replica may keep its membership. A server that was rolled back may have lost votes and entries. */
    boolean mayStay() {
        return !log.superseded() && !owner.disabled();
    }

    boolean canVote() {
        return mayStay() && log.problem().isEmpty() && Objects.requireNonNullElse(log.canRun(), true);
    }

    boolean is(Inspection.Voter voter) {
        return voter.replicaId() == log.replicaId()
                && voter.server().equals(server())
                && (voter.store() == 0 || voter.store() == owner.store());
    }

    /** An empty log belongs to every history. */
    boolean sharesHistory(StoredCopy other) {
        return log.lastTerm() == 0 || log.history() == other.log.history();
    }

    /**
     * Whether the log is empty, and the other copy's membership lacks this replica. A history that is given up may have
     * added it. No leader would ever contact it, or report its removal.
     */
    boolean isEmptyAndUnknownTo(StoredCopy other) {
        if (log.lastTerm() != 0 || other.log.lastTerm() == 0) {
            return false;
        }
        return (!other.log.members().contains(server())
                || other.log.quorums().stream()
                        .flatMap(List::stream)
                        .anyMatch(voter -> voter.server().equals(server()) && voter.replicaId() != log.replicaId()));
    }

    /** The last entry that both logs are known to have; 0 if their outlines do not tell. */
    long lastSharedIndex(StoredCopy other) {
        LogOutline own = log.outline();
        LogOutline theirs = other.log.outline();
        return own == null || theirs == null ? 0 : own.lastSharedIndex(theirs);
    }

    /** False only if this log is known to have no command that the other lacks. */
    boolean hasWritesBeyond(StoredCopy other) {
        LogOutline own = log.outline();
        return own == null || own.lastCommandIndex() > lastSharedIndex(other);
    }

    /** Compares only the servers, because {@code equals} would compare all their replicas. */
    boolean isOneOf(Iterable<StoredCopy> copies) {
        for (StoredCopy each : copies) {
            if (each.server().equals(server())) {
                return true;
            }
        }
        return false;
    }
}
