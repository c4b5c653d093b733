package io.flotilla;

import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.Engine;
import io.flotilla.engine.runtime.FileDirectoryGuard;
import io.flotilla.engine.runtime.JvmFlags;
import io.flotilla.engine.runtime.SplitMixRandom;
import io.flotilla.engine.runtime.SystemClock;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.Invitation;
import io.flotilla.host.HostLog;
import io.flotilla.host.HostMonitor;
import io.flotilla.host.HostStatus;
import io.flotilla.host.MachineOpener;
import io.flotilla.host.ReplicaCatalog;
import io.flotilla.host.ReplicaLifecycle;
import io.flotilla.host.ReplicaRegistry;
import io.flotilla.host.ReplicaStarter;
import io.flotilla.host.RequestAdmission;
import io.flotilla.host.SnapshotExport;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEdit;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.MembershipRequest;
import io.flotilla.request.ReadRequest;
import io.flotilla.request.ReadyRequest;
import io.flotilla.request.Request;
import io.flotilla.request.SnapshotRequest;
import io.flotilla.request.TransferRequest;
import io.flotilla.spi.AgentRunner;
import io.flotilla.spi.Clock;
import io.flotilla.spi.DirectoryGuard;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.Transport;
import io.flotilla.spi.TransportException;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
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
    /** A listener that takes longer is left behind. */
    private static final long MONITOR_STOP_MS = 1_000;

    private final NodeHostConfig config;
    private final DirectoryGuard.Guarded directory;
    private final LogDb store;
    private final Transport transport;
    private final Engine engine;
    private final ReplicaRegistry replicas = new ReplicaRegistry();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final ReplicaLifecycle lifecycle;
    private final RequestAdmission requests;
    private final HostStatus status;
    private final AgentRunner.@Nullable Running monitor;

    private NodeHost(NodeHostConfig config, DirectoryGuard.Guarded directory)
            throws LogDbException, TransportException {
        this.config = config;
        this.directory = directory;
        Clock configuredClock = config.clock();
        Clock clock = configuredClock != null ? configuredClock : new SystemClock();
        RandomSource configuredRandom = config.random();
        RandomSource random = configuredRandom != null ? configuredRandom : SplitMixRandom.seededBySystem();
        this.store = config.logDb().open(config.directory().resolve("log"));
        Transport made = null;
        Engine running = null;
        try {
            made = config.transport().create(config.deployment(), config.hostId(), config.listenAddress(), clock);
            this.transport = made;
            running = new Engine(config, store, made, clock, random, events());
            this.engine = running;
            this.lifecycle =
                    new ReplicaLifecycle(config, engine, new ReplicaCatalog(store, engine.snapshots()), replicas);
            this.requests = new RequestAdmission(config.hostId(), engine, lifecycle, replicas);
            this.status = new HostStatus(config.hostId(), engine, transport, lifecycle, replicas);
            this.monitor = monitor(clock);
        } catch (LogDbException | TransportException | RuntimeException | Error e) {
            if (running != null) {
                running.close(CompletableFuture.completedFuture(null), List.of());
                throw e;
            }
            if (made != null) {
                made.close();
            }
            store.close();
            throw e;
        }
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
        JvmFlags.require();
        DirectoryGuard configured = config.directoryGuard();
        DirectoryGuard.Guarded directory =
                (configured != null ? configured : new FileDirectoryGuard()).guard(config.directory());
        try {
            return new NodeHost(config, directory);
        } catch (LogDbException e) {
            release(directory);
            throw new FlotillaException.BadDirectory(String.valueOf(e.getMessage()), e);
        } catch (TransportException e) {
            release(directory);
            throw new FlotillaException.InvalidRequest(String.valueOf(e.getMessage()), e);
        } catch (RuntimeException | Error e) {
            release(directory);
            throw e;
        }
    }

    /**
     * Bootstraps, joins or restarts a replica, as {@code group} specifies. Blocks while the state machine opens or
     * recovers from its latest snapshot. Returns before the replica is active; use {@link #ready} to wait for that.
     *
     * <p>A replica that was removed from its group can rejoin with {@link GroupConfig#joining}, without being stopped
     * first.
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
        lifecycle.start(group, factory);
    }

    /** Who runs the agents sees everything as it is; a monitor is started there only for a listener. */
    private AgentRunner.@Nullable Running monitor(Clock clock) {
        HostListener listener = config.listener();
        if (config.agentRunner() != null && listener == null) {
            return null;
        }
        HostLog log = new HostLog(config.hostId(), clock.nanoTime());
        return engine.runBeside(new HostMonitor(engine, transport, replicas, clock, log, listener));
    }

    private GroupEvents events() {
        return new GroupEvents() {
            @Override
            public void onInvited(Invitation invitation) {
                lifecycle.onInvited(invitation);
            }

            @Override
            public void onInstalling(ReplicaHandle handle, InitialState next) {
                lifecycle.onInstalling(handle, next);
            }

            @Override
            public void onRemoved(ReplicaKey key) {
                lifecycle.onRemoved(key);
            }
        };
    }

    /**
     * Restarts a replica with the settings of its last start on this host. Blocks; see
     * {@link #startReplica(GroupConfig, StateMachineFactory)}.
     *
     * @throws FlotillaException.InvalidRequest if the group was never started here, or its replica was removed
     */
    public void startReplica(long groupId, StateMachineFactory factory) {
        requireOpen();
        startReplica(lifecycle.recordedSettings(groupId), factory);
    }

    /**
     * Stops the local replica without removing it from its group, or cancels a pending start or join. Completes when
     * the state machine is closed. Fails with {@link FlotillaException.UnknownGroup} if there is nothing to stop.
     */
    public CompletableFuture<@Nullable Void> stopReplica(long groupId) {
        requireOpen();
        return lifecycle.stop(groupId);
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
        return lifecycle.resume(groupId);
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
        return requests.propose(groupId, payload.length, payload, null, 0, timeout, Routing.FORWARD);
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
        return requests.propose(groupId, length, null, buffer, offset, timeout, routing);
    }

    /**
     * Performs a linearizable read (ReadIndex, Raft thesis §6.4) on the local replica, in any role. Queries are
     * in-process objects and are not forwarded, so the read fails with {@link FlotillaException.UnknownGroup} if this
     * host has no replica of the group or its replica was removed.
     */
    public CompletableFuture<@Nullable Object> read(long groupId, Object query, Duration timeout) {
        Objects.requireNonNull(query, "query");
        return requests.submit(new ReadRequest(groupId, query, Request.timeoutNs(timeout)), timeout);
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
        requireOpen();
        ReplicaHandle handle = requests.member(groupId);
        if (engine.isSplitBrain()) {
            throw ReplicaStarter.takesNoPart(config.hostId(), String.valueOf(engine.failure()));
        }
        if (handle.isStuck()) {
            throw new FlotillaException.Unavailable(Outcome.NOT_APPLIED, handle.words(), null);
        }
        try {
            return handle.machine().lookup(query);
        } catch (FlotillaException e) {
            throw handle.machine().isClosed() ? handle.lookupFailure(e) : e;
        } catch (Throwable e) { // whatever user code throws, as for a read
            throw handle.lookupFailure(e);
        }
    }

    /**
     * Transfers leadership to a voter. Can be called on any member's host. Completes when the target is the leader
     * (immediately if it already is), and otherwise fails with the reason.
     */
    public CompletableFuture<@Nullable Void> transferLeadership(long groupId, long targetReplicaId, Duration timeout) {
        return requests.submit(
                new TransferRequest(groupId, targetReplicaId, Request.timeoutNs(timeout), false), timeout);
    }

    /**
     * As {@link #transferLeadership(long, long, Duration)}, with the voter identified by its host.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public CompletableFuture<@Nullable Void> transferLeadership(long groupId, String targetHostId, Duration timeout) {
        Membership members = handle(groupId).membership();
        for (Map.Entry<Long, String> voter : members.voters().entrySet()) {
            if (voter.getValue().equals(targetHostId)) {
                return transferLeadership(groupId, voter.getKey(), timeout);
            }
        }
        return CompletableFuture.failedFuture(
                new FlotillaException.InvalidRequest("host \"" + targetHostId + "\" has no voter of group " + groupId
                        + "; voters are on " + members.voters().values()));
    }

    /**
     * Replaces the membership of a group. New members join as learners. Once they have caught up, joint consensus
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
     * @param target all desired members by host id, including at least one voter
     * @return the resulting membership. Fails with {@link FlotillaException.DeadlineExceeded}, naming the hosts needed,
     *     if the timeout expires; the change then stays pending. Fails with {@link FlotillaException.Busy} if a later
     *     change replaces this one, and with {@link FlotillaException.InvalidRequest} if {@code target} is invalid
     */
    public CompletableFuture<Membership> reconfigure(long groupId, Map<String, MemberSpec> target, Duration timeout) {
        return requests.change(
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
        return requests.change(
                groupId, new MembershipEdit.Replace(new TreeMap<>(target), expectedMembershipIndex), timeout);
    }

    /**
     * Reads the committed membership and its log index. The read is linearizable: it reflects every change that completed
     * before the call, on any host. It needs a quorum.
     */
    public CompletableFuture<MembershipEntry> membership(long groupId, Duration timeout) {
        return requests.submit(new MembershipRequest(groupId, Request.timeoutNs(timeout)), timeout);
    }

    /**
     * Adds a voter to the leader's current membership, promotes a learner, or updates a voter's address. Cancels a pending
     * removal of that host, and leaves pending changes of other hosts in place. Completes when the host is a voter. See
     * {@link #reconfigure(long, Map, Duration)} for errors.
     *
     * @param address {@code host:port}, or empty to keep the known address
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public CompletableFuture<Membership> addMember(long groupId, String hostId, String address, Duration timeout) {
        Objects.requireNonNull(hostId, "hostId");
        handle(groupId);
        return requests.change(groupId, new MembershipEdit.OneHost(hostId, MemberSpec.voter(address)), timeout);
    }

    /**
     * Removes a host from the leader's current membership. Cancels a pending addition of that host, and leaves pending
     * changes of other hosts in place. See {@link #reconfigure(long, Map, Duration)} for errors.
     *
     * @return fails with {@link FlotillaException.InvalidRequest} if the host is the last voter or not a member
     * @throws FlotillaException.InvalidRequest instead, if this host can tell at once that the other is not a member: it is
     *     the leader, or it follows one and has never heard of that host id
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public CompletableFuture<Membership> removeMember(long groupId, String hostId, Duration timeout) {
        requests.requirePossibleMember(handle(groupId), Objects.requireNonNull(hostId, "hostId"));
        return requests.change(groupId, new MembershipEdit.OneHost(hostId, null), timeout);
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
        return requests.submit(new SnapshotRequest(groupId, Request.timeoutNs(timeout)), timeout);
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
        return SnapshotExport.export(engine, requests, groupId, file);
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
     * an entry in its term.
     */
    public CompletableFuture<@Nullable Void> ready(long groupId, Duration timeout) {
        return requests.submit(new ReadyRequest(groupId, Request.timeoutNs(timeout)), timeout);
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
        List<GroupInfo> groups = new ArrayList<>();
        replicas.all().forEach(handle -> groups.add(handle.info()));
        return new HostInfo(
                config.deployment(),
                config.hostId(),
                transport.localAddress(),
                engine.identity().storeIncarnation(),
                groups,
                new TreeMap<>(transport.connections()),
                store.info(),
                engine.counters(),
                engine.underWay());
    }

    /** Returns a status text for operators: one line per problem, or a single line starting with "ok". */
    public String status() {
        return status.words();
    }

    /** Returns the liveness, readiness and current problems of this host. */
    public HostHealth health() {
        return status.health();
    }

    /**
     * Returns warnings about future problems, such as an expiring certificate; empty if there are none. Does not block.
     */
    public List<String> warnings() {
        return transport.warnings();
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
            engine.addresses().tell(book);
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
        return engine.addresses().addresses();
    }

    /** The address that this host listens on. */
    public String localAddress() {
        return transport.localAddress();
    }

    /** Blocks until another thread has closed this host with {@link #close}. */
    public void awaitClosed() throws InterruptedException {
        EngineThreads.requireOutside("awaitClosed");
        closed.await();
    }

    /**
     * Transfers leadership away on a best-effort basis, stops the replicas, workers and transport, and closes the log
     * store. Blocks. Each shutdown step that hangs is abandoned after 5 s. Idempotent.
     */
    @Override
    public void close() {
        EngineThreads.requireOutside("NodeHost.close");
        if (!lifecycle.close()) {
            return;
        }
        boolean interrupted = Thread.interrupted();
        if (monitor != null) {
            monitor.stop(MONITOR_STOP_MS);
        }
        List<Runnable> closing = new ArrayList<>();
        replicas.all().forEach(handle -> handle.machine().stopSaving());
        replicas.all()
                .forEach(handle -> closing.add(() -> {
                    var unused = MachineOpener.release(handle);
                }));
        try {
            if (engine.close(lifecycle.startsEnded(), closing)) {
                release(directory);
            }
        } finally {
            lifecycle.abandonStops();
            closed.countDown();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static void release(DirectoryGuard.Guarded directory) {
        try {
            directory.release();
        } catch (IOException e) {
            throw new java.io.UncheckedIOException("cannot release the data directory lock", e);
        }
    }

    private ReplicaHandle handle(long groupId) {
        ReplicaHandle handle = replicas.get(groupId);
        if (handle == null) {
            throw new FlotillaException.UnknownGroup(groupId);
        }
        return handle;
    }

    private void requireOpen() {
        lifecycle.requireOpen();
    }
}
