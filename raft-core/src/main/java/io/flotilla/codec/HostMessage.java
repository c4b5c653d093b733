package io.flotilla.codec;

import io.flotilla.model.Membership;
import io.flotilla.model.StorePoint;
import org.jspecify.annotations.Nullable;

/** What hosts tell one another about themselves. */
public sealed interface HostMessage {
    /** The sender has durably recorded the receiver's store incarnation. */
    record Pinned(long storeIncarnation) implements HostMessage {}

    /** The sender's process is alive; a new number is a new run of it. */
    record Liveness(long processIncarnation) implements HostMessage {}

    /** The sender's store has come so far, durably. Said on every new connection and then about once a second while the store is written. */
    record StoreAt(StorePoint point) implements HostMessage {}

    /**
     * The sender has another group of that number than the one that the receiver has spoken of, since they were founded with different members.
     *
     * @param groupUid of the sender's group
     * @param hasCommands commands were applied in it
     * @param isAnswer the receiver has said so before of its own
     * @param membership of the sender's group
     */
    record BootstrapConflict(long groupId, long groupUid, boolean hasCommands, boolean isAnswer, Membership membership)
            implements HostMessage {}

    /** A replica of the sender hears nobody of its group: if it was removed, whoever knows that is to tell it. */
    record RemovalQuery(long groupId, long groupUid, long replicaId) implements HostMessage {}

    /** Callers of the sender propose in a group of which it has no replica: the receiver answers with {@link LeaderLookupResponse}. */
    record LeaderLookup(long groupId) implements HostMessage {}

    /**
     * Where a group is, as the sender's replica knows it.
     *
     * @param groupUid of the group; 0 if the sender has no replica that takes part
     * @param leaderHost of the leader's host; empty if none is known
     */
    record LeaderLookupResponse(long groupId, long groupUid, String leaderHost) implements HostMessage {}

    /** The entry that destroys this group is committed. */
    record Destroyed(long groupId, long groupUid) implements HostMessage {}

    /** The sender wants no leaderships, or wants them again. A draining host repeats this about once a second. */
    record Draining(boolean draining) implements HostMessage {}

    /** The sender runs the leader balancer and leads this many groups. */
    record LeaderCount(int leaders) implements HostMessage {}

    /**
     * A step worker of the sender is alive, and so are its replicas except for those that it has named in notices.
     *
     * @param epoch starts at a random value in each process, and rises by one with each notice to the receiver
     * @param notice whether {@code groupId} names a group whose replica on the receiver must wake
     * @param timeoutMs the silence after which the worker counts as lost
     */
    record Pulse(int worker, long epoch, boolean notice, long groupId, int timeoutMs) implements HostMessage {}

    /**
     * A step in the agreement of a leader and a member to rely on each other's pulses. It travels in the same frames as
     * pulses, so it keeps its order with the notices that end the agreement.
     *
     * @param replicaId the sender
     * @param worker the sender's step worker
     * @param epoch of that worker's pulses; the step counts only if no notice is missing
     */
    record Support(Step step, long groupId, long groupUid, long replicaId, long term, int worker, long epoch)
            implements HostMessage {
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
     * Asks whether the sender's store counts as an initial member of a group.
     *
     * @param store the sender's store incarnation
     * @param started true if that replica waits to become active; false if the sender never had it
     */
    record InitialMemberQuery(long groupId, long groupUid, long replicaId, long store, boolean started)
            implements HostMessage {}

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
            implements HostMessage {
        /** The position of a constant is its code on the wire. */
        public enum Verdict {
            /** The sender is an initial member, and counts only this store as that replica. */
            ACCEPTED,
            /** The group counts another store as that replica, or has removed it. */
            REJECTED,
            /** The sender knew another store of the receiver, and has deleted its own replica, so it can never accept. */
            DELETED
        }
    }
}
