package io.flotilla.codec;

import io.flotilla.model.MembershipEdit;

/**
 * An operation that runs on the host of a group's leader. It is routed like a proposal, but never appended to the log.
 * See {@link GroupCallCodec} for its bytes.
 */
public sealed interface GroupCall {
    /** The proposal kind that carries a call. No log entry has this kind. */
    byte KIND = 127;

    /** The proposal kind that carries a request to a named host; see {@link io.flotilla.HostCalls}. */
    byte HOST_KIND = 126;

    /** A linearizable read. The answer is the bytes that the state machine returned. */
    @SuppressWarnings("ArrayRecordComponent") // a carrier, never compared
    record Query(byte[] query, boolean lease) implements GroupCall {}

    /** Asks which replica is the leader. */
    record FindLeader() implements GroupCall {}

    /** A linearizable read of the membership. */
    record ReadMembership() implements GroupCall {}

    /** A membership change. */
    record Change(MembershipEdit edit) implements GroupCall {}

    /** A leadership transfer to the voter on {@code hostId}, or if that is empty, to {@code replicaId}. */
    record Transfer(long replicaId, String hostId) implements GroupCall {}

    /** Starts to use one {@link io.flotilla.model.GroupFeatures feature}. {@code leaseMs} applies only to leases. */
    record UseFeature(long feature, int leaseMs) implements GroupCall {}
}
