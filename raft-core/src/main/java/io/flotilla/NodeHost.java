package io.flotilla;

import io.flotilla.client.Session;
import io.flotilla.client.SessionCommand;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.host.HostAssembly;
import io.flotilla.host.SnapshotExport;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEdit;
import io.flotilla.model.MembershipEntry;
import io.flotilla.placement.Placement;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.ReadyRequest;
import io.flotilla.request.Request;
import io.flotilla.request.SnapshotRequest;
import io.flotilla.spi.LogDb;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.agrona.DirectBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One node of a deployment. It runs replicas of many Raft groups, which share its threads, its log store and two
 * connections per peer, one in each direction.
 *
 * <p>Thread safe. Methods that return a future do not block. A future completes exactly once, with a value or a
 * {@link FlotillaException}, no later than about 20 ms after its deadline. Timeouts must be positive and are capped at
 * one day.
 *
 * <p>Callbacks chained without an executor run on the configured completion executor, or by default on the engine's
 * apply threads, where they must not block. Blocking methods are documented as such, and throw
 * {@link FlotillaException.WouldDeadlock} when called from a callback or an engine thread.
 */
public final class NodeHost implements AutoCloseable {
    private final HostAssembly host;

    private NodeHost(HostAssembly host) {
        this.host = host;
    }

    /**
     * Opens a host: locks the data directory, opens the log store, checks the configured identity against the stored
     * one, and starts listening. Blocks for disk and network setup.
     *
     * @throws FlotillaException.BadDirectory if the directory is in use, has a foreign or newer format, or belongs to
     *     another host
     * @throws FlotillaException.InvalidRequest if settings conflict, the address cannot be bound, or a required JVM
     *     flag or library version is missing
     */
    public static NodeHost open(NodeHostConfig config) {
        Objects.requireNonNull(config, "config");
        EngineThreads.requireOutside("NodeHost.open");
        return new NodeHost(HostAssembly.open(config));
    }

    /**
     * Bootstraps, joins or restarts a replica, as {@code group} specifies. Blocks while the state machine opens or
     * recovers from its latest snapshot. Returns before the replica is active; use {@link #ready} to wait for that.
     *
     * <p>A replica that was removed from its group can rejoin with {@link GroupConfig#joining}, without being stopped
     * first. Starting an initial member does nothing if the host's resolver has already started the group's replica.
     *
     * @throws FlotillaException.InvalidRequest if the replica is already running or still stopping, or if {@code group}
     *     conflicts with the stored configuration; the message then gives both values
     * @throws FlotillaException.Unavailable if the state machine cannot be created or opened, its snapshot is missing
     *     or corrupt, it is ahead of the log or needs compacted entries, or the host is disabled
     * @throws FlotillaException.Stopped if the host is closed, or the replica is stopped during this call
     */
    public void startReplica(GroupConfig group, StateMachineFactory factory) {
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(factory, "factory");
        EngineThreads.requireOutside("startReplica");
        host.lifecycle.start(group, factory);
    }

    /**
     * Restarts a replica with the settings of its last start on this host. Blocks; see
     * {@link #startReplica(GroupConfig, StateMachineFactory)}.
     *
     * @throws FlotillaException.InvalidRequest if the group was never started here, or its replica was removed
     */
    public void startReplica(long groupId, StateMachineFactory factory) {
        requireOpen();
        startReplica(host.lifecycle.recordedSettings(groupId), factory);
    }

    /**
     * Stops the local replica without removing it from its group, or cancels a pending start or join. Completes when
     * the state machine is closed. Fails with {@link FlotillaException.UnknownGroup} if there is nothing to stop.
     */
    public CompletableFuture<@Nullable Void> stopReplica(long groupId) {
        return host.lifecycle.stop(groupId);
    }

