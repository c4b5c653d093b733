package io.flotilla.request;

/**
 * A proposal of another host that waits for its admission with the local requests.
 *
 * @param groupUid the incarnation of the group for which it is meant
 */
public record ForwardedProposal(Proposal proposal, long groupUid) implements RoutedProposal {}
