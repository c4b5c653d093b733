package io.flotilla.replica;

import io.flotilla.FlotillaException;
import io.flotilla.codec.HostRequest;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.model.KnownStores;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.Message;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.Update;
import io.flotilla.raft.RaftNode;
import io.flotilla.request.Measurements;
import io.flotilla.request.Proposal;
import io.flotilla.request.Request;
import io.flotilla.request.TransferRequest;
import io.flotilla.spi.SnapshotStorage;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What a replica asks of the step worker that owns it. Called on that worker's thread, within its turn. */
public interface ReplicaServices {
    /** Queues a message for the host that holds {@code message.to()}. */
    void send(String hostId, Message message);

    /** Adds a write to the turn's batch. */
    void save(LogWrite write);

    /** Adds the memberships of a group's log to the turn's batch, which carries the write that changed them. */
    void recordMemberships(long groupId, long groupUid, List<MembershipEntry> memberships);

    /** The newest committed membership is another than before, or the replica begins with it. */
    void onCommitted(Replica replica, Membership membership);

    /** Hands over apply work; answered by {@link Replica#onApplied}, perhaps before this returns. */
    void apply(ApplyTask task);

    /** True if a snapshot thread is free, which {@link #save} then takes; if not, the replica acts again when one may be. */
    boolean tryReserveSnapshotThread(Replica replica);

    /** Saves a machine on a snapshot thread; answered by {@link Snapshots#onCaptured}, {@link Snapshots#onSaved} and {@link Snapshots#onRecorded}. */
    void save(SnapshotTask task);

    /** Where snapshots are kept. */
    SnapshotStorage snapshotStorage();

    /** Runs lookups where user code runs. */
    void lookup(LookupTask task);

    /** Reads a range of the log; answered by {@link Replica#onRange}. {@code member} 0 is the replica itself, for apply. */
    void readRange(Replica replica, Update.RangeWanted range);

    /** Forwards a proposal from a follower to its leader, or fails it if that is not possible. */
    void forward(Proposal proposal, Replica follower);

    /** Forwards a transfer request to the leader, which the follower must know. */
    void forward(TransferRequest transfer, Replica follower);

    /** Whether the last handshake of that host lacked a feature bit; false for a host that has not connected yet. */
    boolean lacksFeature(String hostId, long feature);

    /** The log stores that this host has met. */
    KnownStores stores(RaftNode raft, Membership membership);

    /** A host that must be upgraded before {@code members} can become those of a group; null if there is none. */
    @Nullable
    String olderHost(Set<String> members);

    /** Returns a request to the router, which fails it or lets it wait for a leader. */
    void fail(Request request, FlotillaException cause);

    /** Runs what completes callers' futures, where user code runs. */
    void settle(Runnable completing);

    /** A replica is quarantined from now on: makes that durable, and writes it into the log. */
    void onFailure(ReplicaKey key, String reason, @Nullable Throwable cause);

    /** The group has left the replica behind: its log goes, and a note that it never comes back stays. */
    void onRemoved(Replica replica);

    /** Where callers' futures are completed. */
    Completions completions();

    /** True if state machines run on this thread, one call at a time. */
    boolean appliesHere();

    /** Tells another host something about this replica's group that has no answer. */
    void send(String host, HostRequest request);

    /** True if that host has just been sent a whole snapshot. */
    boolean isInstallingSnapshot(Replica replica, String toHost);

    /** True if that host may be offered a snapshot now; if not, it waits in line, and the replica asks again when it names the member again. */
    boolean mayOfferSnapshot(Replica replica, String toHost);

    /** The snapshot that a host has begun to fetch, which it can go on with though there is a newer one; null for none. */
    @Nullable
    SnapshotRecord begunSnapshot(Replica replica, String toHost);

    /** Fetches the snapshot that a leader offers from its host, unless that is under way. */
    void fetch(Replica replica, Message.SnapshotOffer offer, String fromHost);

    /** True if every host that was met can be sent snapshots: older releases need all that they lack from logs. */
    boolean allPeersSupportSnapshotTransfer();

    /** Leader, term or role changed. */
    void onLeadership(Replica replica);

    /** Adds a checkpoint of the session table to the current write batch. */
    void recordSessions(ReplicaHandle handle, StoredRecord.SessionsRecord checkpoint);

    /** The feature bits that a host is known to support; 0 if it has never connected. */
    long featuresOf(String hostId);

    /** Whether that host has asked not to be given leaderships. */
    boolean isDraining(String hostId);

    /** The id of this host. */
    String hostId();

    /** Reads the real monotonic clock. */
    long clockNs();

    Measurements metrics();

    /** The blocks that a replica's log may have before a snapshot is due: its share of what the host's heap should index. */
    long logBlocksPerReplica();
}