    /**
     * Lifts the quarantine of the local replica. Call this after fixing the cause. Completes when the change is
     * durable.
     *
     * <p>The replica becomes active at its next start, either immediately through
     * {@link #startReplica(long, StateMachineFactory)} or after the host is reopened. That start creates a new state
     * machine and reloads everything from disk. The host must be reopened if an on-disk state machine failed in
     * {@code sync}, or if the {@link LogDb} does not implement {@link LogDb#recover recover}.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group, running or stopped
     */
    public CompletableFuture<@Nullable Void> resume(long groupId) {
        requireOpen();
        return host.lifecycle.resume(groupId);
    }

    /**
     * Proposes a command and completes when it is committed and applied. Forwards it to the leader's host, and waits
     * for a leader if there is none. The payload is copied before the call returns.
     *
     * <p>If this host has no replica of the group, or its replica was removed, it looks up the leader through its
     * peers, which must run a version that supports leader lookup.
     *
     * @param payload at most {@link io.flotilla.config.Limits#MAX_PAYLOAD_BYTES} bytes
     * @return the state machine's result. Fails with {@link FlotillaException.UnknownGroup} if no peer that is
     *     connected, or connects within a second, has the group, and with {@link FlotillaException.ResultUnavailable}
     *     if a forwarded command was applied but its result does not fit in a frame. Check
     *     {@link FlotillaException#outcome} before retrying
     */
    public CompletableFuture<ProposalResult> propose(long groupId, byte[] payload, Duration timeout) {
        Objects.requireNonNull(payload, "payload");
        return host.requests.propose(groupId, payload.length, payload, null, 0, timeout, Routing.FORWARD);
    }

    /**
     * As {@link #propose(long, byte[], Duration)}, with the given routing, for {@code length} bytes of {@code buffer}
     * at {@code offset}. The bytes are copied before the call returns.
     */
    public CompletableFuture<ProposalResult> propose(
            long groupId, DirectBuffer buffer, int offset, int length, Duration timeout, Routing routing) {
        Objects.requireNonNull(buffer, "buffer");
        Objects.requireNonNull(routing, "routing");
        buffer.boundsCheck(offset, length);
        return host.requests.propose(groupId, length, null, buffer, offset, timeout, routing);
    }

    /**
     * Proposes or repeats a command that a session has prepared, on this host or on another. It is retried until the
     * deadline, and applied at most once. See {@link Session#propose(byte[], Duration)} for errors.
     */
    public CompletableFuture<ProposalResult> propose(SessionCommand command, Duration timeout) {
        return host.calls.repeat(command, timeout);
    }

    /**
     * Opens a client session, whose proposals are applied at most once. Works on any host.
     *
     * @return fails with {@link FlotillaException.Unsupported} if a member of the group runs an older release
     */
    public CompletableFuture<Session> openSession(long groupId, Duration timeout) {
        return host.calls.openSession(groupId, timeout);
    }

    /**
     * Performs a linearizable read (ReadIndex, Raft thesis §6.4) on the local replica, in any role.
     *
     * <p>If this host has no full replica, a {@code byte[]} query is sent to the leader, whose state machine must answer
     * with {@code byte[]} or null; each may have {@link io.flotilla.config.Limits#MAX_PAYLOAD_BYTES} bytes. Any other query
     * then fails with {@link FlotillaException.UnknownGroup} or {@link FlotillaException.WitnessReplica}.
     *
     * @param query must not be modified until the read completes
     */
    public CompletableFuture<@Nullable Object> read(long groupId, Object query, Duration timeout) {
        return host.calls.read(groupId, query, ReadRequest.READ_INDEX, timeout);
    }

    /** Returns lease reads, reads at an index, and reads of the log. */
    public Reads reads() {
        return host.reads;
    }

    /** Returns the calls that list, import, delete and destroy groups and replicas. */
    public Groups groups() {
        return host.groups;
    }

    /** Returns the calls from this host to another. */
    public HostCalls calls() {
        return host.hostCalls;
    }

