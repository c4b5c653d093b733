package io.flotilla.request;

import java.util.concurrent.CompletableFuture;

/** A proposal together with what the step worker needs to route it. */
public sealed interface RoutedProposal extends Request permits DistantProposal, ForwardedProposal {
    Proposal proposal();

    @Override
    default long groupId() {
        return proposal().groupId();
    }

    @Override
    default void start(long nowNs) {
        proposal().start(nowNs);
    }

    @Override
    default long deadlineNs() {
        return proposal().deadlineNs();
    }

    @Override
    default CompletableFuture<?> future() {
        return proposal();
    }
}
