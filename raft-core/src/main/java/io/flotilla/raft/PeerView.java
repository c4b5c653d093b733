package io.flotilla.raft;

/**
 * What a leader's host knows about the hosts of its members. It affects only when entries are sent, and who leads next.
 */
public interface PeerView {
    /** Links without a limit. */
    PeerView UNLIMITED = (member, bytes, lags) -> true;

    /**
     * Takes credit for one message. After false, the leader sends the member no entries until it gets {@link
     * io.flotilla.model.internal.LocalInput.CreditAvailable}.
     *
     * @param lags whether the member will still lack committed entries after this message
     */
    boolean tryAcquire(long member, int bytes, boolean lags);

    /** The size at which a message to the member should end. */
    default int messageBytes(long member) {
        return Integer.MAX_VALUE;
    }

    /** Called for a message with entries that this leader has sent the member before. */
    default void onResent(long member, int bytes) {}

    /** False if the member's host is draining, or its log store is blocked. */
    default boolean acceptsLeadership(long member) {
        return true;
    }

    /** Whether the member's host has drained and then gone silent, so that waiting for it is pointless. */
    default boolean hasShutDown(long member) {
        return false;
    }
}
