package io.flotilla.example.benchmark;

import java.util.concurrent.CompletableFuture;

/**
 * A view of a target with shifted group numbers, so that a load uses only the groups from {@code first} on.
 *
 * @param first the group that has index 0 in this view
 */
record GroupRange(Target all, int first) implements Target {
    @Override
    public int leader(int group) {
        return all.leader(first + group);
    }

    @Override
    public CompletableFuture<?> propose(int group, int replica, byte[] payload) {
        return all.propose(first + group, replica, payload);
    }

    @Override
    public CompletableFuture<?> read(int group, int replica) {
        return all.read(first + group, replica);
    }

    @Override
    public CompletableFuture<?> moveLeader(int group, int toReplica) {
        return all.moveLeader(first + group, toReplica);
    }

    @Override
    public long applied(int group, int replica) {
        return all.applied(first + group, replica);
    }
}
