package io.flotilla.request;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A proposal for a group that has no replica on this host. It counts against the limit that all of these share. */
public record DistantProposal(Proposal proposal, @Nullable String toHost) implements Request {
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
