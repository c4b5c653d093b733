package io.flotilla.host;

import static io.flotilla.request.Futures.catchIntoFuture;

import io.flotilla.CommandFailure;
import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.GroupState;
import io.flotilla.Groups;
import io.flotilla.LeaderInfo;
import io.flotilla.OpenSnapshot;
import io.flotilla.RecordedReplica;
import io.flotilla.SnapshotInfo;
import io.flotilla.codec.GroupCall;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.Engine;
import io.flotilla.engine.worker.Control;
import io.flotilla.host.bootstrap.GroupCreator;
import io.flotilla.host.bootstrap.GroupRegistry;
import io.flotilla.host.bootstrap.InactiveMembers;
import io.flotilla.host.bootstrap.ManualStarts;
import io.flotilla.host.bootstrap.VersionSource;
import io.flotilla.host.calls.CallPacer;
import io.flotilla.host.calls.Deadline;
import io.flotilla.host.calls.GroupCalls;
import io.flotilla.host.calls.RequestIntake;
import io.flotilla.host.consistency.ConsistencyChecks;
import io.flotilla.host.recovery.Rebuilds;
import io.flotilla.host.replicas.LocalReplicas;
import io.flotilla.host.replicas.ReplicaCatalog;
import io.flotilla.host.replicas.ReplicaLifecycle;
import io.flotilla.host.replicas.StartQueue;
import io.flotilla.internal.ClusterGuard;
import io.flotilla.internal.SnapshotCut;
import io.flotilla.model.Compression;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.MembershipEdit;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.EngineThreads;
import io.flotilla.request.Futures;
import io.flotilla.request.Leadership;
import io.flotilla.request.ReadyRequest;
import io.flotilla.request.Request;
import io.flotilla.request.SnapshotRequest;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link Groups}. Its other public methods are hooks for Flotilla's own modules. */
public final class HostGroups implements Groups {
    private static final Logger LOG = LoggerFactory.getLogger(HostGroups.class);

    private final Engine engine;
    private final RequestIntake requests;
    private final ReplicaCatalog catalog;
    private final LocalReplicas replicas;
    private final ReplicaLifecycle lifecycle;
    private final GroupCalls calls;
    private final InactiveMembers inactiveMembers;
    private final ConsistencyChecks checks;
    private final GroupCreator creator;
    private final ManualStarts starts;
    private final Rebuilds rebuilds;
    // Each kind of call has its own queue, so that a loop of one kind does not hold up a call of another.
    private final PacedChanges changes;
    private final SnapshotExport exports;
    private final CallPacer creationPacer;
    private final CallPacer transferPacer;
    private final CallPacer snapshotPacer;
    private final CallPacer checkPacer;
    private final CallPacer rebuildPacer;
    /** Returns null on a host without placement. */
    private final Supplier<@Nullable GroupRegistry> registry;

    private volatile VersionSource versionSource = VersionSource.NONE;

    public HostGroups(
            Engine engine,
            RequestIntake requests,
            ReplicaCatalog catalog,
            LocalReplicas replicas,
            ReplicaLifecycle lifecycle,
            GroupCalls calls,
            InactiveMembers inactiveMembers,
            ConsistencyChecks checks,
            GroupCreator creator,
            Rebuilds rebuilds,
            Supplier<@Nullable GroupRegistry> registry) {
        this.rebuilds = rebuilds;
        this.creator = creator;
        this.registry = registry;
        this.starts = new ManualStarts(engine.network(), engine.threads(), lifecycle, registry);
        this.engine = engine;
        this.requests = requests;
        this.checks = checks;
        this.catalog = catalog;
        this.replicas = replicas;
        this.lifecycle = lifecycle;
        this.calls = calls;
        this.inactiveMembers = inactiveMembers;
        this.changes = new PacedChanges(engine.network(), requests);
        this.exports = new SnapshotExport(engine.threads(), engine.snapshots(), requests);
        this.creationPacer = new CallPacer(requests, "creations", CallPacer.GROUP_SLOT);
        this.transferPacer = new CallPacer(requests, "leadership transfers", CallPacer.GROUP_SLOT);
        this.snapshotPacer = new CallPacer(requests, "snapshots", CallPacer.GROUP_SLOT);
        this.checkPacer = new CallPacer(requests, "consistency checks", CallPacer.STATE_SLOT);
        this.rebuildPacer = new CallPacer(requests, "rebuilds", CallPacer.STATE_SLOT);
    }

