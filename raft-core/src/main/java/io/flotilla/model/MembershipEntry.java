package io.flotilla.model;

/**
 * A membership and the position of its log entry.
 *
 * @param index the entry's index, at least 1
 * @param term the entry's term
 */
public record MembershipEntry(long index, long term, Membership membership) {}
