package io.flotilla.model;

/**
 * The desired role and address of a host in a membership change.
 *
 * @param role voter or learner; witnesses are not supported yet
 * @param address {@code host:port}, or empty to keep the known address
 */
public record MemberSpec(MemberRole role, String address) {
    /** @throws IllegalArgumentException if the role is neither voter nor learner */
    public MemberSpec {
        if (role != MemberRole.VOTER && role != MemberRole.LEARNER) {
            throw new IllegalArgumentException("a member's role must be voter or learner, not " + role.words());
        }
    }

    /** A voter at {@code address}. */
    public static MemberSpec voter(String address) {
        return new MemberSpec(MemberRole.VOTER, address);
    }

    /** A learner at {@code address}. */
    public static MemberSpec learner(String address) {
        return new MemberSpec(MemberRole.LEARNER, address);
    }
}
