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
 * A process' part in a deployment: it holds replicas of many groups, which share its threads, its log store and one
 * connection per other host.
 *
 * <p>Thread safe. Methods that answer a future do not block; futures complete exactly once, at the latest at their deadline (to about 20 ms), with
 * a value or a {@link FlotillaException}. What is chained to them without an executor runs on the engine's apply threads and must not block, or on the
 * completion executor that was configured. Blocking methods say so, and throw {@link
 * FlotillaException.WouldDeadlock} when called from there.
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
     * Opens a host: locks its directory, opens its log store, checks its identity against what is recorded there, and
     * begins to listen. Blocks for disk and network set-up.
     *
     * @throws FlotillaException.BadDirectory if the directory is in use, foreign, newer, or another host's
     * @throws FlotillaException.InvalidRequest if settings contradict one another, the address cannot be bound, or the program lacks what Flotilla needs (flags of the
     *     JVM, a version of a library)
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
     * Starts a replica: a founding member (first start or restart), or by its record alone. Blocks while the state machine opens, or recovers from its
     * newest snapshot. Returns before the replica
     * takes part: {@link #ready} waits for that.
     *
     * @throws FlotillaException.InvalidRequest if it runs already, or contradicts the record: the message names both sides
     * @throws FlotillaException.Unavailable if the state machine cannot be made or opened, its snapshot is missing or damaged, it knows more than the log or less than what the log has
     *     forgotten, or the host takes no part any more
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
     * Starts the replica of a group that was started on this host before; it gets the settings of its last start. See {@link
     * #startReplica(GroupConfig, StateMachineFactory)}.
     *
     * @throws FlotillaException.InvalidRequest if the group was never started here
     */
    public void startReplica(long groupId, StateMachineFactory factory) {
        requireOpen();
        startReplica(lifecycle.recordedSettings(groupId), factory);
    }

    /** Stops this host's replica of a group, without leaving the group, or cancels a pending start or join. Completes when its state machine is closed. */
    public CompletableFuture<@Nullable Void> stopReplica(long groupId) {
        requireOpen();
        return lifecycle.stop(groupId);
    }

    /**
     * Ends the quarantine of a group's replica on this host, once what caused it is mended. Completes when that is durable; the replica takes part from its
     * next start, by {@link #startReplica(long, StateMachineFactory)} at once or when this host is opened again. That makes a new state machine and reads
     * everything from the disk. Two kinds start again only with their host: a machine on disk that failed in {@code sync}, and any on a {@link LogDb} without
     * {@link LogDb#recover recover}.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group, running or stopped
     */
    public CompletableFuture<@Nullable Void> resume(long groupId) {
        requireOpen();
        return lifecycle.resume(groupId);
    }

    /**
     * Proposes a command, forwarding to the leader's host; while nobody leads, it waits. A host without a replica of the group asks the others where it is led; they have to be
     * of a release that does the same. Fails with {@link FlotillaException.UnknownGroup} if none that is connected, or is within a second, has the group. The payload is copied before the call returns.
     */
    public CompletableFuture<ProposalResult> propose(long groupId, byte[] payload, Duration timeout) {
        Objects.requireNonNull(payload, "payload");
        return requests.propose(groupId, payload.length, payload, null, 0, timeout, Routing.FORWARD);
    }

    /** Proposes {@code length} bytes of {@code buffer} from {@code offset}; they are copied before the call returns. */
    public CompletableFuture<ProposalResult> propose(
            long groupId, DirectBuffer buffer, int offset, int length, Duration timeout, Routing routing) {
        Objects.requireNonNull(buffer, "buffer");
        Objects.requireNonNull(routing, "routing");
        buffer.boundsCheck(offset, length);
        return requests.propose(groupId, length, null, buffer, offset, timeout, routing);
    }

    /**
     * Reads linearizably (ReadIndex, thesis §6.4) from this host's replica, whatever its role. A query is an object of this process: without a replica here it fails with {@link
     * FlotillaException.UnknownGroup}.
     */
    public CompletableFuture<@Nullable Object> read(long groupId, Object query, Duration timeout) {
        Objects.requireNonNull(query, "query");
        return requests.submit(new ReadRequest(groupId, query, Request.timeoutNs(timeout)), timeout);
    }

    /**
     * Reads what this host's replica has applied, however old. Runs the state machine's lookup on the caller's thread.
     *
     * @throws FlotillaException.UnknownGroup if no replica runs here
     * @throws FlotillaException.LookupFailed with what the lookup threw
     * @throws FlotillaException.Unavailable while the state machine is STUCK, or another is made from a snapshot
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
     * Hands leadership of a group to a voter; done at once if it leads already. Completes when the target leads, fails with the reason otherwise. Can be asked on any
     * member's host.
     */
    public CompletableFuture<@Nullable Void> transferLeadership(long groupId, long targetReplicaId, Duration timeout) {
        return requests.submit(
                new TransferRequest(groupId, targetReplicaId, Request.timeoutNs(timeout), false), timeout);
    }

    /** As {@link #transferLeadership(long, long, Duration)}, to the voter on a host. */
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
     * Changes who belongs to a group. New members come as learners; once they have caught up, one step makes {@code target} the members and removes the
     * others. One operation that can be repeated: to ask for what is under way waits for it, to ask for what is done completes at once, and a target that
     * comes early enough takes the place of the one before. A host that has lost its disk and is named again is replaced by a new replica.
     *
     * <p>A learner never receives the entry that removes it. If it is called on a learner that {@code target} leaves out,
     * this method therefore fails with outcome {@link Outcome#UNKNOWN}.
     *
     * @param target every host that shall be a member, by hostId; at least one voter
     * @return completes with the membership that it led to; fails with {@link FlotillaException.DeadlineExceeded} while the change goes on, naming who is
     *     missing, and with {@link FlotillaException.Busy} when another change has taken its place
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
     * Saves everything that this host's replica has applied. Machines in memory are saved by themselves too, as their {@link GroupConfig} says, those on disk only
     * here. The log forgets what is saved as soon as every member has it.
     *
     * <p>Fails with {@link FlotillaException.SnapshotFailed} when the machine gave it up or the storage failed, as a full one does, and with {@link
     * FlotillaException.DeadlineExceeded} after {@code timeout}; it may still be made then.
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

    /** Who leads, as this host's replica knows it. */
    public LeaderInfo leader(long groupId) {
        return handle(groupId).leader();
    }

    /** Completes when this host's replica takes part and knows a leader that has committed in its term (reads and writes can be served). */
    public CompletableFuture<@Nullable Void> ready(long groupId, Duration timeout) {
        return requests.submit(new ReadyRequest(groupId, Request.timeoutNs(timeout)), timeout);
    }

    /** One replica in figures. */
    public GroupInfo info(long groupId) {
        return handle(groupId).info();
    }

    /** The host and all its replicas in figures. */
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

    /** Why something is not moving, in words for an operator; a line per thing that is wrong, or one line that all is well. */
    public String status() {
        return status.words();
    }

    /** Whether this host can do its work, and what is wrong if it cannot. */
    public HostHealth health() {
        return status.health();
    }

    /** What an operator has to do in time though everything works, in words, such as to renew a certificate; empty if nothing. Does not block. */
    public List<String> warnings() {
        return transport.warnings();
    }

    /**
     * Says where hosts are, hostId to {@code host:port}, in place of what was configured or said so before. Hosts tell one another their addresses, and so do
     * changes of members, so that this is needed only for a host that can neither be called nor call. An address that is new here counts before all that was learned
     * of its host, until the host says another one. What changed is logged.
     *
     * @throws FlotillaException.InvalidRequest if an address does not parse, two hosts have the same, or the transport may
     *     not use one; the former addresses stay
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

    /** Where each host is reached, by hostId: of several addresses the one that is tried first. Has this host itself if it tells others its address. */
    public SortedMap<String, String> addresses() {
        requireOpen();
        return engine.addresses().addresses();
    }

    /** The address that this host listens on. */
    public String localAddress() {
        return transport.localAddress();
    }

    /** Waits until this host is closed, by {@link #close} on another thread: for a program that does nothing else. */
    public void awaitClosed() throws InterruptedException {
        EngineThreads.requireOutside("awaitClosed");
        closed.await();
    }

    /** Hands leaderships over as well as it can, stops replicas, workers and transport, closes the log store. Blocks for half a minute at most, and for less when nothing hangs. Idempotent. */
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
            throw new java.io.UncheckedIOException("the lock of the data directory cannot be given back", e);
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
