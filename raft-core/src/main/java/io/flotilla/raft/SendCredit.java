package io.flotilla.raft;

/** Tells a leader how much the links to its members can take. It affects only when entries are sent. */
public interface SendCredit {
    /** Links without a limit. */
    SendCredit UNLIMITED = (member, bytes, lags) -> true;

    /**
     * Takes credit for one message. After false, the leader sends the member no entries until it gets {@link
     * io.flotilla.model.LocalInput.CreditAvailable}.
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
}
