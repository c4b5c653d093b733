package io.flotilla.engine.lifecycle;

import io.flotilla.FlotillaException;
import io.flotilla.ProblemKind;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.EngineConfig;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.identity.AddressBook;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.log.PendingWrites;
import io.flotilla.engine.routing.RequestRouter;
import io.flotilla.engine.runtime.HostThreads;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.engine.snapshot.SnapshotInstaller;
import io.flotilla.engine.snapshot.SnapshotScheduler;
import io.flotilla.engine.snapshot.TransferWatch;
import io.flotilla.engine.worker.ActiveReplicas;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.Gauges;
import io.flotilla.engine.worker.GroupEvents;
import io.flotilla.engine.worker.Invitation;
import io.flotilla.engine.worker.StartingReplicas;
import io.flotilla.engine.worker.Timers;
import io.flotilla.model.Membership;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.LocalInput;
import io.flotilla.raft.InitialState;
import io.flotilla.raft.ProtocolError;
import io.flotilla.raft.RaftConfig;
import io.flotilla.raft.RaftNode;
import io.flotilla.raft.RaftObserver;
import io.flotilla.replica.GroupClock;
import io.flotilla.replica.ProposalBatcher;
import io.flotilla.replica.Replica;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.ReplicaPhase;
import io.flotilla.replica.ReplicaServices;
import io.flotilla.replica.Symptom;
import io.flotilla.report.GroupLog;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.RandomSource;
import io.flotilla.statemachine.StateMachineKind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the replicas of one step worker: it takes each from {@link ReplicaPhase#STARTING} into
 * {@link ActiveReplicas}. A stop waits for the replica's work on other threads, and then for its writes. Owned by the
 * step worker.
 */
public final class Lifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(Lifecycle.class);

    /** Read ids count up from a random number. This many high bits start as 0, so that the ids cannot overflow. */
    private static final int READ_ID_HEADROOM_BITS = 2;

    /** A replica that has left its worker, and still has work on other threads. */
    private record Stopping(Replica replica, Control.Stop stop) {}

    /** The host-wide components needed to start a replica. */
    public record Host(
            EngineConfig config,
            InternalLimits limits,
            RandomSource random,
            PeerIncarnations incarnations,
            AddressBook addresses,
            HostThreads threads,
            GroupEvents events) {}

    private final Host host;
    private final Timers timers;
    private final ActiveReplicas groups;
    private final PendingWrites writes;
    private final ReplicaServices services;
    private final RaftObserver observer;
    private final ProposalBatcher batcher = new ProposalBatcher();
    private final SnapshotInstaller installs;
    private final TransferWatch transferWatch;

    private final StartingReplicas starting;
    /**
     * For each waiting group, the initial members that accepted this host's store by answering a query, rather than by
     * persisting its incarnation.
     */
    private final TreeMap<Long, Set<String>> acceptedBy = new TreeMap<>();

    /** The replicas whose bootstrap check has yet to begin. */
    private final ArrayDeque<Control.Start> unchecked = new ArrayDeque<>(0);

    /** The groups that have invited this host, and whose start is in progress or has failed. */
    private final TreeSet<Long> invited = new TreeSet<>();

    private final ArrayList<Stopping> stopping = new ArrayList<>(0);
    private final ArrayList<Control.Stop> leaving = new ArrayList<>(0);
    /** The futures of stop commands that are still pending. */
    private final ArrayList<CompletableFuture<?>> pendingStops = new ArrayList<>(0);

    private @Nullable String fenced;

    public Lifecycle(
            Host host,
            Timers timers,
            ActiveReplicas groups,
            StartingReplicas starting,
            PendingWrites writes,
            ReplicaServices services,
            SnapshotScheduler snapshotScheduler,
            RaftObserver observer,
            RequestRouter router) {
        this.starting = starting;
        this.host = host;
        this.timers = timers;
        this.groups = groups;
        this.writes = writes;
        this.services = services;
        this.observer = observer;
        this.transferWatch = snapshotScheduler.transferWatch();
        this.installs = new SnapshotInstaller(
                host.threads(),
                host.events(),
                groups,
                starting,
                writes,
                services,
                snapshotScheduler,
                this::startInstallingReplica,
                router);
    }

    GroupEvents events() {
        return host.events();
    }

    GroupLog groupLog() {
        return services.host().groupLog();
    }

    /** The replica that waits for other initial members; null if the group has none. */
    @Nullable
    ReplicaHandle waitingReplica(long groupId) {
        Control.Start start = waitingStart(groupId);
        return start == null ? null : start.handle();
    }

    private Control.@Nullable Start waitingStart(long groupId) {
        return waitingGroups().contains(groupId) ? starting.find(groupId) : null;
    }

    /** Records that this host waits for an invitation to the group. */
    public void expectInvitation(long groupId) {
        starting.setJoining(groupId, true);
        invited.remove(groupId);
    }

    /** Whether a replica of the group is expected, although no start command has arrived yet. */
    boolean isExpected(long groupId) {
        return starting.isExpected(groupId);
    }

    /** Called when a leader invites the store with incarnation {@code store} to run a replica. */
    public void onInvitation(Invitation invitation, long store) {
        long groupId = invitation.groupId();
        boolean wanted = starting.isJoining(groupId) || (host.events().hasResolver() && groups.find(groupId) == null);
        if (wanted
                && host.incarnations().isOwn(store)
                && fenced == null
                && invitation.replicaId() > 0
                && invitation.leaderId() > 0
                && invited.add(groupId)
                && !host.threads().openings.offer(() -> host.events().onInvited(invitation))) {
            invited.remove(groupId); // the leader repeats its invitation
        }
    }

    /** Clears a declined invitation, so that the next one is not ignored as a duplicate. */
    public void onDeclined(long groupId) {
        invited.remove(groupId);
    }

    // ---- start ------------------------------------------------------------------------------------------------------

    public void start(Control.Start start) {
        long groupId = start.groupId();
        starting.setJoining(groupId, false);
        starting.setRefusal(groupId, null);
        invited.remove(groupId);
        if (starting.isInstalling(groupId)) {
            replaceInstallingReplica(start);
            return;
        }
        String quarantine = start.quarantine();
        if (quarantine != null) {
            starting.add(start);
            start.handle().publishQuarantine(quarantine);
            return;
        }
        // While the record says that a restore is pending, its snapshot must stay, and a directory must get no updates.
        ReplicaMachine machine = start.handle().machine();
        boolean endsRestore = machine.kind() == StateMachineKind.ON_DISK && machine.restoredIndex() > 0;
        if (start.bootstrap() == null && fenced != null) {
            // A stop no longer waits for writes, so this start's records could replace newer ones.
            activateOrWait(start);
            return;
        }
        if (start.bootstrap() == null && !endsRestore) {
            start.records().forEach(writes::add);
            activateOrWait(start);
            return;
        }
        starting.add(start);
        if (start.bootstrap() != null) {
            writes.add(start.bootstrap());
        }
        start.records().forEach(writes::add);
        writes.whenAllDurable(() -> {
            if (starting.contains(start)) {
                activateOrWait(start);
            }
        });
    }

    private void activateOrWait(Control.Start start) {
        ReplicaHandle handle = start.handle();
        PeerIncarnations pins = host.incarnations();
        List<String> missing = awaitedHosts(start);
        if (missing.isEmpty()) {
            checkOrActivate(start);
            return;
        }
        // A check that has begun continues.
        handle.publishPhase(
                isChecking(start) ? ReplicaPhase.CHECKING : ReplicaPhase.AWAITING_MEMBERS,
                ProblemKind.AWAITING_MEMBERS,
                "waiting: these initial members have not yet "
                        + (pins.hostsPinningFormerStore().isEmpty()
                                ? "completed a handshake with this host: "
                                : "accepted this host's new store for the group: ")
                        + missing + "; every initial member must be up once to bootstrap the group");
        starting.addWaiting(start);
    }

    private void checkOrActivate(Control.Start start) {
        if (fenced != null || !BootstrapChecks.isNeeded(start, host.events(), host.addresses())) {
            onChecked(start);
            return;
        }
        starting.addWaiting(start);
        if (!isChecking(start)) {
            start.handle()
                    .publishPhase(
                            ReplicaPhase.CHECKING,
                            ProblemKind.AWAITING_MEMBERS,
                            "waiting: asking the "
                                    + (start.waitFor().isEmpty() ? "configured peers" : "other initial members")
                                    + " about the group");
            unchecked.add(start);
        }
    }

    /** Whether the bootstrap check of that start has begun, and its replica still waits for the result. */
    boolean isChecking(Control.Start start) {
        return start.handle().status().phase() == ReplicaPhase.CHECKING && starting.contains(start);
    }

    /** Records why a peer's group keeps a replica from becoming active. Returns whether the reason is new. */
    boolean onRefused(long groupId, String reason) {
        return !reason.equals(starting.setRefusal(groupId, reason));
    }

    /** The next replica whose bootstrap check should begin; null if there is none. */
    Control.@Nullable Start takeUnchecked() {
        return unchecked.poll();
    }

    /** Activates a replica that has passed its bootstrap check, or needs none. */
    void onChecked(Control.Start start) {
        ReplicaHandle handle = start.handle();
        long groupId = handle.config().groupId();
        PeerIncarnations pins = host.incarnations();
        starting.remove(groupId);
        if (acceptedBy.remove(groupId) != null) { // persist the peers' acceptance before voting or acknowledging
            writes.add(pins.initialStores()
                    .recordAcceptance(
                            groupId, handle.groupUid(), handle.membership(), pins.ownHostId(), pins.ownStore()));
        }
        if (BootstrapChecks.isNewSoleMember(start)) {
            host.events().onBootstrappedAlone(groupId);
        }
        host.events().onActivated();
        activate(start);
    }

    private List<String> awaitedHosts(Control.Start start) {
        Set<String> accepted = acceptedBy.getOrDefault(start.groupId(), Set.of());
        return host.incarnations().hostsYetToPin(start.waitFor()).stream()
                .filter(peer -> !accepted.contains(peer))
                .toList();
    }

    /** A live view of the groups whose replica waits for other initial members. */
    NavigableSet<Long> waitingGroups() {
        return starting.waitingGroups();
    }

    /** The hosts for which the group's replica waits; empty if it does not wait. */
    List<String> awaitedHosts(long groupId) {
        Control.Start start = waitingStart(groupId);
        return start == null ? List.of() : awaitedHosts(start);
    }

    /** Called when another initial member has accepted this host's store for a waiting replica. */
    void onAccepted(long groupId, String peer) {
        Control.Start start = waitingStart(groupId);
        if (start != null) {
            acceptedBy.computeIfAbsent(groupId, id -> new TreeSet<>()).add(peer);
            activateOrWait(start);
        }
    }

    /** Discards a waiting replica, so that it never becomes active. */
    void discardWaiting(long groupId) {
        Control.Start start = removeStart(groupId);
        if (start != null) {
            start.handle().retire();
        }
    }

    /** Starts the replicas whose initial members have all accepted this host's store by now. */
    public void onPinsChanged() {
        waitingGroups().stream()
                .map(starting::find)
                .filter(Objects::nonNull)
                .toList()
                .forEach(this::activateOrWait);
    }

    private void activate(Control.Start start) {
        ReplicaHandle handle = start.handle();
        if (fenced != null) {
            handle.publishFailure(fenced);
            return;
        }
        SnapshotRecord snapshot = handle.snapshot();
        if (snapshot != null && snapshot.installing() && !handle.awaitsUpgrade()) {
            installs.resume(handle, start.start(), start.logSize());
            return;
        }
        RaftNode raft = createRaftNode(handle, start.start());
        if (raft == null) {
            return;
        }
        Replica replica = createReplica(handle, raft, start.logSize());
        add(replica);
        transferWatch.onStarted(replica);
        groups.hooks().onStarted(replica);
        if ((isOnlyVoter(replica) || (start.bootstrap() != null && campaignsFirst(handle)))
                && groups.hooks().tryAcquireElectionSlot(replica)) {
            groups.input(replica, new LocalInput.Campaign());
        } else if (start.bootstrap() == null) {
            groups.hooks().onRestarted(replica);
        }
    }

    /** Creates the Raft node. If the stored state is inconsistent, publishes the failure and returns null. */
    private @Nullable RaftNode createRaftNode(ReplicaHandle handle, InitialState from) {
        try {
            return new RaftNode(raftConfig(handle), from, host.random(), observer, timers.protocolNowNs());
        } catch (ProtocolError e) {
            LOG.error("{} cannot start", handle.key(), e);
            handle.publishFailure(String.valueOf(e.getMessage()));
            return null;
        }
    }

    private Replica createReplica(ReplicaHandle handle, RaftNode raft, @Nullable LogSize logSize) {
        long firstReadId = host.random().nextLong() >>> READ_ID_HEADROOM_BITS;
        return new Replica(handle, raft, services, batcher, firstReadId, logSize);
    }

    private void add(Replica replica) {
        groups.add(replica);
        replica.publishStatus(timers.protocolNowNs());
        groups.touch(replica);
    }

    private RaftConfig raftConfig(ReplicaHandle handle) {
        GroupConfig group = handle.config();
        EngineConfig engine = host.config();
        return new RaftConfig(
                new ReplicaKey(group.groupId(), group.replicaId()),
                handle.groupUid(),
                TimeUnit.MILLISECONDS.toNanos(group.electionTimeoutMs()),
                true,
                true,
                engine.maxInflightBytes(),
                engine.maxInflightMessages(),
                host.limits().maxMessageBytes(),
                engine.cachedBytesPerGroup(),
                !handle.isWitness());
    }

    /** Whether the replica is the only voter, so that it need not wait for a leader. */
    private static boolean isOnlyVoter(Replica replica) {
        Membership now = replica.raft().membership();
        return !now.isJoint()
                && now.voters().size() == 1
                && now.witnesses().isEmpty()
                && now.voters().containsKey(replica.key().replicaId());
    }

    /**
     * Whether this is the initial member that starts a new group's first election at once. The choice depends on the
     * group id, which spreads the leaders.
     */
    private static boolean campaignsFirst(ReplicaHandle handle) {
        List<Long> voters = new ArrayList<>(handle.membership().voters().keySet());
        int first = Math.floorMod(handle.config().groupId(), voters.size());
        return voters.get(first) == handle.config().replicaId();
    }

    // ---- snapshot installation --------------------------------------------------------------------------------------

    public SnapshotInstaller installer() {
        return installs;
    }

    private void startInstallingReplica(
            ReplicaHandle handle, InitialState from, String text, @Nullable LogSize logSize) {
        RaftNode raft = createRaftNode(handle, from);
        if (raft == null) {
            return;
        }
        Replica temporary = createReplica(handle, raft, null);
        temporary.enterInstallingState(new Symptom(ProblemKind.INSTALLING_SNAPSHOT, text), logSize);
        add(temporary);
    }

    /**
     * Replaces the temporary replica once the state machine has restored the snapshot. The new replica continues the
     * temporary replica's log.
     */
    private void replaceInstallingReplica(Control.Start start) {
        long groupId = start.groupId();
        Replica temporary = installs.finishInstall(groupId);
        if (temporary == null) {
            start.handle().publishPhase(ReplicaPhase.FAILED, ProblemKind.START_FAILED, "its Raft node cannot start");
            return;
        }
        if (temporary.failure() != null) {
            ReplicaHandle failed = temporary.handle();
            start.handle().publishPhase(failed.status().phase(), failed.symptoms());
            groups.add(temporary);
            return;
        }
        temporary.handle().retire();
        InitialState from =
                temporary.raft().restart().withAppliedIndex(start.start().appliedIndex());
        Control.Start next = new Control.Start(start.handle(), from, null, List.of(), List.of(), start.logSize(), null);
        starting.add(next);
        start.records().forEach(writes::add);
        writes.whenAllDurable(() -> {
            if (starting.contains(next)) {
                starting.remove(groupId);
                activate(next);
            }
        });
    }

    // ---- stop -------------------------------------------------------------------------------------------------------

    public void stop(Control.Stop stop) {
        trackStop(stop.done());
        starting.setJoining(stop.groupId(), false);
        invited.remove(stop.groupId());
        Control.Start early = removeStart(stop.groupId());
        if (early != null) {
            early.handle().retire();
        }
        if (installs.deferStop(stop)) {
            return;
        }
        Replica replica =
                starting.isInstalling(stop.groupId()) ? installs.cancel(stop.groupId()) : groups.remove(stop.groupId());
        if (replica == null) {
            finishStop(stop, false, () -> early == null ? null : early.start());
            return;
        }
        GroupClock.saveBeforeStop(replica);
        replica.failPending(ActiveReplicas.stoppedError(replica.key().toString()));
        replica.handle().retire();
        replica.handle().machine().stopSaving();
        stopping.add(new Stopping(replica, stop));
        finishStops();
    }

    /** Makes sure that this future completes, even if the host closes first. */
    private void trackStop(CompletableFuture<?> future) {
        pendingStops.removeIf(CompletableFuture::isDone);
        pendingStops.add(future);
    }

    private Control.@Nullable Start removeStart(long groupId) {
        acceptedBy.remove(groupId);
        return starting.remove(groupId);
    }

    /** Finishes the stops and installs whose replicas have no more work on other threads. */
    public void finishStops() {
        installs.onWorkEnded();
        stopping.removeIf(entry -> {
            if (entry.replica.isBusy()) {
                return false;
            }
            // A failed replica may have state in memory that was never written.
            finishStop(
                    entry.stop,
                    entry.replica.handle().isRemoved(),
                    () -> entry.replica.failure() == null ? entry.replica.raft().restart() : null);
            return true;
        });
    }

    /**
     * Completes a stop once the replica's writes are durable, including the tombstone of a removed replica. If the
     * store has failed, completes the stop at once, without a state to restart from.
     */
    private void finishStop(Control.Stop stop, boolean removed, Supplier<@Nullable InitialState> restart) {
        if (fenced != null) {
            services.runCallback(() -> stop.done().complete(null));
            return;
        }
        leaving.add(stop);
        Runnable end = () -> {
            leaving.remove(stop);
            InitialState found = restart.get();
            services.runCallback(() -> stop.done().complete(found));
        };
        writes.whenAllDurable(removed ? () -> writes.whenAllDurable(end) : end);
    }

    // ---- the host ---------------------------------------------------------------------------------------------------

    /**
     * Called when the log store has failed. From then on no replica starts, and stopping a replica does not wait for
     * writes.
     */
    public void onFenced(String reason) {
        fenced = reason;
        installs.onFenced(reason);
        leaving.forEach(stop -> services.runCallback(() -> stop.done().complete(null)));
        leaving.clear();
    }

    /** Called when the worker has stopped. */
    public void close(FlotillaException cause) {
        stopping.clear();
        pendingStops.forEach(future -> future.completeExceptionally(cause));
        pendingStops.clear();
    }

    public void reportGauges(Gauges load) {
        load.add("starts_and_stops", starting.pendingCount() + stopping.size() + leaving.size());
    }
}
