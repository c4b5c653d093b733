package io.flotilla.request;

/**
 * An internal hook for the calls that a host's leaders make to other systems. A planned leadership transfer waits for
 * them, so that the next leader does not repeat a call that still runs.
 */
@FunctionalInterface
public interface LeaderCalls {
    LeaderCalls NONE = (groupId, forNs, waitNs) -> false;

    /**
     * Starts no further call for the group until {@code forNs} have passed, or its leadership ends. The pause expires
     * by itself, so a transfer that is given up needs no cleanup; 0 ends it now. Called repeatedly on a step worker,
     * and must not block. While long calls run, calls of other types may go on until shortly before the transfer.
     *
     * @param waitNs how much longer the transfer will wait at most
     * @return whether the transfer should wait. It must become false within a bounded time
     */
    boolean pause(long groupId, long forNs, long waitNs);

    /** Whether the group has calls that take too long to pause it only for the balance of leaders. Must not block. */
    default boolean hasLongCalls(long groupId) {
        return false;
    }
}
