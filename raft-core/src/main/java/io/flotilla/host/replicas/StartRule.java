package io.flotilla.host.replicas;

import io.flotilla.config.GroupConfig;

/**
 * Decides whether a host starts a replica, waits for an invitation, or refuses. A replica must never start empty twice
 * on one store, because it would have forgotten its votes.
 */
public final class StartRule {
    /** The reason for a start. */
    public enum Origin {
        /** The application names a replica that should be recorded. */
        RESTART,
        /** The application wants to join a group. */
        JOIN,
        /** The application, or a call of {@code create}, names the initial members. */
        BOOTSTRAP,
        /** As {@link #BOOTSTRAP}, from an exported snapshot. */
        IMPORT,
        /** The registry has assigned an initial member to this store, or another initial member has accepted it. */
        ASSIGNED,
        /** A member of the group has invited this store. */
        INVITATION,
        /** An operator imports a backup while the host is stopped. */
        RESTORE;

        static Origin of(GroupConfig group, boolean imported) {
            if (group.founders() != null) {
                return imported ? IMPORT : BOOTSTRAP;
            }
            return group.replicaId() == GroupConfig.JOINING ? JOIN : RESTART;
        }
    }

    /** The host's records of the group id. */
    public enum Records {
        NONE,
        REPLICA,
        /** The replica to start, or a later one of the same group uid, was deleted here. */
        TOMBSTONE,
        /** Only replicas with a lower id or another group uid were deleted here. */
        EARLIER_TOMBSTONE,
        DESTROYED
    }

    public enum Decision {
        START,
        AWAIT_INVITATION,
        REFUSE_DESTROYED,
        REFUSE_EXISTING,
        REFUSE_REMOVED,
        REFUSE_UNKNOWN,
        REFUSE_UNREGISTERED
    }

    private StartRule() {}

    /** @param needsRegistry whether only the registry may create a group with this id */
    public static Decision decide(Origin origin, Records records, boolean needsRegistry) {
        if (records == Records.DESTROYED) {
            return Decision.REFUSE_DESTROYED;
        }
        if (records == Records.REPLICA) {
            return switch (origin) {
                case RESTART, JOIN, BOOTSTRAP -> Decision.START;
                case IMPORT, ASSIGNED, INVITATION, RESTORE -> Decision.REFUSE_EXISTING;
            };
        }
        Decision asInitialMember = records == Records.NONE ? Decision.START : Decision.REFUSE_REMOVED;
        return switch (origin) {
            case RESTART -> records == Records.NONE ? Decision.REFUSE_UNKNOWN : Decision.REFUSE_REMOVED;
            case JOIN -> Decision.AWAIT_INVITATION;
            case BOOTSTRAP, IMPORT -> needsRegistry ? Decision.REFUSE_UNREGISTERED : asInitialMember;
            case ASSIGNED -> asInitialMember;
            case INVITATION, RESTORE -> records == Records.TOMBSTONE ? Decision.REFUSE_REMOVED : Decision.START;
        };
    }
}
