package io.flotilla.request;

/**
 * A request that another host has forwarded, while it waits for admission with the local requests.
 *
 * @param groupUid the incarnation of the group that the request is addressed to
 */
public record PeerRequest(RoutedRequest<?> future, long groupUid) implements Request {
    @Override
    public long groupId() {
        return future.groupId();
    }

    @Override
    public void start(long nowNs) {
        future.start(nowNs);
    }

    @Override
    public long deadlineNs() {
        return future.deadlineNs();
    }
}
