package io.flotilla.codec;

import io.flotilla.LeaderInfo;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.MembershipEdit;
import org.jspecify.annotations.Nullable;

/**
 * An operation that runs on the host of a group's leader, and is not appended to the log. See {@link GroupCallCodec}
 * for its bytes.
 *
 * @param <R> the type of its result
 */
public sealed interface GroupCall<R extends @Nullable Object> {
    /** A linearizable read. The result is the bytes that the state machine returned. */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record Query(byte[] query, boolean lease) implements GroupCall<byte @Nullable []> {}

    /** Asks which replica is the leader. */
    record FindLeader() implements GroupCall<LeaderInfo> {}

    /** A linearizable read of the membership. */
    record ReadMembership() implements GroupCall<MembershipEntry> {}

    /** A membership change. The result is the new membership. */
    record Change(MembershipEdit edit) implements GroupCall<Membership> {}

    /** A leadership transfer to the voter on {@code hostId}, or if that is empty, to {@code replicaId}. */
    record Transfer(long replicaId, String hostId) implements GroupCall<@Nullable Void> {
        /**
         * A special {@code replicaId}, used with a {@code hostId}: the leader refuses the transfer unless the target is
         * responsive.
         */
        public static final long IF_RESPONSIVE = -1;
    }

    /**
     * Starts to use one {@link GroupFeatures feature}. {@code leaseMs} is the lease, for compression
     * the codec (0 none, 1 LZ4), and for application versions the version.
     */
    record UseFeature(long feature, int leaseMs) implements GroupCall<@Nullable Void> {
        /**
         * Asks for {@link GroupFeatures#RUNS}. A leader of release 0.13 would record any single bit without keeping its
         * own release out, but it refuses two bits as malformed.
         */
        public static final long RUNS = GroupFeatures.RUNS | GroupFeatures.SESSIONS;
    }
}
