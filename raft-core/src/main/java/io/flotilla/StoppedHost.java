package io.flotilla;

import io.flotilla.codec.MembershipCodec;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.codec.StoredRecord.MembershipsRecord;
import io.flotilla.codec.StoredRecord.QuarantineRecord;
import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.runtime.FileDirectoryGuard;
import io.flotilla.engine.runtime.JvmFlags;
import io.flotilla.engine.runtime.SplitMixRandom;
import io.flotilla.host.ReplicaCatalog;
import io.flotilla.host.ReplicaStarter;
import io.flotilla.host.SnapshotImport;
import io.flotilla.host.StoredLog;
import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.EntryBlockBuilder;
import io.flotilla.model.EntryKind;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.HardState;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.raft.Repair;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.spi.DirectoryGuard;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.StoreInfo;
import io.flotilla.spi.WriteBatch;
import io.flotilla.spi.WriteBatch.RecordWrite;
import io.flotilla.statemachine.StateMachineKind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Offline maintenance of a host's data directory: {@linkplain #repair repairs} groups that have lost their quorum,
 * {@linkplain #importSnapshot bootstraps} groups from exported snapshots, and {@linkplain #discard discards} replicas.
 * The directory stays locked until {@link #close}.
 *
 * <p>Every method blocks on disk I/O. A change is durable when the method returns; if it throws, nothing has changed.
 * Not thread safe.
 */
public final class StoppedHost implements AutoCloseable {
    /** Ids that lost members may have given out are passed over. */
    private static final long PASSED_IDS = 1000;

    private static final Logger LOG = LoggerFactory.getLogger(StoppedHost.class);

    private final NodeHostConfig config;
    private final DirectoryGuard.Guarded directory;
    private final LogDb store;
    /** The store's small records as they are now, by key. */
    private final SortedMap<String, byte[]> records;
    /** The logs as they are now, by group and replica. */
    private final SortedMap<ReplicaKey, RecoveredLog> logs = new TreeMap<>(StoppedHost::compare);

    /** Null for a host that was never started. */
    private @Nullable HostIdentity identity;

    private boolean closed;

    private StoppedHost(NodeHostConfig config, DirectoryGuard.Guarded directory, LogDb store) throws LogDbException {
        this.config = config;
        this.directory = directory;
        this.store = store;
        this.records = new TreeMap<>(store.records());
        store.recovered().forEach(log -> logs.put(log.key(), log));
        if (!records.isEmpty() || !logs.isEmpty()) {
            identity = identify();
        }
    }

    private static int compare(ReplicaKey one, ReplicaKey other) {
        int byGroup = Long.compare(one.groupId(), other.groupId());
        return byGroup != 0 ? byGroup : Long.compare(one.replicaId(), other.replicaId());
    }

    /**
     * Opens the data directory, given the host's usual configuration. Does not use the network. A host that has never
     * run can be opened to import snapshots.
     *
     * @throws FlotillaException.BadDirectory if the host is running, or the directory is corrupt, has a newer format or
     *     belongs to another host
     */
    public static StoppedHost open(NodeHostConfig config) {
        JvmFlags.require();
        DirectoryGuard configured = config.directoryGuard();
        DirectoryGuard.Guarded directory =
                (configured != null ? configured : new FileDirectoryGuard()).guard(config.directory());
        LogDb store = null;
        try {
            store = config.logDb().open(config.directory().resolve("log"));
            return new StoppedHost(config, directory, store);
        } catch (LogDbException e) {
            release(store, directory);
            throw new FlotillaException.BadDirectory(String.valueOf(e.getMessage()), e);
        } catch (RuntimeException | Error e) {
            release(store, directory);
            throw e;
        }
    }

    // ---- repair -----------------------------------------------------------------------------------------------------

    /** Returns a repair plan for every local replica, ordered by group id. Changes nothing. */
    public List<RepairPlan> plans() {
        requireOpen();
        List<RepairPlan> plans = new ArrayList<>();
        for (String key : records.keySet()) {
            if (RecordKeys.isGroupKey(key)) {
                plans.add(plan(record(key, GroupRecord.class)));
            }
        }
        plans.sort((one, other) -> Long.compare(one.groupId(), other.groupId()));
        return plans;
    }

    /**
     * Returns the repair plan for one group. Changes nothing.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public RepairPlan plan(long groupId) {
        return plan(groupRecord(groupId));
    }

    private RepairPlan plan(GroupRecord group) {
        ReplicaKey key = new ReplicaKey(group.groupId(), group.replicaId());
        RecoveredLog log = logs.get(key);
        if (log == null) {
            return new RepairPlan(
                    key.groupId(),
                    key.replicaId(),
                    0,
                    0,
                    0,
                    group.founding(),
                    group.founding(),
                    "its log is not in the store");
        }
        List<MembershipEntry> memberships = memberships(group, log);
        Membership before = memberships.get(memberships.size() - 1).membership();
        return new RepairPlan(
                key.groupId(),
                key.replicaId(),
                log.terms().lastIndex(),
                log.terms().lastTerm(),
                log.hardState().commit(),
                before,
                alone(key.replicaId(), before),
                obstacle(log, before));
    }

    private @Nullable String obstacle(RecoveredLog log, Membership before) {
        String quarantine = RecordKeys.quarantineKey(log.key().groupId());
        if (records.containsKey(quarantine)) {
            return "the local replica is quarantined: "
                    + record(quarantine, QuarantineRecord.class).reason();
        }
        if (groupRecord(log.key().groupId()).founding().isWitness(log.key().replicaId())) {
            return "its replica on this host is a witness and has no data";
        }
        if (log.terms().lastIndex() == 0) {
            return "the local log is empty";
        }
        boolean isAlone = before.members().size() == 1
                && before.members().containsKey(log.key().replicaId());
        return isAlone ? "this host is already its only member" : null;
    }

    private List<MembershipEntry> memberships(GroupRecord group, RecoveredLog log) {
        List<MembershipEntry> recorded = ReplicaCatalog.recordedMemberships(group, log, records);
        return recorded.isEmpty() ? List.of(new MembershipEntry(1, 1, group.founding())) : recorded;
    }

    private Membership alone(long replicaId, Membership before) {
        Member known = before.members().get(replicaId);
        String address = known == null ? "" : known.address();
        Member only =
                new Member(config.hostId(), address, identity().storeIncarnation(), MemberRole.VOTER, MemberRole.VOTER);
        SortedMap<Long, Member> members = new TreeMap<>();
        members.put(replicaId, only);
        return Membership.of(members, new TreeSet<>(), before.highestReplicaId() + PASSED_IDS)
                .withFeatures(new GroupFeatures(
                        before.features().supported(), before.features().leaseMs(), false));
    }

    /**
     * Makes the local replica the only member of a group that has permanently lost a majority of its voters. After the
     * host restarts, the group continues with the whole local log; add members with {@link NodeHost#addMember}. Writes
     * that only the lost members acknowledged are lost.
     *
     * <p>Never repair a group on two hosts, or while its other members are running: that causes a split brain. Former
     * members that reconnect to this host are quarantined and keep their logs. They can rejoin after {@link #discard}
     * on their hosts.
     *
     * @param plan this host's current plan; passing it confirms that the caller accepts the data loss
     * @throws FlotillaException.InvalidRequest if the plan is not the current one, or has an obstacle
     */
    public void repair(RepairPlan plan) {
        GroupRecord group = groupRecord(plan.groupId());
        RepairPlan now = plan(group);
        RecoveredLog log = logs.get(new ReplicaKey(group.groupId(), group.replicaId()));
        if (!plan.equals(now) || plan.obstacle() != null || log == null) {
            throw new FlotillaException.InvalidRequest("nothing was repaired: the current plan is \"" + now
                    + "\", but the given plan is \"" + plan + "\"");
        }
        long index = plan.lastIndex() + 1;
        long term = Repair.nextTerm(Math.max(log.hardState().term(), plan.lastTerm()), plan.replicaId());
        EntryBlock entry = EntryBlockBuilder.single(
                EntryKind.MEMBERSHIP, MembershipCodec.encode(plan.after()), index, term, group.groupUid());
        List<MembershipEntry> memberships = new ArrayList<>(memberships(group, log));
        memberships.add(new MembershipEntry(index, term, plan.after()));
        HardState hardState = new HardState(term, plan.replicaId(), index);
        long writeId = log.lastWriteId() + 1;
        WriteBatch batch = new WriteBatch();
        batch.writes().add(new LogWrite(log.key(), group.groupUid(), writeId, hardState, index, List.of(entry), 0));
        put(
                batch,
                RecordKeys.membershipsKey(group.groupId()),
                new MembershipsRecord(group.groupId(), group.groupUid(), memberships));
        save(batch);
        TermRuns terms = log.terms().copy();
        terms.append(index, index, term);
        logs.put(log.key(), new RecoveredLog(log.key(), log.groupUid(), hardState, terms, writeId));
    }

    // ---- discard ----------------------------------------------------------------------------------------------------

    /**
     * Permanently deletes the local replica with its log and snapshots. The host can rejoin as a new member
     * ({@link GroupConfig#joining}). The caller must also delete any data that the state machine keeps on disk.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public void discard(long groupId) {
        GroupRecord group = groupRecord(groupId);
        WriteBatch batch = new WriteBatch();
        batch.remove(new ReplicaKey(groupId, group.replicaId()));
        // The next start deletes the snapshot files that no record names.
        for (String key : RecordKeys.replicaKeys(groupId)) {
            batch.records().add(new RecordWrite(key, null));
        }
        put(batch, RecordKeys.removedKey(groupId), new RemovedRecord(groupId, group.replicaId(), group.groupUid()));
        save(batch);
        logs.remove(new ReplicaKey(groupId, group.replicaId()));
    }

    // ---- import -----------------------------------------------------------------------------------------------------

    /**
     * Bootstraps a new group from a file written by {@link NodeHost#exportSnapshot}. Call this on every initial
     * member's host with the same file and members, then start the replicas with {@code founding}, as for any new
     * group. The old group's logs and membership do not carry over.
     *
     * @param founding the local replica and all initial members
     * @return the snapshot that the group starts from
     * @throws FlotillaException.BadSnapshot if the file is corrupt, truncated, not a snapshot, or from another group or
     *     a newer release
     * @throws FlotillaException.InvalidRequest if this host has a replica of the group, had one with the same or a
     *     higher id, or has no replica in {@code founding}
     * @throws FlotillaException.SnapshotFailed if the file cannot be copied into the data directory
     */
    public SnapshotInfo importSnapshot(GroupConfig founding, Path file) {
        return bootstrap(founding, storage -> SnapshotImport.copy(file, storage, config.deployment(), founding, false));
    }

    /** As {@link #importSnapshot}, from a state that the application supplies, such as one from its own backup. */
    public SnapshotInfo importState(GroupConfig founding, InitialData data) {
        return bootstrap(founding, storage -> {
            SnapshotHeader header = new SnapshotHeader(
                    founding.groupId(),
                    data.fingerprint(),
                    data.index(),
                    1,
                    data.index(),
                    data.kind().code(),
                    new MembershipEntry(1, 1, founding.foundingMembership()));
            return SnapshotImport.write(
                    header,
                    writer -> {
                        data.content().writeTo(writer);
                        return writer.finish();
                    },
                    storage,
                    config.deployment(),
                    founding);
        });
    }

    private SnapshotInfo bootstrap(GroupConfig founding, Function<SnapshotStorage, SnapshotImport> source) {
        requireOpen();
        long groupId = founding.groupId();
        Map<Long, String> founders = founding.founders();
        if (founders == null || !config.hostId().equals(founders.get(founding.replicaId()))) {
            throw new FlotillaException.InvalidRequest(
                    "group " + groupId + " needs initial members that include replica " + founding.replicaId()
                            + " on host \"" + config.hostId() + "\", not " + founders);
        }
        ReplicaStarter.requireValidHosts(founding);
        requireNone(groupId, founding.replicaId());
        SnapshotImport imported = source.apply(FileSnapshotStorage.of(config));
        SnapshotRecord snapshot = imported.snapshot();
        ReplicaKey key = new ReplicaKey(groupId, founding.replicaId());
        WriteBatch batch = new WriteBatch();
        batch.writes().add(imported.firstWrite());
        put(batch, RecordKeys.groupKey(groupId), imported.group());
        PeerIncarnations peers = HostIdentity.readPins(records, identity());
        RecordWrite bound = peers.initialStores().bind(imported.group(), peers.stores());
        if (bound != null) {
            batch.records().add(bound);
        }
        put(batch, RecordKeys.snapshotKey(groupId), snapshot);
        put(batch, RecordKeys.settingsKey(groupId), new StoredRecord.SettingsRecord(founding.withoutFounders()));
        save(batch);
        TermRuns terms = new TermRuns(snapshot.index(), snapshot.term());
        logs.put(key, new RecoveredLog(key, snapshot.groupUid(), imported.hardState(), terms, 1));
        return new SnapshotInfo(groupId, snapshot.index(), snapshot.term(), snapshot.length());
    }

    private void requireNone(long groupId, long replicaId) {
        if (records.containsKey(RecordKeys.groupKey(groupId))) {
            throw new FlotillaException.InvalidRequest(
                    "group " + groupId + " already has a replica on this host, with id "
                            + groupRecord(groupId).replicaId() + "; discard it first if its data is not needed");
        }
        if (records.containsKey(RecordKeys.destroyedKey(groupId))) {
            throw new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId);
        }
        String removed = RecordKeys.removedKey(groupId);
        if (records.containsKey(removed) && record(removed, RemovedRecord.class).replicaId() >= replicaId) {
            throw new FlotillaException.InvalidRequest("group " + groupId + " had replica "
                    + record(removed, RemovedRecord.class).replicaId()
                    + " on this host, and replica ids cannot be reused; give the initial members higher ids");
        }
    }

    // ---- verification and disk space --------------------------------------------------------------------------------

    /**
     * Reads a replica's whole log and snapshot, and verifies their checksums.
     *
     * @throws FlotillaException.BadDirectory if something is damaged or missing
     */
    public void verify(long groupId) {
        try {
            storedLog(groupId).verify();
        } catch (LogDbException | IOException | CorruptBlockException e) {
            throw damaged(groupId, e);
        }
    }

    /**
     * As {@link #verify(long)}, and checks that the log continues the state of an on-disk state machine.
     *
     * @param appliedIndex the index that the state machine's {@code open} would return; 0 if it has no data
     * @throws FlotillaException.BadDirectory if something is damaged or missing, or the replica could not start with that state
     */
    public void verify(long groupId, long appliedIndex) {
        verify(groupId);
        String mismatch = storedLog(groupId).mismatch(appliedIndex);
        if (mismatch != null) {
            throw new FlotillaException.BadDirectory("group " + groupId + ": " + mismatch, null);
        }
    }

    /**
     * Drops the log entries and the snapshot that an on-disk state machine no longer needs. A member that lacks those
     * entries will be sent a snapshot. Does nothing while the replica has a snapshot to install.
     *
     * @param appliedIndex the index that the state machine's {@code open} would return; its state must be durable
     * @throws FlotillaException.InvalidRequest if the state machine is not on disk, or the index is beyond the log
     */
    public void truncateLog(long groupId, long appliedIndex) {
        StoredLog stored = storedLog(groupId);
        RecoveredLog log = stored.log();
        if (groupRecord(groupId).kindCode() != StateMachineKind.ON_DISK.code()
                || appliedIndex > log.terms().lastIndex()) {
            throw new FlotillaException.InvalidRequest("the log of group " + groupId + " cannot be truncated at "
                    + appliedIndex + ": that needs an on-disk state machine and an index of at most "
                    + log.terms().lastIndex());
        }
        try {
            SnapshotRecord snapshot = stored.snapshot();
            WriteBatch batch = stored.truncate(
                    appliedIndex, plan(groupId).before().features().supports(GroupFeatures.SESSIONS));
            if (batch.isEmpty()) {
                return;
            }
            save(batch);
            TermRuns terms = log.terms().copy();
            terms.compactTo(appliedIndex);
            logs.put(
                    log.key(),
                    new RecoveredLog(log.key(), log.groupUid(), log.hardState(), terms, log.lastWriteId() + 1));
            if (snapshot != null && stored.snapshot() == null) {
                stored.snapshots().delete(snapshot.name());
            }
        } catch (LogDbException | IOException | CorruptBlockException e) {
            throw damaged(groupId, e);
        }
    }

    /** Returns the size of the log store. */
    public StoreInfo storeInfo() {
        requireOpen();
        return store.info();
    }

    private StoredLog storedLog(long groupId) {
        RecoveredLog log = logs.get(new ReplicaKey(groupId, groupRecord(groupId).replicaId()));
        if (log == null) {
            throw new FlotillaException.BadDirectory("the log of group " + groupId + " is not in the store", null);
        }
        return new StoredLog(log, store, records, FileSnapshotStorage.of(config));
    }

    private static FlotillaException damaged(long groupId, Exception cause) {
        return new FlotillaException.BadDirectory(
                "the log or snapshot of group " + groupId + " is damaged: " + cause.getMessage(), cause);
    }

    // ---- the store --------------------------------------------------------------------------------------------------

    private GroupRecord groupRecord(long groupId) {
        requireOpen();
        String key = RecordKeys.groupKey(groupId);
        if (!records.containsKey(key)) {
            throw new FlotillaException.UnknownGroup(groupId);
        }
        return record(key, GroupRecord.class);
    }

    private <R extends StoredRecord> R record(String key, Class<R> type) {
        byte[] bytes = records.get(key);
        return HostIdentity.decode(key, bytes == null ? new byte[0] : bytes, type);
    }

    private static void put(WriteBatch batch, String key, StoredRecord record) {
        batch.records().add(new RecordWrite(key, RecordCodec.encode(record)));
    }

    /** Whose directory this is; recorded now if it was nobody's. */
    private HostIdentity identity() {
        HostIdentity known = identity;
        if (known == null) {
            try {
                known = identify();
            } catch (LogDbException e) {
                throw unwritten(e);
            }
            identity = known;
        }
        return known;
    }

    private HostIdentity identify() throws LogDbException {
        RandomSource random = config.random();
        return HostIdentity.establish(
                store,
                config.directory(),
                config.deployment(),
                config.hostId(),
                random != null ? random : SplitMixRandom.seededBySystem());
    }

    private void save(WriteBatch batch) {
        try {
            store.save(batch);
        } catch (LogDbException e) {
            throw unwritten(e);
        }
        for (RecordWrite write : batch.records()) {
            byte[] value = write.value();
            if (value == null) {
                records.remove(write.key());
            } else {
                records.put(write.key(), value);
            }
        }
    }

    private static FlotillaException unwritten(LogDbException cause) {
        return new FlotillaException.Unavailable(
                Outcome.UNKNOWN, "the log store cannot be written: " + cause.getMessage(), cause);
    }

    private void requireOpen() {
        if (closed) {
            throw new FlotillaException.Stopped(Outcome.NOT_APPLIED, "this StoppedHost is closed");
        }
    }

    /** Unlocks the directory so that the host can be started. Idempotent. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            release(store, directory);
        }
    }

    private static void release(@Nullable LogDb store, DirectoryGuard.Guarded directory) {
        try {
            if (store != null) {
                store.close();
            }
        } catch (LogDbException e) {
            LOG.warn("cannot close the log store: {}", e.getMessage()); // what was saved is durable
        }
        try {
            directory.release();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot release the data directory lock", e);
        }
    }
}
