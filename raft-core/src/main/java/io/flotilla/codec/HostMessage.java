package io.flotilla.codec;

import io.flotilla.model.Membership;
import io.flotilla.model.internal.StorePoint;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A host-level message, which is not addressed to a replica. */
public sealed interface HostMessage {
    /** A message for the step worker that owns a group. */
    sealed interface ForGroup extends HostMessage {
        long groupId();
    }

    /** The sender has durably recorded the receiver's store incarnation. */
    record Pinned(long storeIncarnation) implements HostMessage {}

    /** The sender's process is alive. A new incarnation means that it has restarted. */
    record Liveness(long processIncarnation) implements HostMessage {}

    /**
     * The durable position of the sender's store. Sent on every new connection, and about once a second while the
     * store is written.
     */
    record StoreAt(StorePoint point) implements HostMessage {}

    /**
     * The sender and the receiver have different groups with this id, because they were bootstrapped with different
     * members.
     *
     * @param groupUid the uid of the sender's group
     * @param hasCommands whether the sender's group has applied commands
     * @param isAnswer whether this replies to the receiver's own report
     * @param membership of the sender's group
     */
    record BootstrapConflict(long groupId, long groupUid, boolean hasCommands, boolean isAnswer, Membership membership)
            implements ForGroup {}

    /**
     * Asks whether a replica was removed, because it gets no messages from its group. If the receiver knows of the
     * removal, it replies with a removal notice.
     */
    record RemovalQuery(long groupId, long groupUid, long replicaId) implements ForGroup {}

    /**
     * Asks for the leader of a group of which the sender has no replica. The response is a {@link
     * LeaderLookupResponse}.
     */
    record LeaderLookup(long groupId) implements ForGroup {}

    /**
     * The leader of a group, as known to the sender's replica.
     *
     * @param groupUid the uid of the group; 0 if the sender has no active replica
     * @param leaderHost the leader's host id; empty if unknown
     */
    record LeaderLookupResponse(long groupId, long groupUid, String leaderHost) implements ForGroup {}

    /** A server that the sender is connected to, which the receiver of a {@link LeaderLookupResponse} may not know. */
    record Referral(String hostId, String address) implements HostMessage {}

    /** The destruction of this group is committed, in its own log or in the registry. */
    record Destroyed(long groupId, long groupUid) implements HostMessage {
        /** Stands for every group with this id, including one that was restored from a backup. */
        public static final long ANY_UID = 0;
    }

    /** The sender's process is closing, and its store has no replica and no tombstone. */
    record Leaving(long processIncarnation) implements HostMessage {}

    /**
     * The sender has started or stopped draining. A draining host wants no leaderships, and repeats this message
     * about once a second.
     */
    record Draining(boolean draining) implements HostMessage {}

    /** The sender runs the leader balancer and leads this many groups. */
    record LeaderCount(int leaders) implements HostMessage {}

    /**
     * How well the sender works. Sent once a second while it writes its log or has a flag set.
     *
     * @param flushNs the usual duration of a write to its log store
     * @param commitNs how long a commit would take if it were the leader; 0 if unknown
     * @param slow whether that is persistently much longer than on its peers
     * @param lagging whether one of its state machines has been behind for several seconds
     * @param blocked whether its log store is full or stalled
     */
    record Condition(long flushNs, long commitNs, boolean slow, boolean lagging, boolean blocked)
            implements HostMessage {}

    /**
     * The space on the sender's fullest state disk. Sent while that is within a few GiB of its reserve: at least once a
     * second, and up to ten times.
     *
     * @param freeBytes without the bytes that its state machines have yet to write
     * @param isReserveOpen whether the operator lets all commands use the reserve
     */
    record StateDisk(long freeBytes, long reserveBytes, boolean isReserveOpen) implements HostMessage {}

    /**
     * The members of the sender's groups that leaders should avoid. Sent once a second while the sender or one of its
     * peers has any.
     *
     * @param down the peers that the sender does not hear now
     * @param unstable the peers whose link has just been down, or keeps failing
     * @param restarting the peers whose process keeps failing
     */
    record BadLinks(List<String> down, List<String> unstable, List<String> restarting) implements HostMessage {
        /** The limit on the size of each list. */
        public static final int MAX_HOSTS = 255;