    /**
     * Returns automatic placement of replicas and leaders.
     *
     * @throws FlotillaException.InvalidRequest unless {@link NodeHostConfig.Builder#placement} is enabled
     */
    public Placement placement() {
        if (host.placement == null) {
            throw new FlotillaException.InvalidRequest(
                    "placement is off; enable it with NodeHostConfig.Builder.placement");
        }
        return host.placement;
    }

    /**
     * Reads the local replica's applied state, which may be arbitrarily stale. Runs the state machine's lookup on the
     * calling thread.
     *
     * @throws FlotillaException.UnknownGroup if no replica runs here, or it was removed
     * @throws FlotillaException.LookupFailed if the lookup throws
     * @throws FlotillaException.Unavailable if the state machine is STUCK, closed or being restored from a snapshot, or
     *     the host is disabled because it bootstrapped a second cluster after its data was wiped
     */
    public @Nullable Object staleRead(long groupId, Object query) {
        Objects.requireNonNull(query, "query");
        return host.reads.stale(groupId, query);
    }

    /**
     * Transfers leadership to a voter. Can be called on any host. Completes when the target is the leader
     * (immediately if it already is), and otherwise fails with the reason.
     */
    public CompletableFuture<@Nullable Void> transferLeadership(long groupId, long targetReplicaId, Duration timeout) {
        return host.calls.transfer(groupId, targetReplicaId, timeout);
    }

    /** As {@link #transferLeadership(long, long, Duration)}, with the voter identified by its host. */
    public CompletableFuture<@Nullable Void> transferLeadership(long groupId, String targetHostId, Duration timeout) {
        return host.calls.transfer(groupId, targetHostId, timeout);
    }

    /**
     * Spreads this host's leaderships evenly over the other voters, and finishes the proposals that other hosts have
     * forwarded to it. Its replicas keep voting and serving. Until {@link #undrain} or a restart, it is given no
     * leaderships and passes on any that it wins.
     *
     * @return the ids of the groups that it still leads, because no other voter could take over before the timeout.
     *     Fails with {@link FlotillaException.Stopped} if {@link #close} was called before
     */
    public CompletableFuture<List<Long>> drain(Duration timeout) {
        return host.drain(Request.timeoutNs(timeout));
    }

    /**
     * Ends a {@link #drain}, so that this host is given leaderships again once its peers have heard of it. Does nothing
     * after {@link #close} was called.
     */
    public void undrain() {
        host.undrain();
    }

    /**
     * Replaces the membership of a group. Like all membership calls, it works on any host.
     *
     * <p>New members join as learners. Once they have caught up, joint consensus
     * switches to {@code target} and removes all other members. A host in {@code target} that has lost its disk gets a
     * new replica.
     *
     * <p>The call is idempotent: it waits if the same change is in progress, and completes immediately if the change is
     * done. A different target replaces a pending change until joint consensus begins; after that, it waits for the
     * change to finish.
     *
     * <p>A learner never receives the entry that removes it. If it is called on a learner that {@code target} leaves
     * out, this method therefore fails with outcome {@link Outcome#UNKNOWN}.
     *
     * @param target all desired members by host id, including at least one voter and no more witnesses than voters
     * @return the resulting membership. Fails with {@link FlotillaException.DeadlineExceeded}, naming the hosts needed,
     *     if the timeout expires; the change then stays pending. Fails with {@link FlotillaException.Busy} if a later
     *     change replaces this one, and with {@link FlotillaException.InvalidRequest} if {@code target} is invalid
     */
    public CompletableFuture<Membership> reconfigure(long groupId, Map<String, MemberSpec> target, Duration timeout) {
        return host.calls.change(
                groupId, new MembershipEdit.Replace(new TreeMap<>(target), MembershipEdit.ANY_INDEX), timeout);
    }

