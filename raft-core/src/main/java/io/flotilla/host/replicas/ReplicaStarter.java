package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ReplicaResolver;
import io.flotilla.codec.GroupUid;
import io.flotilla.codec.MembershipCodec;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.lifecycle.BootstrapChecks;
import io.flotilla.engine.lifecycle.DamageMarks;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.engine.runtime.MemoryShares;
import io.flotilla.engine.worker.Control;
import io.flotilla.engine.worker.Invitation;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.model.internal.EntryBlockBuilder;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.HostIds;
import io.flotilla.model.internal.MemoryBudget;
import io.flotilla.placement.Placement;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.replica.RetainedLog;
import io.flotilla.rsm.NoMachine;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.rsm.StateDamage;
import io.flotilla.rsm.TimerState;
import io.flotilla.rsm.WitnessMachine;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.spi.LogSize;
import io.flotilla.spi.WriteBatch.RecordWrite;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares a replica for its step worker: checks the configuration against the stored records and opens the state
 * machine. Methods block and run user code. They hold no lock, and may run concurrently for different groups.
 */
public final class ReplicaStarter {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaStarter.class);
    private static final Duration RECORD_TIMEOUT = Duration.ofSeconds(30);

    private final NodeHostConfig config;
    private final Engine engine;
    private final ReplicaCatalog catalog;
    private final MachineOpener machines;
    private final UnreadCommands unread;
    private final StateDirectories directories;

    /**
     * A replica with an open state machine. The caller adds {@code entry} to the catalog when it submits {@code
     * command}.
     */
    record Prepared(ReplicaCatalog.Entry entry, Control.Start command) {}

    ReplicaStarter(NodeHostConfig config, Engine engine, ReplicaCatalog catalog, StateDirectories directories) {
        this.directories = directories;
        this.config = config;
        this.engine = engine;
        this.catalog = catalog;
        this.unread = new UnreadCommands(engine.threads(), engine.workers(), catalog);
        this.machines = new MachineOpener(
                engine.snapshots(),
                directories,
                config.directory().resolve("recovering"),
                InternalLimits.Source.of(config.agentRunner()),
                new MemoryBudget(MemoryShares.sessionResults(config.engine(), engine.limits())));
        if (catalog.anyJoined()) {
            engine.onJoined();
        }
    }

    /** See {@link UnreadCommands#unsavedRecords}. */
    public List<RecordWrite> unsavedRecords() {
        return unread.unsavedRecords();
    }

    /** Rejects a start that is impossible on this host, whatever is recorded. Does not block. */
    public void validate(GroupConfig group) {
        int heartbeatMs = config.engine().heartbeatIntervalMs();
        int electionMs = withResolverTimeout(group).electionTimeoutMs();
        if (electionMs <= 2 * heartbeatMs) {
            throw new FlotillaException.InvalidRequest("group " + group.groupId() + ": electionTimeoutMs (" + electionMs
                    + ") must be more than twice the host's heartbeatIntervalMs (" + heartbeatMs + ")");
        }
        if (engine.destroyedGroups().contains(group.groupId())) {
            throw new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, group.groupId());
        }
        String failure = engine.health().fatalFailure();
        if (failure != null) {
            throw hostDisabledError(config.hostId(), failure);
        }
    }

    public static FlotillaException hostDisabledError(String hostId, String failure) {
        return new FlotillaException.Unavailable(
                Outcome.NOT_APPLIED, "host " + hostId + " is disabled: " + failure, null);
    }

    /** Prepares a recorded replica, or an initial member of a new group that starts empty or from {@code imported}. */
    Prepared prepare(
            GroupConfig group,
            StateMachineFactory factory,
            SnapshotImport.@Nullable Source imported,
            SnapshotMeter meter,
            StopSignal stop) {
        ReplicaCatalog.Entry entry = catalog.get(group.groupId());
        Prepared prepared;
        if (entry == null) {
            requireInitialMember(group);
            prepared = imported == null
                    ? bootstrap(
                            group,
                            group.foundingMembership(),
                            GroupUid.of(config.deployment(), group.groupId(), group.foundingMembership()),
                            factory,
                            stop)
                    : bootstrapFrom(imported, group, group.foundingMembership(), factory, meter, stop);
        } else {
            prepared = restart(entry, group, entry.isWitness() ? WitnessMachine.FACTORY : factory, meter, stop);
        }
        GroupRecord record = prepared.entry.group;
        CurrentMembers.ofStopped(prepared.entry).forEach(engine.network().addresses()::onMembership);
        // A new sole member counts only after its check, so that the peers can still accept this store and answer.
        if (needsAcceptance(record) && !BootstrapChecks.isNewSoleMember(prepared.command)) {
            engine.onBootstrapped(group.groupId(), otherHosts(record.initialMembership()));
        }
        return prepared;
    }

    /** Prepares an initial member of a group that the registry has assigned to this store. */
    Prepared prepareRegistered(
            GroupConfig group,
            Membership members,
            StateMachineFactory factory,
            SnapshotImport.@Nullable Source imported,
            SnapshotMeter meter,
            StopSignal stop) {

        requireInitialMember(group);
        engine.onJoined();
        return imported != null
                ? bootstrapFrom(imported, group, members, factory, meter, stop)
                : bootstrap(group, members, GroupUid.of(config.deployment(), group.groupId(), members), factory, stop);
    }

    /** Whether the replica is an initial member whose store the other initial members must accept. */
    private static boolean needsAcceptance(GroupRecord record) {
        return !ReplicaCatalog.hasJoined(record) && !ReplicaCatalog.isFromRegistry(record);
    }

    private Prepared bootstrapFrom(
            SnapshotImport.Source file,
            GroupConfig group,
            Membership members,
            StateMachineFactory factory,
            SnapshotMeter meter,
            StopSignal stop) {
        SnapshotImport imported =
                SnapshotImport.copy(file, engine.snapshots(), config.deployment(), group, members, true);
        SnapshotRecord snapshot = imported.snapshot();
        ReplicaCatalog.Entry entry = new ReplicaCatalog.Entry(imported.group());
        entry.snapshot = snapshot;
        ReplicaMachine machine;
        try {
            SnapshotImport.requireKind(file, entry.group.kindCode(), factory.kind());
            SnapshotImport.requireVersion(file, imported.applicationVersion(), config.applicationVersion());
            machine = machines.open(entry.group, factory, snapshot, meter, stop);
        } catch (FlotillaException e) {
            try {
                engine.snapshots().delete(snapshot.name());
            } catch (IOException notDeleted) {
                LOG.warn("snapshot {} stays until the next start: {}", snapshot.name(), notDeleted.toString());
            }
            throw e;
        }
        LogWrite first = imported.firstWrite();
        InitialState state = new InitialState(
                imported.hardState(),
                new TermRuns(snapshot.index(), snapshot.term()),
                first.writeId(),
                List.of(imported.membership()),
                snapshot.index());
        Prepared prepared = buildStart(entry, createHandle(group, entry.group, machine), state, first);
        prepared.command().records().addAll(imported.membershipWrites());
        return prepared;
    }

    private Prepared bootstrap(
            GroupConfig group, Membership membership, long groupUid, StateMachineFactory factory, StopSignal stop) {
        List<MembershipEntry> initial = catalog.initialMembershipEntries(membership);
        Membership members = initial.get(0).membership();
        ReplicaCatalog.Entry entry = new ReplicaCatalog.Entry(new GroupRecord(
                group.groupId(), group.replicaId(), groupUid, factory.kind().code(), members));
        ReplicaMachine machine = machines.openEmpty(entry.group, factory, stop);
        MachineOpener.requireReplayableLog(entry.key(), machine, null);

        EntryBlock block =
                EntryBlockBuilder.single(EntryKind.MEMBERSHIP, MembershipCodec.encode(members), 1, 1, groupUid);
        HardState hardState = new HardState(1, 0, 1);
        TermRuns terms = new TermRuns(0, 0);
        terms.append(1, 1, 1);
        ReplicaHandle handle = createHandle(group, entry.group, machine);
        if (ReplicaCatalog.isFromRegistry(entry.group)) {
            handle.setCreatedAt(engine.network().clock().nanoTime());
        }
        return buildStart(
                entry,
                handle,
                new InitialState(hardState, terms, 1, initial, 0),
                new LogWrite(entry.key(), groupUid, 1, hardState, 1, List.of(block), 0));
    }

    private void requireInitialMember(GroupConfig group) {
        requireValidHosts(group);
        String host = group.foundingMembership().voters().get(group.replicaId());
        if (!config.hostId().equals(host)) {
            throw new FlotillaException.InvalidRequest("replica " + group.replicaId() + " of group " + group.groupId()
                    + " belongs to host \"" + host + "\", this is host \"" + config.hostId() + "\"");
        }
    }

    /**
     * Whether {@code group} has initial members and is compatible with the replica that an invitation has started, so
     * that starting it again is a no-op.
     */
    boolean repeatsInvitation(GroupConfig group) {
        ReplicaCatalog.Entry entry = catalog.get(group.groupId());
        return group.founders() != null
                && (entry == null
                        || ReplicaCatalog.hasJoined(entry.group)
                        || entry.group.initialMembership().equals(group.foundingMembership()));
    }

    /** Rejects initial members with an invalid host id. */
    public static void requireValidHosts(GroupConfig group) {
        group.foundingMembership().voters().forEach((id, host) -> {
            String problem = HostIds.problem(host);
            if (problem != null) {
                throw new FlotillaException.InvalidRequest(
                        "initial member " + id + " of group " + group.groupId() + ": " + problem);
            }
        });
    }

    static FlotillaException neverStarted(long groupId) {
        return new FlotillaException.InvalidRequest(
                "group " + groupId
                        + " was never started on this host, or its replica was removed; start it with GroupConfig.founding or GroupConfig.joining");
    }

    private Prepared restart(
            ReplicaCatalog.Entry entry,
            GroupConfig group,
            StateMachineFactory factory,
            SnapshotMeter meter,
            StopSignal stop) {
        requireMatchesRecord(entry.group, group, factory.kind());
        if (entry.failed) {
            catalog.reload(entry);
        }
        InitialState state = entry.restart;
        if (state == null) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    entry.key() + " is recorded, but its log is not in the store: the store is damaged"
                            + MachineOpener.REMEDY,
                    null);
        }
        String quarantine = entry.quarantine;
        if (quarantine != null) {
            engine.groupLog().error(LOG, entry.group.groupId(), entry.key() + " is quarantined: " + quarantine);
            ReplicaHandle handle = createHandle(
                    entry.settings, entry.group, new ReplicaMachine(new NoMachine(factory.kind(), quarantine), 0));
            handle.restoreTerm(state.hardState().term());
            return new Prepared(entry, new Control.Start(handle, state, null, List.of(), List.of(), null, quarantine));
        }
        // The stored commit index is only a hint, so the newest version in the log may be in force.
        int required = state.memberships()
                .get(state.memberships().size() - 1)
                .membership()
                .features()
                .applicationVersion();
        if (required > config.applicationVersion() && !entry.isWitness()) {
            String reason = ReplicaHandle.describeMissingUpgrade(required, config.applicationVersion());
            Prepared waiting = withoutStateMachine(entry, group, state, reason, List.of());
            waiting.command.handle().publishMissingUpgrade(required, config.applicationVersion());
            return waiting;
        }
        ReplicaMachine machine;
        try {
            machine = open(entry, state.terms(), factory, meter, stop);
        } catch (FlotillaException e) {
            return awaitAnotherSnapshot(entry, group, state, factory, e);
        }
        MachineOpener.requireReplayableLog(entry.key(), machine, state.terms());
        boolean fromSnapshot = entry.snapshot != null && entry.snapshot.installing();
        if (!fromSnapshot) {
            UnreadCommands.requireReplay(entry, machine);
        }
        if (machine.kind() == StateMachineKind.ON_DISK
                && !fromSnapshot
                && state.memberships().stream()
                        .anyMatch(each -> each.membership().features().supports(GroupFeatures.SESSIONS))) {
            SessionRecovery.restore(
                    entry.key(), machine, entry.sessions, state.terms().firstIndex(), catalog.store());
        }
        return buildStart(
                entry, createHandle(group, entry.group, machine), state.withAppliedIndex(machine.appliedIndex()), null);
    }

    /** Keeps the vote and the log of a replica whose received snapshot is unusable. Rethrows any other failure. */
    private Prepared awaitAnotherSnapshot(
            ReplicaCatalog.Entry entry,
            GroupConfig group,
            InitialState state,
            StateMachineFactory factory,
            FlotillaException failure) {
        Membership members =
                state.memberships().get(state.memberships().size() - 1).membership();
        if (!MachineOpener.isSnapshotUnusable(failure)
                || entry.snapshot == null
                || !entry.snapshot.installing()
                || entry.isWitness()
                || members.voters().values().stream().allMatch(config.hostId()::equals)) {
            throw failure;
        }
        Prepared waiting = withoutStateMachine(
                entry, group, state, String.valueOf(failure.getMessage()), awaitedHosts(entry, state));
        waiting.command.handle().machine().setHome(StateDirectories.homeOf(entry.key(), factory), 0);
        return waiting;
    }

    /** Prepares a replica that only votes and stores. */
    private Prepared withoutStateMachine(
            ReplicaCatalog.Entry entry, GroupConfig group, InitialState state, String reason, List<String> waitFor) {
        engine.groupLog()
                .warn(LOG, entry.group.groupId(), entry.key() + " votes and stores, but applies nothing: " + reason);
        SnapshotRecord snapshot = entry.snapshot;
        long covered = Math.max(state.terms().firstIndex() - 1, snapshot == null ? 0 : snapshot.index());
        NoMachine none = new NoMachine(StateMachineKind.ofCode(entry.group.kindCode()), reason);
        ReplicaHandle handle = createHandle(group, entry.group, new ReplicaMachine(none, covered));
        handle.restoreTerm(state.hardState().term());
        TermRuns log = state.terms();
        LogSize size = RetainedLog.sizeOrEstimate(
                catalog.store().sizeOf(entry.key(), log.lastIndex()), log.lastIndex() - log.firstIndex() + 1);
        if (snapshot != null) {
            handle.publishSnapshot(snapshot);
        }
        return new Prepared(
                entry,
                new Control.Start(
                        handle,
                        state.withAppliedIndex(covered),
                        null,
                        settingsWrites(entry, handle),
                        waitFor,
                        size,
                        null));
    }

    private static List<RecordWrite> settingsWrites(ReplicaCatalog.Entry entry, ReplicaHandle handle) {
        return handle.config().equals(entry.settings)
                ? List.of()
                : List.of(new RecordWrite(
                        RecordKeys.settingsKey(entry.group.groupId()),
                        RecordCodec.encode(new StoredRecord.SettingsRecord(handle.config()))));
    }

    /**
     * Opens the state machine. If an on-disk state machine is behind the start of the log, restores it from the
     * snapshot.
     */
    private ReplicaMachine open(
            ReplicaCatalog.Entry entry,
            TermRuns log,
            StateMachineFactory factory,
            SnapshotMeter meter,
            StopSignal stop) {
        if (entry.snapshot != null && entry.snapshot.isDirectory() && !entry.snapshot.installing()) {
            entry.snapshot = entry.snapshot.withoutFile(); // a checkpoint ends with the run of its replica
        }
        SnapshotRecord snapshot = entry.snapshot;
        ReplicaMachine machine = machines.open(entry.group, factory, snapshot, meter, stop);
        long compacted = log.firstIndex() - 1;
        boolean behind = machine.appliedIndex() < compacted || SessionRecovery.isBehind(machine, entry.sessions);
        if (!behind
                || snapshot == null
                || snapshot.installing()
                || snapshot.index() < compacted
                || UnreadCommands.areCovered(entry.unreadIndex, snapshot.commandIndex())
                || !machines.isIntact(snapshot, meter)) {
            return machine;
        }
        LOG.warn(
                "{} state machine is at index {}, but the log starts at {}; restoring the snapshot at index {}",
                entry.key(),
                machine.appliedIndex(),
                log.firstIndex(),
                snapshot.index());
        MachineOpener.close(entry.key(), machine::close);
        // Record the install first, so that a half-restored state machine is not trusted after a crash.
        SnapshotRecord installing = snapshot.withInstalling(true);
        engine.threads()
                .await(
                        engine.workers().saveRecord(snapshot.groupId(), snapshotRecordWrite(installing)),
                        RECORD_TIMEOUT);
        entry.snapshot = installing;
        return machines.open(entry.group, factory, installing, meter, stop);
    }

    void requireMatchesRecord(GroupRecord record, GroupConfig group, StateMachineKind kind) {
        String which = "group " + group.groupId() + " is recorded on this host ";
        boolean succeeds = namesPredecessor(record, group);
        if (!succeeds && record.replicaId() != group.replicaId() && group.replicaId() != GroupConfig.JOINING) {
            throw new FlotillaException.InvalidRequest(which + "with replica " + record.replicaId()
                    + ", but was started with replica " + group.replicaId());
        }
        if (record.kindCode() != kind.code()) {
            throw new FlotillaException.InvalidRequest(which + "with a state machine of kind "
                    + StateMachineKind.ofCode(record.kindCode()) + ", but was started with " + kind);
        }
        // The registry's initial membership also names the stores, which a configuration cannot.
        if (ReplicaCatalog.isFromRegistry(record)
                && record.initialMembership().voters().equals(group.founders())) {
            return;
        }
        if (!succeeds && group.founders() != null && !group.foundingMembership().equals(record.initialMembership())) {
            throw new FlotillaException.InvalidRequest(which + "with initial members "
                    + record.initialMembership().voters() + ", but was started with " + group.founders()
                    + "; the initial members cannot be edited: start it as recorded, and add hosts with addMember");
        }
    }

    /**
     * Whether {@code group} describes an earlier replica on this host, which the recorded one has replaced. A program
     * repeats its first configuration after a rebuild. The initial members are no longer stored, and give the uid only
     * for some groups.
     */
    private boolean namesPredecessor(GroupRecord record, GroupConfig group) {
        if (!ReplicaCatalog.hasJoined(record) || group.replicaId() >= record.replicaId()) {
            return false;
        }
        long removedId = catalog.highestRemovedReplicaId(group.groupId());
        if (group.founders() == null) {
            return removedId != 0 && group.replicaId() <= removedId;
        }
        Membership initial = group.foundingMembership();
        return config.hostId().equals(initial.voters().get(group.replicaId()))
                && (group.replicaId() <= removedId
                        || record.groupUid() == GroupUid.of(config.deployment(), group.groupId(), initial));
    }

    /** Prepares a replica that a group has added. It starts with an empty log and knows only the inviting leader. */
    Prepared prepareInvited(Invitation invitation, GroupConfig group, StateMachineFactory offered, StopSignal stop) {
        Membership initial = invitation.initialMembers();
        if (initial != null) {
            GroupConfig founding = new GroupConfig(
                    group.groupId(),
                    invitation.replicaId(),
                    initial.voters(),
                    group.electionTimeoutMs(),
                    group.maxUncommittedBytes(),
                    group.snapshotAfterEntries(),
                    group.snapshotAfterBytes(),
                    group.retainLogBytes());
            requireInitialMember(founding);
            return bootstrap(founding, founding.foundingMembership(), invitation.groupUid(), offered, stop);
        }
        StateMachineFactory factory = invitation.witness() ? WitnessMachine.FACTORY : offered;
        SortedMap<Long, Member> members = new TreeMap<>();
        // Record the leader's current store, because this host may have persisted an earlier store incarnation of the
        // leader's host.
        members.put(
                invitation.leaderId(),
                Member.of(invitation.leaderHost(), MemberRole.VOTER).withStore(invitation.leaderStore()));
        members.put(
                invitation.replicaId(),
                Member.of(config.hostId(), invitation.witness() ? MemberRole.WITNESS : MemberRole.LEARNER));
        Membership known = Membership.of(members, new TreeSet<>(), members.lastKey());
        ReplicaCatalog.Entry entry = new ReplicaCatalog.Entry(new GroupRecord(
                invitation.groupId(),
                invitation.replicaId(),
                invitation.groupUid(),
                factory.kind().code(),
                known));
        ReplicaKey key = entry.key();
        ReplicaMachine machine = machines.openEmpty(entry.group, factory, stop);
        if (machine.appliedIndex() > 0) {
            throw MachineOpener.closeAndCreateError(
                    key,
                    machine,
                    key + " is a new replica, but its state machine already has data up to index "
                            + machine.appliedIndex() + "; delete the data of the former replica and join again");
        }
        ReplicaHandle handle = createHandle(group, entry.group, machine);
        handle.markInvited();
        return buildStart(
                entry,
                handle,
                new InitialState(HardState.EMPTY, new TermRuns(0, 0), 1, known, 0),
                new LogWrite(key, invitation.groupUid(), 1, HardState.EMPTY, 0, List.of(), 0));
    }

    /**
     * Creates a new state machine from the snapshot that the replica has installed, once the old state machine is
     * released.
     */
    Prepared prepareInstalled(
            ReplicaCatalog.Entry entry,
            ReplicaHandle before,
            StateMachineFactory factory,
            InitialState next,
            SnapshotMeter meter,
            StopSignal stop) {
        entry.snapshot = before.snapshot();
        ReplicaMachine machine = machines.open(
                entry.group, entry.isWitness() ? WitnessMachine.FACTORY : factory, entry.snapshot, meter, stop);
        // A handle learns from its first membership whether the replica is a witness. The snapshot's membership cannot
        // be used for that, because it may predate this replica.
        Membership known = entry.isWitness() ? entry.group.initialMembership() : before.membership();
        ReplicaHandle handle =
                new ReplicaHandle(before.config(), before.groupUid(), before.worker(), known, machine, engine.memory());
        return buildStart(entry, handle, next.withAppliedIndex(machine.appliedIndex()), null);
    }

    private ReplicaHandle createHandle(GroupConfig group, GroupRecord record, ReplicaMachine machine) {
        return new ReplicaHandle(
                withResolverTimeout(group).withoutFounders().withReplicaId(record.replicaId()),
                record.groupUid(),
                engine.workers().numberOf(group.groupId()),
                record.initialMembership(),
                machine,
                engine.memory());
    }

    private GroupConfig withResolverTimeout(GroupConfig group) {
        ReplicaResolver resolver = config.resolver();
        if (resolver == null) {
            return group;
        }
        int allMs = resolver.electionTimeoutMs();
        if (config.placement() && group.groupId() == Placement.METADATA_GROUP) {
            return group.withElectionTimeoutMs(Math.max(
                    GroupConfig.DEFAULT_ELECTION_TIMEOUT_MS,
                    allMs != 0 ? allMs : resolver.placementElectionTimeoutMs()));
        }
        return allMs == 0 ? group : group.withElectionTimeoutMs(allMs);
    }

    private Prepared buildStart(
            ReplicaCatalog.Entry entry, ReplicaHandle handle, InitialState state, @Nullable LogWrite firstWrite) {
        long groupId = entry.group.groupId();
        unread.clear(entry, handle.machine());
        unread.watch(entry, handle.machine());
        handle.restoreRetainedLog(entry.retainedLog);
        handle.setDivergence(entry.divergence);
        LogSize applied = catalog.store().sizeOf(entry.key(), handle.machine().appliedIndex());
        TimerState timers = handle.machine().timers();
        if (timers != null) {
            timers.setClockRecord(entry.clock);
        }
        handle.restoreTerm(state.hardState().term());
        List<RecordWrite> records = new ArrayList<>();
        if (firstWrite != null) {
            records.add(new RecordWrite(RecordKeys.groupKey(groupId), RecordCodec.encode(entry.group)));
            RecordWrite bound = !needsAcceptance(entry.group)
                    ? null
                    : engine.network()
                            .incarnations()
                            .initialStores()
                            .bind(entry.group, engine.network().incarnations().stores());
            if (bound != null) {
                records.add(bound);
            }
        }
        records.addAll(catalog.preserveTombstone(entry.group));
        records.addAll(settingsWrites(entry, handle));
        records.addAll(directories.onStarted(entry.key()));
        records.addAll(watchDamage(entry, handle));
        SnapshotRecord snapshot = entry.snapshot;
        if (snapshot != null) {
            handle.publishSnapshot(snapshot.restored());
            if (snapshot.installing()) {
                records.add(snapshotRecordWrite(snapshot.restored()));
            }
            if (snapshot.installing() && handle.machine().kind() == StateMachineKind.ON_DISK) {
                entry.sessions = handle.machine().checkpointSessions();
                records.add(new RecordWrite(
                        RecordKeys.sessionsKey(groupId),
                        entry.sessions == null ? null : RecordCodec.encode(entry.sessions)));
            }
        }
        return new Prepared(
                entry,
                new Control.Start(handle, state, firstWrite, records, awaitedHosts(entry, state), applied, null));
    }

    private List<String> awaitedHosts(ReplicaCatalog.Entry entry, InitialState state) {
        // After a membership change the initial members may be gone, so the replica no longer waits for them.
        boolean waits = needsAcceptance(entry.group)
                && engine.network().incarnations().initialStores().storeOf(entry.group.groupId(), config.hostId()) == 0
                && state.memberships().get(state.memberships().size() - 1).index() <= 1;
        return waits ? otherHosts(entry.group.initialMembership()) : List.of();
    }

    /** A state keeps its mark across restarts, until a snapshot replaces it. Returns the write for a replaced one. */
    private List<RecordWrite> watchDamage(ReplicaCatalog.Entry entry, ReplicaHandle handle) {
        StateDamage damage = handle.machine().damage();
        damage.setListener(() -> engine.workers().get(handle.worker()).submit(new Control.DamageChanged(handle)));
        if (entry.snapshot != null
                && entry.snapshot.installing()
                && handle.machine().kind() == StateMachineKind.ON_DISK) {
            return List.of(DamageMarks.recordWrite(handle));
        }
        damage.restore(entry.damage);
        return List.of();
    }

    private static RecordWrite snapshotRecordWrite(SnapshotRecord snapshot) {
        return new RecordWrite(RecordKeys.snapshotKey(snapshot.groupId()), RecordCodec.encode(snapshot));
    }

    private List<String> otherHosts(Membership initial) {
        List<String> hosts = new ArrayList<>(initial.all().values());
        hosts.removeIf(config.hostId()::equals);
        return hosts;
    }
}
