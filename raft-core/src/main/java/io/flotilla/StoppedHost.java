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
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.runtime.FileDirectoryGuard;
import io.flotilla.engine.runtime.JvmFlags;
import io.flotilla.engine.runtime.SplitMixRandom;
import io.flotilla.host.ReplicaCatalog;
import io.flotilla.host.ReplicaStarter;
import io.flotilla.host.SnapshotImport;
import io.flotilla.model.EntryBlock;
import io.flotilla.model.EntryBlockBuilder;
import io.flotilla.model.EntryKind;
import io.flotilla.model.HardState;
import io.flotilla.model.LogStart;
import io.flotilla.model.LogWrite;
import io.flotilla.model.Member;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.raft.Repair;
import io.flotilla.spi.DirectoryGuard;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RandomSource;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.WriteBatch;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory of a host that does not run, for what can only be done then: to {@linkplain #repair repair} groups that have lost a majority, to {@linkplain
 * #importSnapshot begin} them with exported snapshots, to {@linkplain #discard discard} replicas. Nobody else can use the directory before {@link #close}.
 *
 * <p>Every method blocks for the disk. What one does is durable when it returns, and when it throws nothing has changed. Not thread safe.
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
     * Opens the directory, with the settings that the host itself is opened with; the network is not used. A host that never ran may be opened to import
     * snapshots.
     *
     * @throws FlotillaException.BadDirectory if the host runs, or the directory is damaged, newer, or another host's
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

    /** What a repair would make of every group that has a replica here, by group. Changes nothing. */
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

    /** What a repair would make of one group. Changes nothing. @throws FlotillaException.UnknownGroup if it has no replica here */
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
            return "its replica here is quarantined: "
                    + record(quarantine, QuarantineRecord.class).reason();
        }
        if (log.terms().lastIndex() == 0) {
            return "its log here is empty";
        }
        boolean isAlone = before.members().size() == 1
                && before.members().containsKey(log.key().replicaId());
        return isAlone ? "this host is its only member already" : null;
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
        return Membership.of(members, new TreeSet<>(), before.highestReplicaId() + PASSED_IDS);
    }

    /**
     * Makes this host's replica the only member of a group that has lost a majority of its voters for good. It goes on with everything in its log when the host is
     * started again, and takes in others by {@link NodeHost#addMember}. What only lost members have acknowledged is lost.
     *
     * <p>Never repair a group on two hosts, nor one whose other members still run: each part would go on by itself. Members that come back and meet this host are
     * quarantined with their logs; {@link #discard} them there, and they can join anew.
     *
     * @param plan of this host as it is now: to have seen it is to have been warned
     * @throws FlotillaException.InvalidRequest if the plan is another, or has an obstacle
     */
    public void repair(RepairPlan plan) {
        GroupRecord group = groupRecord(plan.groupId());
        RepairPlan now = plan(group);
        RecoveredLog log = logs.get(new ReplicaKey(group.groupId(), group.replicaId()));
        if (!plan.equals(now) || plan.obstacle() != null || log == null) {
            throw new FlotillaException.InvalidRequest(
                    "nothing was repaired: this host says \"" + now + "\", the plan was \"" + plan + "\"");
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
     * Deletes this host's replica of a group, its log and its snapshots, for good: to be a member again the host joins as a new one ({@link GroupConfig#joining}).
     * What a state machine keeps on disk is its own and has to be deleted too.
     *
     * @throws FlotillaException.UnknownGroup if there is none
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
     * Begins a new group with the state in a file that {@link NodeHost#exportSnapshot} wrote. Do the same, with the same file and the same founders, on the host of
     * every founder; then start the replicas with {@code founding}, as those of any new group. Logs and members of the old group count for nothing in the new one.
     *
     * @param founding this host's replica and all founders
     * @return what the group begins with
     * @throws FlotillaException.BadSnapshot if the file is damaged, cut off, of another group or of a newer release, or no snapshot at all
     * @throws FlotillaException.InvalidRequest if the group has a replica here, had one with that id or a later one, or {@code founding} names no replica of this host
     * @throws FlotillaException.SnapshotFailed if the file cannot be copied into the host's directory
     */
    public SnapshotInfo importSnapshot(GroupConfig founding, Path file) {
        requireOpen();
        long groupId = founding.groupId();
        Map<Long, String> founders = founding.founders();
        if (founders == null || !config.hostId().equals(founders.get(founding.replicaId()))) {
            throw new FlotillaException.InvalidRequest("group " + groupId + " needs its founders, and replica "
                    + founding.replicaId() + " on host \"" + config.hostId() + "\", not " + founders);
        }
        ReplicaStarter.requireValidHosts(founding);
        requireNone(groupId, founding.replicaId());
        SnapshotImport imported =
                SnapshotImport.copy(file, Engine.snapshotStorage(config), config.deployment(), founding);
        SnapshotRecord snapshot = imported.snapshot();
        ReplicaKey key = new ReplicaKey(groupId, founding.replicaId());
        HardState hardState = new HardState(snapshot.term(), 0, snapshot.index());
        LogStart start = new LogStart(snapshot.index(), snapshot.term());
        WriteBatch batch = new WriteBatch();
        batch.writes().add(new LogWrite(key, snapshot.groupUid(), 1, hardState, snapshot.index(), List.of(), 0, start));
        put(batch, RecordKeys.groupKey(groupId), imported.group());
        put(batch, RecordKeys.snapshotKey(groupId), snapshot);
        put(batch, RecordKeys.settingsKey(groupId), new StoredRecord.SettingsRecord(founding.withoutFounders()));
        identity();
        save(batch);
        TermRuns terms = new TermRuns(start.index(), start.term());
        logs.put(key, new RecoveredLog(key, snapshot.groupUid(), hardState, terms, 1));
        return new SnapshotInfo(groupId, snapshot.index(), snapshot.term(), snapshot.length());
    }

    private void requireNone(long groupId, long replicaId) {
        if (records.containsKey(RecordKeys.groupKey(groupId))) {
            throw new FlotillaException.InvalidRequest("group " + groupId + " has a replica on this host already, "
                    + groupRecord(groupId).replicaId() + "; discard it first if its data are not needed");
        }
        String removed = RecordKeys.removedKey(groupId);
        if (records.containsKey(removed) && record(removed, RemovedRecord.class).replicaId() >= replicaId) {
            throw new FlotillaException.InvalidRequest("group " + groupId + " had replica "
                    + record(removed, RemovedRecord.class).replicaId()
                    + " on this host, which never comes back; give the founders higher ids");
        }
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

    /** Gives the directory back: the host can be started. Idempotent. */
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
            LOG.warn("closing the log store: {}", e.getMessage()); // what was saved is durable
        }
        try {
            directory.release();
        } catch (IOException e) {
            throw new UncheckedIOException("the lock of the data directory cannot be given back", e);
        }
    }
}