    @Override
    public CompletableFuture<@Nullable Void> create(long groupId, Duration timeout) {
        return catchIntoFuture(() -> requireRegistry().create(groupId, timeout));
    }

    @Override
    public CompletableFuture<@Nullable Void> create(long groupId, Collection<String> hostIds, Duration timeout) {
        List<String> hosts = new ArrayList<>(hostIds);
        return catchIntoFuture(() -> creationPacer.run(
                groupId,
                timeout,
                left -> creator.createOn(groupId, hosts, new Deadline(requests, left, creationPacer::pauseFactor)),
                () -> UnconnectedHosts.describe(engine.network(), hosts)));
    }

    @Override
    public CompletableFuture<GroupState> state(long groupId, Duration timeout) {
        return catchIntoFuture(() -> requireRegistry().state(groupId, timeout));
    }

    @Override
    public CompletableFuture<SortedMap<Long, GroupState>> list(Duration timeout) {
        return catchIntoFuture(() -> requireRegistry().list(false, timeout));
    }

    /** As {@link #list}, including the destroyed groups, whose ids cannot be used again. */
    public CompletableFuture<SortedMap<Long, GroupState>> listAll(Duration timeout) {
        return catchIntoFuture(() -> requireRegistry().list(true, timeout));
    }

    private GroupRegistry requireRegistry() {
        GroupRegistry found = registry.get();
        if (found == null) {
            throw new FlotillaException.InvalidRequest(
                    "the group registry needs placement; set NodeHostConfig.Builder.placement(true)");
        }
        return found;
    }

    @Override
    public List<RecordedReplica> recorded() {
        return catalog.all().stream()
                .map(entry -> new RecordedReplica(
                        entry.group.groupId(),
                        entry.group.replicaId(),
                        entry.isWitness() ? null : StateMachineKind.ofCode(entry.group.kindCode()),
                        replicas.get(entry.group.groupId()) != null))
                .toList();
    }

    @Override
    public long uid(long groupId) {
        ReplicaCatalog.Entry entry = catalog.get(groupId);
        return entry == null ? 0 : entry.group.groupUid();
    }

    /** Whether this host has deleted that replica. */
    public boolean isDeleted(ReplicaKey key) {
        return catalog.highestRemovedReplicaId(key.groupId()) >= key.replicaId();
    }

    /** The ids of the groups whose recorded replica is not started: the lowest {@code limit} of them. */
    public List<Long> stoppedGroupIds(int limit) {
        return catalog.groupIds(groupId -> replicas.get(groupId) == null).stream()
                .sorted()
                .limit(limit)
                .toList();
    }

    @Override
    public SortedMap<Long, FlotillaException> startAll(LongFunction<@Nullable StateMachineFactory> factories) {
        EngineThreads.requireNonEngineThread("Groups.startAll");
        lifecycle.requireOpen();
        return run(startsOf(group -> true, factories));
    }

    /** As {@link #startAll}, but leaves the replicas of other groups to the application. */
    public SortedMap<Long, FlotillaException> startOnly(long groupId, StateMachineFactory factory) {
        return run(startsOf(group -> group == groupId, group -> factory));
    }

    private static SortedMap<Long, FlotillaException> run(SortedMap<Long, Consumer<SnapshotMeter>> starts) {
        SortedMap<Long, FlotillaException> failures = new TreeMap<>();
        starts.forEach((groupId, start) -> {
            try {
                start.accept(new SnapshotMeter());
            } catch (RuntimeException e) {
                failures.put(groupId, Futures.toFlotillaException(e));
            }
        });
        return failures;
    }

