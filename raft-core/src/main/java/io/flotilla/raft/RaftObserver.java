package io.flotilla.raft;

/**
 * Receives protocol events for logs, metrics and tests. It is called within {@link RaftNode#step}, and must not change
 * the node.
 */
public interface RaftObserver {
    /** Observes nothing. */
    RaftObserver NONE = new RaftObserver() {};

    /** A message or a local input is about to be processed. */
    default void onStep() {}

    /** Role, term or known leader changed; {@code leader} 0 for none. */
    default void onLeadership(RoleKind role, long term, long leader) {}

    /** An election or a pre-vote has started. */
    default void onCampaign(long term, boolean preVote) {}

    /** A leader began a round of heartbeats that confirms reads (thesis §6.4). */
    default void onReadRound(long sequence) {}

    /** A message or request was ignored. */
    default void onIgnored(Object input, String reason) {}
}
