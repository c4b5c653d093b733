package io.flotilla;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * All kinds of read, from {@link NodeHost#reads}. From the strongest guarantee to the weakest: {@link #linearizable}
 * and {@link #onLeader}, {@link #withLease}, {@link #atIndex}, {@link #stale}. Thread safe. Not meant to be implemented
 * by applications: most default methods throw {@code UnsupportedOperationException}.
 */
public interface Reads {
    /**
     * As {@link #linearizable}, but a leader that holds a lease answers without contacting other hosts. In every other
     * case this falls back to ReadIndex. It is linearizable provided that the rates of the hosts' monotonic clocks
     * differ by less than 10 %. Turn leases on with {@link Groups#setLease}.
     */
    CompletableFuture<@Nullable Object> withLease(long groupId, Object query, Duration timeout);

    /**
     * Reads the local replica once it has applied {@code index}, without contacting other hosts. With {@link
     * ProposalResult#index} this gives read-your-writes; the result may miss later writes.
     *
     * @param index at least 0
     * @return fails with {@link FlotillaException.UnknownGroup} or {@link FlotillaException.WitnessReplica} if this
     *     host has no full replica, and with {@link FlotillaException.DeadlineExceeded} if the index is not reached in
     *     time
     */
    CompletableFuture<@Nullable Object> atIndex(long groupId, long index, Object query, Duration timeout);

    /**
     * Returns consecutive committed entries from the local log, up to the applied index. Blocks on the disk.
     *
     * @param fromIndex the first entry, at least 1. The list is empty if that entry has not been applied here yet
     * @param maxBytes the limit for all entries, each counted as its command plus 64 bytes; 1 byte to 64 MiB. The first
     *     entry is returned even if it is larger
     * @throws FlotillaException.LogCompacted if the log no longer has {@code fromIndex}
     * @throws FlotillaException.UnknownGroup if this host has no replica
     * @throws FlotillaException.WitnessReplica if its replica is a witness
     */
    List<LogEntry> log(long groupId, long fromIndex, int maxBytes);

    /**
     * Performs a linearizable read on the leader, even if this host has a replica. Use it while that replica is still
     * catching up. The limits for {@code byte[]} queries in {@link #linearizable} apply.
     */
    CompletableFuture<@Nullable Object> onLeader(long groupId, byte[] query, Duration timeout);

    /** Same as {@link Groups#hasActiveVoter}. */
    boolean hasActiveVoter(long groupId);

    /**
     * Performs a linearizable read (ReadIndex, Raft thesis §6.4) on the local replica, in any role.
     *
     * <p>If this host has no full replica, a {@code byte[]} query is sent to the leader, whose state machine must
     * answer with {@code byte[]} or null; the query and the answer may each have up to
     * {@link io.flotilla.config.Limits#MAX_PAYLOAD_BYTES} bytes. Any other query then fails with
     * {@link FlotillaException.UnknownGroup} or {@link FlotillaException.WitnessReplica}.
     *
     * @param query must not be modified until the read completes
     */
    default CompletableFuture<@Nullable Object> linearizable(long groupId, Object query, Duration timeout) {
        throw new UnsupportedOperationException();
    }

    /**
     * Reads the local replica's applied state, which may be arbitrarily stale. Runs the state machine's lookup on the
     * calling thread.
     *
     * @throws FlotillaException.UnknownGroup if no replica runs here, or it was removed
     * @throws FlotillaException.LookupFailed if the lookup throws
     * @throws FlotillaException.Unavailable if the state machine is stuck in a call, closed or being restored from a
     *     snapshot, or the host is disabled because it bootstrapped a second cluster after its data was wiped
     */
    default @Nullable Object stale(long groupId, Object query) {
        throw new UnsupportedOperationException();
    }
}