    @Override
    public CompletableFuture<SortedMap<Long, FlotillaException>> startAllAsync(
            LongFunction<@Nullable StateMachineFactory> factories) {
        return catchIntoFuture(() -> {
            lifecycle.requireOpen();
            SortedMap<Long, FlotillaException> failures = new ConcurrentSkipListMap<>();
            StartQueue queue = lifecycle.restarts.newQueue();
            List<CompletableFuture<?>> ended = new ArrayList<>();
            startsOf(group -> true, factories)
                    .forEach((groupId, start) -> ended.add(queue.add(start).exceptionally(failure -> {
                        failures.put(groupId, logStartFailure(groupId, Futures.toFlotillaException(failure)));
                        return null;
                    })));
            queue.submit();
            return Futures.map(
                    CompletableFuture.allOf(ended.toArray(CompletableFuture<?>[]::new)),
                    nothing -> new TreeMap<>(failures));
        });
    }

    /** Callers of {@link #startAllAsync} often ignore its result. */
    private FlotillaException logStartFailure(long groupId, FlotillaException failure) {
        if (!(failure instanceof FlotillaException.Stopped)) {
            engine.groupLog().error(LOG, groupId, "group " + groupId + " has not started: " + failure.getMessage());
        }
        return failure;
    }

    /** By group: what starts its recorded replica, and continues its unfinished rebuild. */
    private SortedMap<Long, Consumer<SnapshotMeter>> startsOf(
            LongPredicate groups, LongFunction<@Nullable StateMachineFactory> factories) {
        SortedMap<Long, Consumer<SnapshotMeter>> starts = new TreeMap<>();
        ClusterGuard guard = engine.clusterGuard();
        Set<Long> held = new TreeSet<>();
        for (ReplicaCatalog.Entry entry : catalog.all()) {
            long groupId = entry.group.groupId();
            lifecycle.slots.setIntent(groupId, ReplicaCatalog.Intent.RUN);
            if (guard != null && !guard.mayStart(groupId, entry.group.replicaId())) {
                held.add(groupId);
            }
            starts.put(groupId, meter -> {
                try {
                    lifecycle.restarts.startRecorded(entry, factories, meter);
                } catch (RuntimeException e) {
                    lifecycle.slots.onStartFailed(groupId, e);
                    throw e;
                }
            });
        }
        for (long groupId : rebuilds.begunGroups()) {
            Consumer<SnapshotMeter> start = starts.getOrDefault(groupId, meter -> {});
            starts.put(groupId, meter -> {
                try {
                    start.accept(meter);
                } finally {
                    continueRebuild(groupId, factories.apply(groupId));
                }
            });
        }
        starts.keySet().removeIf(groupId -> !groups.test(groupId) || held.contains(groupId));
        return starts;
    }

    private void continueRebuild(long groupId, @Nullable StateMachineFactory factory) {
        if (factory != null) {
            rebuilds.onStarted(groupId, factory);
        }
    }

    @Override
    public void importSnapshot(GroupConfig founding, Path file, StateMachineFactory factory) {
        EngineThreads.requireNonEngineThread("Groups.importSnapshot");
        if (founding.founders() == null) {
            throw new FlotillaException.InvalidRequest("an import needs the initial members of group "
                    + founding.groupId() + "; use GroupConfig.founding");
        }
        starts.importSnapshot(
                founding, Objects.requireNonNull(file, "file"), Objects.requireNonNull(factory, "factory"));
    }

    @Override
    public CompletableFuture<@Nullable Void> deleteReplica(long groupId) {
        lifecycle.requireOpen();
        CompletableFuture<@Nullable Void> cancelled = rebuilds.cancel(groupId);
        return cancelled != null ? cancelled : lifecycle.slots.delete(groupId);
    }

    @Override
    public CompletableFuture<@Nullable Void> destroy(long groupId, Duration timeout) {
        GroupRegistry found = registry.get();
        return changes.run(
                groupId,
                timeout,
                left -> found == null
                        ? commitDestruction(groupId, left)
                        : catchIntoFuture(() -> found.destroy(groupId, left)));
    }

    @Override
    public CompletableFuture<@Nullable Void> forceDestroy(long groupId, Duration timeout) {
        return catchIntoFuture(() -> requireRegistry().forceDestroy(groupId, timeout));
    }