    /**
     * As {@link #reconfigure(long, Map, Duration)}, but only if the membership has not changed since it was read. Use this
     * whenever {@code target} is computed from the current members.
     *
     * @param expectedMembershipIndex the index returned by {@link #membership}, at least 0. Every step of a change has a
     *     new index, so read it again before a retry
     * @return fails with {@link FlotillaException.MembershipChanged} if the group's membership has another index
     */
    public CompletableFuture<Membership> reconfigure(
            long groupId, Map<String, MemberSpec> target, long expectedMembershipIndex, Duration timeout) {
        if (expectedMembershipIndex < 0) {
            return CompletableFuture.failedFuture(new FlotillaException.InvalidRequest(
                    "expectedMembershipIndex must be at least 0, not " + expectedMembershipIndex));
        }
        return host.calls.change(
                groupId, new MembershipEdit.Replace(new TreeMap<>(target), expectedMembershipIndex), timeout);
    }

    /**
     * Reads the committed membership and its log index. The read is linearizable: it reflects every change that completed
     * before the call, on any host. It needs a quorum.
     */
    public CompletableFuture<MembershipEntry> membership(long groupId, Duration timeout) {
        return host.calls.membership(groupId, timeout);
    }

    /**
     * Adds a voter to the leader's current membership, promotes a learner, or updates a voter's address. Cancels a pending
     * removal of that host, and leaves pending changes of other hosts in place. Completes when the host is a voter. An
     * initial member that was deleted, or is missing or not accepted on a wiped host, is removed and added again. See
     * {@link #reconfigure(long, Map, Duration)} for errors.
     *
     * @param address {@code host:port}, or empty to keep the known address
     */
    public CompletableFuture<Membership> addMember(long groupId, String hostId, String address, Duration timeout) {
        Objects.requireNonNull(hostId, "hostId");
        return host.inactiveMembers.setMember(groupId, hostId, MemberSpec.voter(address), timeout);
    }

    /**
     * Removes a host from the leader's current membership. Cancels a pending addition of that host, and leaves pending
     * changes of other hosts in place. See {@link #reconfigure(long, Map, Duration)} for errors.
     *
     * @return fails with {@link FlotillaException.InvalidRequest} if the host is the last voter or not a member
     * @throws FlotillaException.InvalidRequest instead, if this host can tell at once that the other is not a member: it is
     *     the leader, or it follows one and has never heard of that host id
     */
    public CompletableFuture<Membership> removeMember(long groupId, String hostId, Duration timeout) {
        host.requests.requirePossibleMember(groupId, Objects.requireNonNull(hostId, "hostId"));
        return host.calls.change(groupId, new MembershipEdit.OneHost(hostId, null), timeout);
    }

    /**
     * Takes a snapshot of the local replica's applied state. In-memory state machines also take snapshots
     * automatically, as set in {@link GroupConfig}; on-disk ones do so only on demand. Entries covered by the snapshot
     * are compacted once every member has them.
     *
     * <p>Fails with {@link FlotillaException.SnapshotFailed} if the state machine aborts the snapshot or the storage
     * fails, for example because it is full. Fails with {@link FlotillaException.DeadlineExceeded} after
     * {@code timeout}; the snapshot may still finish later.
     */
    public CompletableFuture<SnapshotInfo> snapshot(long groupId, Duration timeout) {
        return host.requests.submit(new SnapshotRequest(groupId, Request.timeoutNs(timeout)));
    }

    /**
     * Takes a snapshot of the local replica and writes it to a file, which is replaced atomically. Blocks.
     *
     * <p>If a quorum answers within five election timeouts, the export contains every write that was acknowledged before
     * the call. Otherwise it contains everything applied locally. {@link SnapshotInfo#linearizable} says which. Restore it
     * with {@link StoppedHost#importSnapshot}.
     *
     * @param file a path in an existing directory
     * @throws FlotillaException.SnapshotFailed if the snapshot cannot be taken or copied; {@code file} is unchanged
     * @throws FlotillaException.Unavailable if the replica is quarantined
     */
    public SnapshotInfo exportSnapshot(long groupId, Path file) {
        Objects.requireNonNull(file, "file");
        EngineThreads.requireOutside("exportSnapshot");
        requireOpen();
        return SnapshotExport.export(host.engine, host.requests, groupId, file);
    }

