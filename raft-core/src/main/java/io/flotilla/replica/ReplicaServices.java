package io.flotilla.replica;

import io.flotilla.codec.HostRequest;
import io.flotilla.codec.StoredRecord;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.Message;
import io.flotilla.model.internal.Update;
import io.flotilla.raft.PeerView;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import org.jspecify.annotations.Nullable;

/** The services that a step worker offers to its replicas. Called on that worker's thread, within an iteration. */
public interface ReplicaServices extends LookupServices {

    PeerStatus peers();

    SnapshotRunner snapshots();

    /** The links from a leader to the hosts of its members. */
    PeerView linksOf(Replica leader);

    /** Queues a message for the host that holds {@code message.to()}. */
    void send(String hostId, Message message);

    /** Adds a write to this iteration's batch. */
    void save(LogWrite write);

    /** Adds a group's record of memberships, sessions, retained log, clock or quarantine to this iteration's batch. */
    void save(long groupId, StoredRecord record);

    /** Called when the committed membership has changed, or the replica has just started with it. */
    void onCommitted(Replica replica, Membership membership);

    /** Submits an apply task. {@link Replica#onApplied} follows, possibly before this returns. */
    void apply(ApplyTask task);

    /** Runs lookups on a thread for user code. */
    void lookup(LookupTask task);

    /** Reads a range of the log. {@link Replica#onRange} follows. */
    void readRange(Replica replica, Update.RangeWanted range);

    /** Forwards a proposal from a follower to its leader, or fails it if that is not possible. */
    void forward(Proposal proposal, Replica follower);

    /** Forwards a transfer request to the leader, which the follower must know. */
    void forward(TransferRequest transfer, Replica follower);

    /** Fails a request at its deadline, unless the state machine has answered it by then. */
    void failAtDeadline(Request request);

    /** Logs the quarantine of a replica, and persists it if it is {@code durable}. */
    void onFailure(ReplicaKey key, String reason, @Nullable Throwable cause, boolean durable);

    /** Replaces the log of a removed replica with a tombstone. */
    void onRemoved(Replica replica);

    /** Schedules the replica for processing. */
    void touch(Replica replica);

    /** Sends a request that has no response. */
    void send(String hostId, HostRequest request);

    /** Called when the replica's leader, term or role has changed. */
    void onLeadership(Replica replica);

    /** Routes a transfer like a caller's, so that the worker's limit on transfers applies. */
    void submit(TransferRequest transfer);

    /** Queues a proposal for which no caller waits, behind the callers' requests. An overloaded worker drops it. */
    void offer(Proposal proposal);

    /** Called when the time of the next timer entry may have changed. */
    void reschedule(GroupClock clock);

    /** When the step worker last resumed after a long stall, on the real clock; {@code Long.MIN_VALUE} for never. */
    long resumedNs();

    /** When the iteration began, on the real clock. */
    long nowNs();

    /** Takes a turn for a ReadIndex request or quorum confirmation; false if it must wait for a congested link. */
    boolean tryTakeReadTurn(Replica replica, boolean isRepeat);

    /** Takes a turn for a periodic message; false if the link to that host is congested. */
    boolean tryTakeRepeatTurn(String hostId);
}