    /** Destroys a group through its own log. */
    public CompletableFuture<@Nullable Void> commitDestruction(long groupId, Duration timeout) {
        // The leader deletes itself when the destruction commits. That fails all its requests, including this one.
        return Futures.relay(
                calls.useFeature(groupId, GroupFeatures.DESTROY, 0, timeout).exceptionally(cause -> {
                    if (cause instanceof FlotillaException.GroupDestroyed) {
                        return null;
                    }
                    throw Futures.toFlotillaException(cause);
                }),
                new CallerFuture<>());
    }

    @Override
    public CompletableFuture<@Nullable Void> setLease(long groupId, Duration lease, Duration timeout) {
        if (!lease.isZero()
                && (lease.compareTo(Duration.ofMillis(1)) < 0
                        || lease.compareTo(Duration.ofMillis(GroupFeatures.MAX_LEASE_MS)) > 0)) {
            return CompletableFuture.failedFuture(new FlotillaException.InvalidRequest(
                    "a lease must be zero or 1 to " + GroupFeatures.MAX_LEASE_MS + " ms, not " + lease));
        }
        return useFeature(groupId, GroupFeatures.LEASES, (int) lease.toMillis(), timeout);
    }

    @Override
    public CompletableFuture<@Nullable Void> setCompression(long groupId, Compression compression, Duration timeout) {
        int codec = switch (compression) {
            case NONE -> 0;
            case LZ4 -> 1;
        };
        return useFeature(groupId, GroupFeatures.COMPRESSION, codec, timeout);
    }

    @Override
    public CompletableFuture<@Nullable Void> enableTime(long groupId, Duration timeout) {
        return useFeature(groupId, GroupFeatures.TIME, 0, timeout);
    }

    /**
     * Records one of the shards' {@link GroupFeatures} in a group's membership, so that hosts of earlier releases
     * cannot join it or apply its later entries. Idempotent; does not block.
     */
    public CompletableFuture<@Nullable Void> enableFeature(long groupId, long feature, Duration timeout) {
        return useFeature(groupId, feature, 0, timeout);
    }

    /**
     * Records {@link GroupFeatures#RUNS}, so that no host of release 0.13 applies the group's later entries.
     * Idempotent; does not block.
     *
     * @param hosts those that must remain able to get a replica of the group
     * @return false, without a change, if one of them or a member is known to run that release, or to allow a rollback
     */
    public CompletableFuture<Boolean> excludeLastRelease(long groupId, Collection<String> hosts, Duration timeout) {
        if (hosts.stream().anyMatch(engine.network().incarnations()::lacksRuns)) {
            return CompletableFuture.completedFuture(false);
        }
        return useFeature(groupId, GroupCall.UseFeature.RUNS, 0, timeout)
                .thenApply(done -> true)
                .exceptionallyCompose(failure -> {
                    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                    return cause instanceof FlotillaException.Unsupported
                                    || cause instanceof FlotillaException.InvalidRequest
                            ? CompletableFuture.completedFuture(false)
                            : CompletableFuture.failedFuture(failure);
                });
    }

    /**
     * Lets the local replica lead only while no other voter can, until it stops. Use it if this build cannot serve the
     * group's data. The replica still votes and applies entries, but a learner is not promoted. Does not block.
     *
     * @throws FlotillaException.UnknownGroup if no replica of the group runs here
     */
    public void declineLeadership(long groupId) {
        ReplicaHandle handle = handle(groupId);
        handle.declineLeadership();
        engine.workers().of(groupId).submit(new Control.LeadershipDeclined(handle));
    }

    private CompletableFuture<@Nullable Void> useFeature(long groupId, long feature, int value, Duration timeout) {
        return changes.run(groupId, timeout, left -> calls.useFeature(groupId, feature, value, left));
    }

    @Override
    public CompletableFuture<@Nullable Void> requireVersion(long groupId, int version, Duration timeout) {
        return version < 1
                ? CompletableFuture.failedFuture(new FlotillaException.InvalidRequest(
                        "an application version must be at least 1, not " + version))
                : calls.isKnownToRequire(groupId, version)
                        ? CompletableFuture.completedFuture(null)
                        : useFeature(groupId, GroupFeatures.APPLICATION_VERSIONS, version, timeout);
    }