    /**
     * Returns the leader known to the local replica.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public LeaderInfo leader(long groupId) {
        return handle(groupId).leader();
    }

    /**
     * Completes when the local replica can serve reads and writes: it is active and knows a leader that has committed
     * an entry in its term. Fails with {@link FlotillaException.Unavailable} if the replica fails or is removed first.
     */
    public CompletableFuture<@Nullable Void> ready(long groupId, Duration timeout) {
        return host.requests.submit(new ReadyRequest(groupId, Request.timeoutNs(timeout)));
    }

    /**
     * Returns the state of the local replica. A removed replica reports the role "removed" until it is stopped or
     * rejoins, or the host restarts.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public GroupInfo info(long groupId) {
        return handle(groupId).info();
    }

    /** Returns the state and metrics of the host and all its replicas. */
    public HostInfo info() {
        return host.info();
    }

    /** Returns a status text for operators: one line per problem, or a single line starting with "ok". */
    public String status() {
        return host.status.words();
    }

    /** Returns the liveness, readiness and current problems of this host. */
    public HostHealth health() {
        return host.status.health();
    }

    /**
     * Returns warnings about future problems, such as an expiring certificate; empty if there are none. Does not block.
     */
    public List<String> warnings() {
        return host.transport.warnings();
    }

    /**
     * Replaces the configured peer addresses (host id to {@code host:port}). Hosts also learn addresses from handshakes
     * and membership changes, so this is needed only if neither host can connect to the other. A new address overrides
     * all learned addresses of that host until the host advertises a different one. Changes are logged.
     *
     * @throws FlotillaException.InvalidRequest if an address is malformed, shared by two hosts or rejected by the
     *     transport; the previous addresses stay in effect
     */
    public void setAddresses(Map<String, String> hostIdToAddress) {
        requireOpen();
        SortedMap<String, String> book = NodeHostConfig.addressBook(hostIdToAddress);
        try {
            host.engine.addresses().setConfiguredAddresses(book);
        } catch (IllegalArgumentException e) {
            throw new FlotillaException.InvalidRequest(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Returns the address that is tried first for each host, by host id. Includes this host if it advertises an
     * address.
     */
    public SortedMap<String, String> addresses() {
        requireOpen();
        return host.engine.addresses().addresses();
    }

    /** The address that this host listens on. */
    public String localAddress() {
        return host.transport.localAddress();
    }

    /** Blocks until another thread has closed this host with {@link #close}. */
    public void awaitClosed() throws InterruptedException {
        EngineThreads.requireOutside("awaitClosed");
        host.awaitClosed();
    }

    /**
     * {@linkplain #drain Drains} for up to 2 s, then stops the replicas, workers and transport, and closes the log
     * store. Blocks. Each shutdown step that hangs is abandoned after 5 s. Idempotent: a concurrent call waits for the
     * first one.
     *
     * <p>Calls that are in flight complete, or fail with a {@link FlotillaException}. Later requests fail with
     * {@link FlotillaException.Stopped}; methods that only report state, such as {@link #health}, keep working. The data
     * directory is unlocked on return, unless a thread that can write to the log store is stuck.
     */
    @Override
    public void close() {
        EngineThreads.requireOutside("NodeHost.close");
        host.close();
    }

    private ReplicaHandle handle(long groupId) {
        ReplicaHandle handle = host.replicas.get(groupId);
        if (handle == null) {
            throw new FlotillaException.UnknownGroup(groupId);
        }
        return handle;
    }

    private void requireOpen() {
        host.lifecycle.requireOpen();
    }
}
