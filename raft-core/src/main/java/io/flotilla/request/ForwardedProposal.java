package io.flotilla.request;

import java.util.concurrent.CompletableFuture;

/**
 * A proposal of another host that waits for its admission with the local requests.
 *
 * @param groupUid the incarnation of the group for which it is meant
 */
public record ForwardedProposal(Proposal proposal, long groupUid) implements Request {
    @Override
    public long groupId() {
        return proposal.groupId();
    }

    @Override
    public void start(long nowNs) {
        proposal.start(nowNs);
    }

    @Override
    public long deadlineNs() {
        return proposal.deadlineNs();
    }

    @Override
    public CompletableFuture<?> future() {
        return proposal;
    }
}