    /** Sets where this host reads the version of new groups, while it leads the metadata group. */
    public void setVersionSource(VersionSource source) {
        versionSource = source;
    }

    public VersionSource versionSource() {
        return versionSource;
    }

    @Override
    public CompletableFuture<Membership> setMember(long groupId, String hostId, MemberSpec member, Duration timeout) {
        return change(groupId, new MembershipEdit.OneHost(hostId, Objects.requireNonNull(member, "member")), timeout);
    }

    /**
     * Has a host read its whole state of a group, as {@link #rebuild} does before it deletes another copy. That can
     * take long, so repeat the call until it returns true. A state in memory needs no verification.
     *
     * @return whether the state was found sound within the last minute. Fails if the host runs no sound replica
     */
    public CompletableFuture<Boolean> verifyState(long groupId, String hostId, Duration timeout) {
        return catchIntoFuture(() -> rebuilds.verifyState(groupId, hostId, timeout));
    }

    @Override
    public CompletableFuture<LeaderInfo> findLeader(long groupId, Duration timeout) {
        return calls.findLeader(groupId, timeout);
    }

    @Override
    public CompletableFuture<ConsistencyReport> checkConsistency(long groupId, Duration timeout) {
        return checkPacer.run(groupId, timeout, left -> checks.check(groupId, left));
    }

    @Override
    public void startReplica(GroupConfig group, StateMachineFactory factory) {
        Objects.requireNonNull(group, "group");
        Objects.requireNonNull(factory, "factory");
        EngineThreads.requireNonEngineThread("startReplica");
        try {
            if (!rebuilds.awaitsSuccessor(group.groupId())
                    && !lifecycle.restarts.absorbStartAfterResume(group, factory)) {
                starts.start(group, factory);
            }
        } finally {
            rebuilds.onStarted(group.groupId(), factory);
        }
    }

    @Override
    public void startReplica(long groupId, StateMachineFactory factory) {
        lifecycle.requireOpen();
        startReplica(
                rebuilds.awaitsSuccessor(groupId) ? GroupConfig.joining(groupId) : lifecycle.recordedSettings(groupId),
                factory);
    }

    @Override
    public CompletableFuture<@Nullable Void> stopReplica(long groupId) {
        return catchIntoFuture(() -> lifecycle.slots.stop(groupId));
    }

    @Override
    public CompletableFuture<@Nullable Void> resume(long groupId) {
        return catchIntoFuture(() -> {
            lifecycle.requireOpen();
            return lifecycle.resume(groupId);
        });
    }

    @Override
    public CompletableFuture<@Nullable Void> rebuild(long groupId, Duration timeout) {
        if (rebuilds.isRunning(groupId)) {
            return catchIntoFuture(() -> rebuilds.rebuild(groupId, timeout));
        }
        ReplicaCatalog.Entry old = catalog.get(groupId);
        return catchIntoFuture(() -> rebuildPacer.run(groupId, timeout, left -> {
            // An earlier call in the queue may have replaced the replica.
            ReplicaCatalog.Entry now = catalog.get(groupId);
            boolean replaced = old != null && now != null && !now.key().equals(old.key());
            return replaced && !rebuilds.isRunning(groupId) ? ready(groupId, left) : rebuilds.rebuild(groupId, left);
        }));
    }

    @Override
    public CompletableFuture<@Nullable Void> ready(long groupId, Duration timeout) {
        return requests.submit(new ReadyRequest(groupId, Request.timeoutNs(timeout)));
    }

    @Override
    public GroupInfo info(long groupId) {
        return handle(groupId).info();
    }

    @Override
    public LeaderInfo leader(long groupId) {
        return handle(groupId).leader();
    }

    @Override
    public CompletableFuture<@Nullable Void> transferLeadership(long groupId, long targetReplicaId, Duration timeout) {
        return transferPacer.run(groupId, timeout, left -> calls.transfer(groupId, targetReplicaId, left));
    }

