package io.flotilla;

import io.flotilla.config.GroupConfig;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The life cycle of groups and replicas, from {@link NodeHost#groups}. Thread safe. Methods that take a timeout work on
 * any host and do not block. Not meant to be implemented by applications.
 */
public interface Groups {
    /** Returns the replicas that are recorded on this host, ordered by group id. */
    List<RecordedReplica> recorded();

    /**
     * Starts every recorded replica that is not started, with its recorded settings. Blocks while the state machines
     * open. A replica that fails to start does not keep the others from starting.
     *
     * @param factories returns the factory of a group, or null to leave it stopped
     * @return the failures by group id; empty if all went well
     */
    SortedMap<Long, FlotillaException> startAll(LongFunction<@Nullable StateMachineFactory> factories);

    /**
     * Starts an initial member of a new group from an exported snapshot of any group. Call it with the same file and the
     * same initial members on the host of each. The new group has no sessions and no lease. Blocks; the import is
     * durable once {@link NodeHost#ready} completes.
     *
     * @throws FlotillaException.BadSnapshot if the file is damaged, or comes from another kind of state machine
     * @throws FlotillaException.InvalidRequest if this host has or had a replica of that group
     */
    void importSnapshot(GroupConfig founding, Path file, StateMachineFactory factory);

    /**
     * Deletes the log and snapshots of a stopped replica, and calls {@link ReplicaResolver#deleteState}. A tombstone keeps
     * its replica id from being used again. The group counts the member as down until {@link NodeHost#removeMember}
     * removes it; after that this host can join again. A replica that is removed while it runs deletes itself.
     *
     * @return fails with {@link FlotillaException.InvalidRequest} if the replica is not stopped, and with {@link
     *     FlotillaException.UnknownGroup} if none is recorded
     */
    CompletableFuture<@Nullable Void> deleteReplica(long groupId);

    /**
     * Destroys a group permanently. Completes when the decision is committed; each replica then deletes its data. A
     * member that is down, stopped or quarantined does so once it is active and reaches another former member. The group id
     * cannot be used again. Idempotent.
     *
     * @return fails with {@link FlotillaException.Unsupported} if a member runs an older release
     */
    CompletableFuture<@Nullable Void> destroy(long groupId, Duration timeout);

    /**
     * Sets the leader lease for {@link Reads#withLease}. The setting is replicated. Voters hold no election for this long
     * after they last heard a leader or restarted, so a lease above the election timeout delays failover.
     *
     * @param lease 1 ms to 60 s, or zero to turn leases off
     * @return fails with {@link FlotillaException.Unsupported} if a member runs an older release
     */
    CompletableFuture<@Nullable Void> setLease(long groupId, Duration lease, Duration timeout);

    /** As {@link NodeHost#addMember}, for any role. A member cannot change between witness and full replica. */
    CompletableFuture<Membership> setMember(long groupId, String hostId, MemberSpec member, Duration timeout);

    /** Finds the leader, confirmed by a quorum. Waits for an election if necessary. */
    CompletableFuture<LeaderInfo> findLeader(long groupId, Duration timeout);

    /**
     * Has every full replica hash its state at the same log index, while writes continue. The state machine must answer
     * {@link StateHash#QUERY}. The check appends one internal entry, so it needs a quorum.
     *
     * @return a report in which replicas that are down, make no progress towards that entry for a few seconds, or are
     *     not done within the timeout are listed as failures. Fails with
     *     {@link FlotillaException.Unsupported} if a member runs an older release
     */
    CompletableFuture<ConsistencyReport> checkConsistency(long groupId, Duration timeout);
}