        public BadLinks {
            down = List.copyOf(down);
            unstable = List.copyOf(unstable);
            restarting = List.copyOf(restarting);
        }

        List<List<String>> lists() {
            return List.of(down, unstable, restarting);
        }
    }

    /**
     * A heartbeat for one step worker of the sender and all its replicas. A notice is a pulse that names a group, and
     * excludes that group from the heartbeat.
     *
     * @param epoch starts at a random value in each process, and rises by one with each notice to the receiver
     * @param notice whether {@code groupId} names a group whose replica on the receiver must wake
     * @param timeoutMs the time without a pulse after which the worker counts as lost
     */
    record Pulse(int worker, long epoch, boolean notice, long groupId, int timeoutMs) implements HostMessage {}

    /**
     * A message by which a leader and a member agree to replace their group's heartbeats with {@link Pulse pulses}. It
     * travels in the same frames as pulses, so it keeps its order with the notices that end the agreement.
     *
     * @param replicaId the sender
     * @param worker the sender's step worker
     * @param epoch the epoch of that worker's pulses; a receiver that has missed a notice ignores offers and
     *     acceptances
     */
    record Support(Step step, long groupId, long groupUid, long replicaId, long term, int worker, long epoch)
            implements ForGroup {
        /** The leader offers, a member accepts, or a member asks for heartbeats again. */
        public enum Step {
            OFFER,
            ACCEPT,
            WITHDRAW
        }
    }

    /**
     * The feature bits of a third host, as far as the sender knows them.
     *
     * @param store the store incarnation in the handshake that announced them; 0 if unknown
     * @param opening how often that store had been opened then, which orders the reports; 0 if unknown
     */
    record PeerFeatures(String hostId, long store, long opening, long features) implements HostMessage {}

    /**
     * Asks whether the sender, with its current store, is accepted as an initial member of a group.
     *
     * @param store the sender's store incarnation
     * @param started true if that replica waits to become active; false if the sender never had it
     */
    record InitialMemberQuery(long groupId, long groupUid, long replicaId, long store, boolean started)
            implements ForGroup {}

    /**
     * Answers an {@link InitialMemberQuery}, and repeats its ids.
     *
     * @param initialMembers the group's initial membership if the receiver may start the replica now; otherwise null
     */
    record InitialMemberAnswer(
            long groupId,
            long groupUid,
            long replicaId,
            long store,
            Verdict verdict,
            @Nullable Membership initialMembers)
            implements ForGroup {
        /** The position of a constant is its code on the wire. */
        public enum Verdict {
            /** The sender is an initial member, and accepts the asking replica only with this store. */
            ACCEPTED,
            /** The group has recorded another store incarnation for the asking replica, or has removed the replica. */
            REJECTED,
            /**
             * The sender can never accept: it knew the receiver under another store incarnation, and has deleted its
             * own replica.
             */
            DELETED
        }
    }

    /** A message of the checks at the bootstrap of a group. */
    sealed interface Bootstrap extends HostMessage {}

    /** Asks for a {@link GroupList}, once the receiver has persisted the sender's {@code store}. */
    record GroupListQuery(long store) implements Bootstrap {}

    /** As {@link Pinned}, with the sender's groups of which the receiver is not known to be an initial member. */
    record GroupList(long store, GroupIdRanges groups) implements Bootstrap {}

    /**
     * Asks for the receiver's replicas of groups that the sender is about to bootstrap.
     *
     * @param worker the sender's step worker
     */
    record BootstrapQuery(int worker, long id, List<Group> groups) implements Bootstrap {
        /** The longest answer to this many fits in a frame. */
        public static final int MAX_GROUPS = 512;

        public record Group(long groupId, long groupUid) {}
    }

    /**
     * Answers a {@link BootstrapQuery}, and repeats its worker and id.
     *
     * @param groups the sender's replicas of those groups that have another uid, or have run
     */
    record BootstrapAnswer(int worker, long id, List<Known> groups) implements Bootstrap {
        /**
         * @param hasRun whether the replica's log shows that its group has had a leader
         * @param members the group's voters, as text for an error; empty if the uid is the one asked about
         */
        public record Known(long groupId, long groupUid, boolean hasRun, String members) {
            static final int MAX_TEXT_BYTES = 1024;

            public Known {
                members = Text.truncate(Text.printable(members), MAX_TEXT_BYTES);
            }
        }
    }
}