    @Override
    public CompletableFuture<@Nullable Void> transferLeadership(long groupId, String targetHostId, Duration timeout) {
        return transferPacer.run(groupId, timeout, left -> calls.transfer(groupId, targetHostId, left));
    }

    public Leadership leadership() {
        return new HostLeadership(engine, replicas);
    }

    @Override
    public CompletableFuture<MembershipEntry> membership(long groupId, Duration timeout) {
        return calls.membership(groupId, timeout);
    }

    @Override
    public CompletableFuture<Membership> reconfigure(long groupId, Map<String, MemberSpec> target, Duration timeout) {
        return change(groupId, new MembershipEdit.Replace(new TreeMap<>(target), MembershipEdit.ANY_INDEX), timeout);
    }

    @Override
    public CompletableFuture<Membership> reconfigure(
            long groupId, Map<String, MemberSpec> target, long expectedMembershipIndex, Duration timeout) {
        if (expectedMembershipIndex < 0) {
            return CompletableFuture.failedFuture(new FlotillaException.InvalidRequest(
                    "expectedMembershipIndex must be at least 0, not " + expectedMembershipIndex));
        }
        return change(groupId, new MembershipEdit.Replace(new TreeMap<>(target), expectedMembershipIndex), timeout);
    }

    @Override
    public CompletableFuture<Membership> removeMember(long groupId, String hostId, Duration timeout) {
        Objects.requireNonNull(hostId, "hostId");
        MembershipEdit edit = new MembershipEdit.OneHost(hostId, null);
        return catchIntoFuture(() -> changes.run(groupId, edit, timeout, left -> {
            if (!changes.isChanging(groupId)) { // the membership does not show a pending addition
                requests.requirePossibleMember(groupId, hostId);
            }
            return calls.changeMembership(groupId, edit, left);
        }));
    }

    private CompletableFuture<Membership> change(long groupId, MembershipEdit edit, Duration timeout) {
        return changes.run(groupId, edit, timeout, left -> inactiveMembers.change(groupId, edit, left));
    }

    @Override
    public CompletableFuture<SnapshotInfo> snapshot(long groupId, Duration timeout) {
        return snapshotPacer.run(
                groupId, timeout, left -> requests.submit(new SnapshotRequest(groupId, Request.timeoutNs(left), true)));
    }

    @Override
    public SnapshotInfo exportSnapshot(long groupId, Path file) {
        Objects.requireNonNull(file, "file");
        EngineThreads.requireNonEngineThread("exportSnapshot");
        lifecycle.requireOpen();
        return exports.export(groupId, file);
    }

    @Override
    public SnapshotInfo exportStaleSnapshot(long groupId, Path file) {
        Objects.requireNonNull(file, "file");
        EngineThreads.requireNonEngineThread("exportStaleSnapshot");
        return exports.exportStale(groupId, file);
    }

    @Override
    public OpenSnapshot openSnapshot(long groupId) {
        EngineThreads.requireNonEngineThread("openSnapshot");
        lifecycle.requireOpen();
        return exports.open(groupId);
    }

    /**
     * Fixes the state of the local replica for an export, and returns before that state is read and verified. So the
     * cuts of many groups can lie close together. A cut has every write that was acknowledged before this call. The
     * caller closes the result. Blocks.
     *
     * @throws FlotillaException.NoLeader if no quorum answers within five election timeouts
     * @throws FlotillaException.SnapshotFailed if the state cannot be captured
     */
    public SnapshotCut cutSnapshot(long groupId) {
        EngineThreads.requireNonEngineThread("cutSnapshot");
        lifecycle.requireOpen();
        return exports.cut(groupId);
    }

    @Override
    public List<CommandFailure> commandFailures() {
        return replicas.all().stream()
                .flatMap(handle -> Stream.ofNullable(handle.commandFailure()))
                .toList();
    }

    private ReplicaHandle handle(long groupId) {
        ReplicaHandle handle = replicas.get(groupId);
        if (handle == null) {
            throw new FlotillaException.UnknownGroup(groupId);
        }
        return handle;
    }
}
