package io.flotilla.model;

import java.util.Objects;

/**
 * The role that a host should have in a group after a membership change.
 *
 * @param role voter, learner or witness
 * @param address the host's address as {@code host:port}; empty to keep the known address
 */
public record MemberSpec(MemberRole role, String address) {
    /** @throws IllegalArgumentException if {@code role} is {@link MemberRole#LEAVING} */
    public MemberSpec {
        Objects.requireNonNull(address, "address");
        if (Objects.requireNonNull(role, "role") == MemberRole.LEAVING) {
            throw new IllegalArgumentException("a member can be a voter, a learner or a witness, not " + role.words());
        }
    }

    /** Returns a voter at {@code address}. */
    public static MemberSpec voter(String address) {
        return new MemberSpec(MemberRole.VOTER, address);
    }

    /** Returns a learner at {@code address}. */
    public static MemberSpec learner(String address) {
        return new MemberSpec(MemberRole.LEARNER, address);
    }

    /** Returns a witness at {@code address}. It votes, but stores no payloads, has no state machine and never leads. */
    public static MemberSpec witness(String address) {
        return new MemberSpec(MemberRole.WITNESS, address);
    }
}
