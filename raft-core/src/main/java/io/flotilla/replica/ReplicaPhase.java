package io.flotilla.replica;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The phase of a group's replica on one host, from its record to its deletion. The architecture page has the diagram.
 *
 * <p>One owner holds the phase at a time. From {@link #STARTING} to {@link #REMOVED} that is the step worker, which
 * publishes it in the {@link ReplicaHandle}. Otherwise it is the host's {@code ReplicaSlots}, whose {@code phaseOf}
 * covers both. Each owner asserts {@link #mayBecome}.
 *
 * <p>On the step worker, {@code Lifecycle} enters the phases of a start, {@code SnapshotInstaller} those of an
 * installation, and {@code Replica} those of a failure while it runs. {@code StatusPublisher} derives {@link #RUNNING}
 * and {@link #AWAITING_UPGRADE} from the replica's state.
 */
public enum ReplicaPhase {
    /** The host has no replica of the group. It may have a tombstone. */
    ABSENT,
    /** The replica is recorded, and is not started. */
    STOPPED,
    /** The host waits for a leader to add it to the group. */
    AWAITING_INVITATION,
    /** The state machine is being opened. */
    OPENING,
    /** The step worker has been given the replica, and makes its first writes durable. */
    STARTING,
    /** An initial member waits for the others to accept its log store. */
    AWAITING_MEMBERS,
    /** An initial member asks the others whether they have another group with its id. */
    CHECKING,
    /** The replica runs the protocol, and applies entries. */
    RUNNING,
    /** The replica votes and appends, while a new state machine restores a snapshot. */
    INSTALLING,
    /** The replica votes and appends, but the group requires a newer application. */
    AWAITING_UPGRADE,
    /** The replica is disabled until its next start. */
    FAILED,
    /** The replica is disabled by its own failure, until it is resumed or rebuilt. */
    QUARANTINED,
    /** The replica is no longer a member, or its group was destroyed. */
    REMOVED,
    /** The state machine is being released, or the replica's data is being deleted. */
    STOPPING;

    /** Whether a replica in this phase may enter {@code next}. It may always stay in its phase. */
    public boolean mayBecome(ReplicaPhase next) {
        return next == this || successors().contains(next);
    }

    private Set<ReplicaPhase> successors() {
        return switch (this) {
            case ABSENT -> EnumSet.of(AWAITING_INVITATION, OPENING, STOPPING);
            case STOPPED -> EnumSet.of(OPENING, STOPPING);
            case AWAITING_INVITATION -> EnumSet.of(OPENING, STOPPING);
            case OPENING -> EnumSet.of(STARTING, AWAITING_INVITATION, ABSENT, STOPPED, STOPPING);
            case STARTING -> endOr(AWAITING_MEMBERS, CHECKING, RUNNING, INSTALLING, AWAITING_UPGRADE, QUARANTINED);
            case AWAITING_MEMBERS -> endOr(CHECKING, RUNNING, INSTALLING);
            case CHECKING -> endOr(RUNNING, INSTALLING);
            case RUNNING -> endOr(INSTALLING, AWAITING_UPGRADE);
            case INSTALLING -> endOr(STARTING, AWAITING_UPGRADE);
            case FAILED -> endOr(QUARANTINED);
            case AWAITING_UPGRADE, QUARANTINED, REMOVED -> endOr();
            case STOPPING -> EnumSet.of(STOPPED, ABSENT);
        };
    }

    /** A replica on a step worker can always fail, be removed or be stopped. */
    private static Set<ReplicaPhase> endOr(ReplicaPhase... others) {
        Set<ReplicaPhase> all = EnumSet.of(FAILED, REMOVED, STOPPING);
        all.addAll(List.of(others));
        return all;
    }
}
