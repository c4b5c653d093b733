package io.flotilla.replica;

import io.flotilla.codec.HostRequest;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.ClockRecord;
import io.flotilla.codec.StoredRecord.RetainedLogRecord;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.Message;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.Update;
import io.flotilla.report.GroupLog;
import io.flotilla.request.LeaderCalls;
import io.flotilla.request.Measurements;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import io.flotilla.snapshot.DiskReports;
import io.flotilla.snapshot.DiskSpace;
import io.flotilla.spi.LogDb;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The services that a step worker offers to its replicas. Called on that worker's thread, within an iteration. */
public interface ReplicaServices extends PeerStatus, Responder, SnapshotServices {
    /** Queues a message for the host that holds {@code message.to()}. */
    void send(String hostId, Message message);

    /** See {@link io.flotilla.raft.PeerView#tryAcquire}. */
    boolean tryAcquireCredit(Replica leader, long member, int bytes, boolean lags);

    /** The size at which a message to that host should end. */
    int frameBytes(String hostId);

    /** Counts the bytes of entries that are sent to a host a second time. */
    void onResent(String hostId, int bytes);

    /** Adds a write to this iteration's batch. */
    void save(LogWrite write);

    /** Persists the memberships of a group's log, in the same batch as the log write that changed them. */
    void recordMemberships(long groupId, long groupUid, List<MembershipEntry> memberships);

    /** Called when the committed membership has changed, or the replica has just started with it. */
    void onCommitted(Replica replica, Membership membership);

    /** Submits an apply task. {@link Replica#onApplied} follows, possibly before this returns. */
    void apply(ApplyTask task);

    /**
     * Reserves a snapshot thread for {@link #save(SnapshotTask)}. If none is free, the replica is processed again
     * later.
     */
    boolean tryReserveSnapshotThread(Replica replica);

    /**
     * Runs a task on the reserved thread. {@link Snapshots#onCaptured}, {@link Snapshots#onSaved} and {@link
     * Snapshots#onRecorded} follow.
     */
    void save(SnapshotTask task);

    /** Calls {@link Snapshots#updateTransfers} about once a second, until the replica has no transfers. */
    void watchTransfers(Replica replica);

    /** Fetches the snapshot that a leader offers, unless that is already in progress. */
    void fetch(Replica replica, Message.SnapshotOffer offer, String fromHost);

    /** Runs lookups on a thread for user code. */
    void lookup(LookupTask task);

    /** Reads a range of the log. {@link Replica#onRange} follows. */
    void readRange(Replica replica, Update.RangeWanted range);

    /** The log store, for an apply task that joins a large command. May be called on any thread. */
    LogDb store();

    /** Commands above this many bytes are cut into parts of this size. Only the simulator has a limit here. */
    int maxPartBytes();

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

    Completions completions();

    /** Schedules the replica for processing. */
    void touch(Replica replica);

    /** Whether state machines run on the step worker's thread. */
    boolean appliesOnStepWorker();

    /** Sends a request that has no response. */
    void send(String host, HostRequest request);

    /** Called when the replica's leader, term or role has changed. */
    void onLeadership(Replica replica);

    /** Adds a checkpoint of the session table to the current write batch. */
    void recordSessions(ReplicaHandle handle, StoredRecord.SessionsRecord checkpoint);

    /** Stores the description of a replica's applied log with the next write batch. */
    void recordRetainedLog(ReplicaHandle handle, RetainedLogRecord record);

    /** Called repeatedly while a replica's state machine has been behind for several seconds. */
    void onLastingLag();

    /** Routes a transfer like a caller's, so that the worker's limit on transfers applies. */
    void submit(TransferRequest transfer);

    /** The calls to other systems for which a planned transfer waits. */
    LeaderCalls leaderCalls();

    /** The id of this host. */
    String hostId();

    /** Called when the time of the next timer entry may have changed. */
    void reschedule(GroupClock clock);

    /** Writes the record of a group clock with the next batch. */
    void recordClock(ClockRecord record);

    /** When the step worker last resumed after a long stall, on the real clock; {@code Long.MIN_VALUE} for never. */
    long resumedNs();

    /** Reads the real monotonic clock. */
    long clockNs();

    Measurements metrics();

    GroupLog groupLog();

    DiskReports diskReports();

    DiskSpace diskSpace();

    /** Takes a turn for a ReadIndex request or quorum confirmation; false if it must wait for a congested link. */
    boolean tryTakeReadTurn(Replica replica, boolean isRepeat);

    /** Takes a turn for a periodic message; false if the link to that host is congested. */
    boolean tryTakeRepeatTurn(String hostId);
}
