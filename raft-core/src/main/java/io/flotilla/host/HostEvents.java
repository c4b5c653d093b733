package io.flotilla.host;

import io.flotilla.ProposalResult;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.Invitation;
import io.flotilla.model.ReplicaKey;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.Proposal;
import java.util.concurrent.CompletableFuture;

/** Passes the engine's events to the parts of the host, which are built after the engine. Thread safe. */
public final class HostEvents implements GroupEvents {
    private final boolean hasResolver;
    /** No event arrives before this is set: no replica is started, and {@link #hasResolver} is false. */
    private final CompletableFuture<ReplicaLifecycle> lifecycle = new CompletableFuture<>();

    private final CompletableFuture<GroupCallServer> server = new CompletableFuture<>();

    public HostEvents(boolean hasResolver) {
        this.hasResolver = hasResolver;
    }

    public void connect(ReplicaLifecycle replicas, GroupCallServer calls) {
        server.complete(calls);
        lifecycle.complete(replicas);
    }

    @Override
    public boolean hasResolver() {
        return hasResolver && lifecycle.isDone();
    }

    @Override
    public void onInvited(Invitation invitation) {
        lifecycle.join().onInvited(invitation);
    }

    @Override
    public void onInstalling(ReplicaHandle handle, InitialState next) {
        lifecycle.join().onInstalling(handle, next);
    }

    @Override
    public void onRemoved(ReplicaKey key) {
        lifecycle.join().onRemoved(key);
    }

    @Override
    public CompletableFuture<ProposalResult> onCall(Proposal call, long timeoutNs) {
        return server.join().serve(call, timeoutNs);
    }
}
