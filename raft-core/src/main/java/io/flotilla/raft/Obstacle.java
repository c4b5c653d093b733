package io.flotilla.raft;

/** One reason why a replica makes no progress. A {@code member} is the replica id of another member. */
public sealed interface Obstacle {
    /** @param missingVoters the voters that have not answered, with their hosts */
    record Election(boolean preVote, long term, String missingVoters) implements Obstacle {}

    record NotAVoter() implements Obstacle {}

    record NoLeader(long term) implements Obstacle {}

    record AwaitingStore(long commit, long durable, long last) implements Obstacle {}

    record AwaitingQuorum(long commit, long durable, long last) implements Obstacle {}

    record Transferring(long member) implements Obstacle {}

    /** No other full replica keeps up, so only a witness acknowledges new entries. */
    record SingleCopy() implements Obstacle {}

    record Silent(long member, long silentMs) implements Obstacle {}

    record Restoring(long member) implements Obstacle {}

    record ApplyLag(long member) implements Obstacle {}

    record NeedsSnapshot(long member, long match, long firstIndex) implements Obstacle {}

    /** @param progress the state, indexes and pause of the member's {@link Progress} */
    record Probing(long member, String progress) implements Obstacle {}
}
