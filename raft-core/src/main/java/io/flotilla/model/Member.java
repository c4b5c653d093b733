package io.flotilla.model;

/**
 * One replica in a group's membership.
 *
 * @param hostId the replica's host; empty only for a leaving voter in a version 1 membership, which records just its id
 * @param address the host's address when the entry was created; empty if unknown
 * @param storeIncarnation the incarnation of the host's log store, or 0 if unknown. Messages sent as this replica from
 *     another incarnation are ignored
 * @param role the current role; {@link MemberRole#LEAVING} if the replica is only in the outgoing configuration
 * @param target the role after the pending membership change; equal to {@code role} if there is none
 * @param witness whether the replica stores no payloads. This is fixed for the replica's lifetime, even while it joins
 *     or leaves
 */
public record Member(
        String hostId, String address, long storeIncarnation, MemberRole role, MemberRole target, boolean witness) {
    /** Sets {@code witness} if either role is {@link MemberRole#WITNESS}. */
    public Member {
        witness |= role == MemberRole.WITNESS || target == MemberRole.WITNESS;
    }

    /** Creates a member that is a witness only if one of its roles says so. */
    public Member(String hostId, String address, long storeIncarnation, MemberRole role, MemberRole target) {
        this(hostId, address, storeIncarnation, role, target, false);
    }

    /** Returns a member with no known address or store incarnation, and no pending change. */
    public static Member of(String hostId, MemberRole role) {
        return new Member(hostId, "", 0, role, role);
    }

    /** Returns a copy with the given {@code role}. */
    public Member withRole(MemberRole newRole) {
        return new Member(hostId, address, storeIncarnation, newRole, target, witness);
    }

    /** Returns a copy with the given {@code target}. */
    public Member withTarget(MemberRole newTarget) {
        return new Member(hostId, address, storeIncarnation, role, newTarget, witness);
    }

    /** Returns a copy with the given {@code address}. */
    public Member withAddress(String newAddress) {
        return new Member(hostId, newAddress, storeIncarnation, role, target, witness);
    }

    /** Returns a copy with the given {@code storeIncarnation}. */
    public Member withStore(long incarnation) {
        return new Member(hostId, address, incarnation, role, target, witness);
    }

    /** Returns whether only the host and role are set, as in version 1 of the membership format. */
    boolean isPlain() {
        return address.isEmpty()
                && storeIncarnation == 0
                && role == target
                && hostId.isEmpty() == (role == MemberRole.LEAVING);
    }
}
