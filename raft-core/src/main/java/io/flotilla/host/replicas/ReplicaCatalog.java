package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.codec.StoredRecord.MembershipsRecord;
import io.flotilla.codec.StoredRecord.QuarantineRecord;
import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.codec.StoredRecord.RetainedLogRecord;
import io.flotilla.codec.StoredRecord.SettingsRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.internal.SortedLongMap;
import io.flotilla.raft.InitialState;
import io.flotilla.replica.Divergence;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.rsm.TimerState;
import io.flotilla.snapshot.SnapshotNames;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.StoredReplica;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.agrona.collections.Long2ObjectHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The in-memory index of the replicas and tombstones in a host's log store. Thread safe. */
public final class ReplicaCatalog {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaCatalog.class);

    /** What the application last asked of a recorded replica. */
    public enum Intent {
        RUN,
        /** It gave {@code startAll} no factory for the replica. */
        SKIP,
        /** It stopped the replica, which also cancels a queued start. */
        STOP
    }

    /** What is needed to start one replica. Changed only by the thread that is starting or stopping the replica. */
    public static final class Entry {
        public final GroupRecord group;

        public final Divergence divergence = new Divergence();

        /** The replica's settings, without the initial members. */
        public volatile GroupConfig settings;

        @Nullable
        SnapshotRecord snapshot;
        /** The protocol state at the last stop; null if the log is missing. */
        @Nullable
        InitialState restart;
        /** The memberships at the last stop in this process. They are known even if {@link #restart} is not. */
        volatile List<Membership> lastMemberships = List.of();
        /** The quarantine reason last read from the log store; null if there is none, or once resumed. */
        volatile @Nullable String quarantine;
        /** Why the on-disk state counted as damaged when the replica last ran; null if it did not. */
        @Nullable
        String damage;
        /** Why the state failed to open, as the log store has it; null if it has opened since. */
        volatile @Nullable String unopened;

        volatile Intent intent = Intent.RUN;
        /** Whether {@code resume} was called, and no {@code startReplica} since. */
        volatile boolean resumed;
        /** The factory of the last start, if that failed; otherwise null. */
        volatile @Nullable StateMachineFactory failedFactory;
        /** The term at the last stop. It is known even if {@link #restart} is not. */
        private volatile long stoppedTerm;
        /** Whether the replica failed in this process, so its state must be read from the log store again. */
        boolean failed;
        /** Whether the replica's on-disk state machine failed to sync in this process. */
        boolean syncFailed;
        /** The latest checkpoint of the session table of an on-disk state machine. */
        StoredRecord.@Nullable SessionsRecord sessions;
        /** The latest description of the log that a restart does not replay. */
        @Nullable
        RetainedLogRecord retainedLog;
        /** The latest record of the group clock. */
        StoredRecord.@Nullable ClockRecord clock;
        /**
         * Whether a state machine of this replica has read a batch. {@link UnreadCommands} keeps this and the next
         * field.
         */
        volatile boolean readsBatches;
        /** See {@link StoredRecord.ReadingRecord#unreadIndex}. */
        volatile long unreadIndex;

        Entry(GroupRecord group) {
            this.group = group;
            this.settings = GroupConfig.restart(group.groupId(), group.replicaId());
        }

        synchronized void setIntent(Intent next) {
            intent = next;
        }

        synchronized void setIntentUnlessStopped(Intent next) {
            if (intent != Intent.STOP) {
                intent = next;
            }
        }

        /** The latest term of a replica that is not running; 0 if it is unknown. */
        public long term() {
            InitialState state = restart;
            return state == null ? stoppedTerm : state.hardState().term();
        }

        public ReplicaKey key() {
            return new ReplicaKey(group.groupId(), group.replicaId());
        }

        public boolean isWitness() {
            return group.initialMembership().isWitness(group.replicaId());
        }
    }

    private final LogDb store;
    /** The deleted replicas whose application state had not been deleted yet when the host was opened. */
    private final List<ReplicaKey> uncleaned = new ArrayList<>();

    private final Long2ObjectHashMap<Entry> entries = new Long2ObjectHashMap<>();
    /** By group: the group uid of the last replica that was removed from this host. */
    private final SortedLongMap removedUids = new SortedLongMap();
    /** By group: the id of that replica. */
    private final SortedLongMap removedReplicas = new SortedLongMap();
    /** By record key: the tombstones of groups whose id has since been used here with another uid. */
    private final Map<String, RemovedRecord> superseded = new TreeMap<>();
    /** The last initial membership, cached so that consecutive groups with equal members share one object. */
    private List<MembershipEntry> lastInitial = List.of();

    private long version;

    /** Reads the records of {@code store}, and deletes the host's snapshot files that no record refers to. */
    public ReplicaCatalog(LogDb store, SnapshotStorage snapshots) {
        this.store = store;
        Map<String, byte[]> records = store.records();
        records.forEach((key, bytes) -> {
            if (RecordKeys.isGroupKey(key)) {
                GroupRecord read = HostIdentity.decode(key, bytes, GroupRecord.class);
                Membership shared = initialMembershipEntries(read.initialMembership())
                        .get(0)
                        .membership();
                Entry entry = new Entry(
                        new GroupRecord(read.groupId(), read.replicaId(), read.groupUid(), read.kindCode(), shared));
                load(entry, records);
                QuarantineRecord differs = read(records, RecordKeys.differsKey(read.groupId()), QuarantineRecord.class);
                // Release 0.13 leaves the mark behind when it rebuilds the replica.
                entry.divergence.onChecked(0, differs != null && differs.replicaId() == read.replicaId());
                UnreadCommands.restore(
                        entry, read(records, RecordKeys.readingKey(read.groupId()), StoredRecord.ReadingRecord.class));
                entries.put(read.groupId(), entry);
            } else if (RecordKeys.isRemovedKey(key)) {
                putTombstone(HostIdentity.decode(key, bytes, RemovedRecord.class));
            } else if (RecordKeys.isSupersededKey(key)) {
                superseded.put(key, HostIdentity.decode(key, bytes, RemovedRecord.class));
            } else if (RecordKeys.isCleanupKey(key)) {
                RemovedRecord deleted = HostIdentity.decode(key, bytes, RemovedRecord.class);
                uncleaned.add(new ReplicaKey(deleted.groupId(), deleted.replicaId()));
            } else if (RecordKeys.isReplicaKey(key)) {
                // Decode only to detect corruption, even if the replica is gone.
                HostIdentity.decode(key, bytes, StoredRecord.class);
            }
        });
        for (RecoveredLog log : store.recovered()) {
            Entry entry = entries.get(log.key().groupId());
            if (entry != null && entry.key().equals(log.key())) {
                entry.restart = restartState(entry.group, log, records);
            }
        }
        deleteUnrecorded(snapshots);
    }

    private static void load(Entry entry, Map<String, byte[]> records) {
        long groupId = entry.group.groupId();
        entry.snapshot = read(records, RecordKeys.snapshotKey(groupId), SnapshotRecord.class);
        entry.sessions = read(records, RecordKeys.sessionsKey(groupId), StoredRecord.SessionsRecord.class);
        entry.retainedLog = read(records, RecordKeys.retainedLogKey(groupId), RetainedLogRecord.class);
        entry.clock = read(records, RecordKeys.clockKey(groupId), StoredRecord.ClockRecord.class);
        QuarantineRecord quarantine = read(records, RecordKeys.quarantineKey(groupId), QuarantineRecord.class);
        entry.quarantine = quarantine == null ? null : quarantine.reason();
        QuarantineRecord damage = read(records, RecordKeys.damageKey(groupId), QuarantineRecord.class);
        entry.damage = damage == null || damage.replicaId() != entry.group.replicaId() ? null : damage.reason();
        QuarantineRecord unopened = read(records, RecordKeys.unopenedKey(groupId), QuarantineRecord.class);
        entry.unopened = unopened == null ? null : unopened.reason();
        SettingsRecord settings = read(records, RecordKeys.settingsKey(groupId), SettingsRecord.class);
        if (settings != null && settings.config().replicaId() == entry.group.replicaId()) {
            entry.settings = settings.config();
        }
    }

    private static <R extends StoredRecord> @Nullable R read(Map<String, byte[]> records, String key, Class<R> type) {
        byte[] bytes = records.get(key);
        return bytes == null ? null : HostIdentity.decode(key, bytes, type);
    }

    private InitialState restartState(GroupRecord group, RecoveredLog log, Map<String, byte[]> records) {
        List<MembershipEntry> recorded = recordedMemberships(group, log, records);
        return new InitialState(
                log.hardState(),
                log.terms(),
                log.lastWriteId(),
                recorded.isEmpty() ? initialMembershipEntries(group.initialMembership()) : recorded,
                0);
    }

    /** The recorded memberships that agree with the log; empty if the group still has its initial membership. */
    public static List<MembershipEntry> recordedMemberships(
            GroupRecord group, RecoveredLog log, Map<String, byte[]> records) {
        MembershipsRecord record = read(records, RecordKeys.membershipsKey(group.groupId()), MembershipsRecord.class);
        if (record == null) {
            return hasJoined(group) ? List.of(new MembershipEntry(0, 0, group.initialMembership())) : List.of();
        }
        if (record.groupUid() != group.groupUid()) {
            return List.of();
        }
        return record.entries().stream()
                .filter(entry -> entry.index() < log.terms().firstIndex()
                        || entry.term() == log.terms().termAt(entry.index()))
                .toList();
    }

    /** Whether the replica was added to a running group, as opposed to being an initial member. */
    public static boolean hasJoined(GroupRecord record) {
        return !record.initialMembership().voters().containsKey(record.replicaId());
    }

    /**
     * Whether the registry chose the group's initial members. Only then does the initial membership name their stores.
     */
    static boolean isFromRegistry(GroupRecord record) {
        return !hasJoined(record) && !record.initialMembership().isPlain();
    }

    /** The group uid of the replica or tombstone with that group id; 0 if there is neither. */
    public synchronized long uidOf(long groupId) {
        Entry entry = entries.get(groupId);
        return entry != null ? entry.group.groupUid() : removedUids.get(groupId);
    }

    /** The group uids of the first {@code limit} replicas and tombstones from that group id on, by group id. */
    public synchronized SortedMap<Long, Long> groupUids(long firstGroup, int limit) {
        TreeMap<Long, Long> uids = new TreeMap<>();
        removedUids.from(firstGroup).limit(limit).forEach(tombstone -> uids.put(tombstone.key(), tombstone.value()));
        groupIds(id -> id >= firstGroup).forEach(id -> uids.put(id, uidOf(id)));
        while (uids.size() > limit) {
            uids.pollLastEntry();
        }
        return uids;
    }

    /** Returns an initial membership as entry 1 of term 1. */
    synchronized List<MembershipEntry> initialMembershipEntries(Membership membership) {
        if (lastInitial.isEmpty() || !lastInitial.get(0).membership().equals(membership)) {
            lastInitial = List.of(new MembershipEntry(1, 1, membership));
        }
        return lastInitial;
    }

    private void deleteUnrecorded(SnapshotStorage storage) {
        Set<String> recorded = new TreeSet<>();
        for (Entry entry : entries.values()) {
            if (entry.snapshot != null) {
                recorded.add(entry.snapshot.name());
            }
        }
        try {
            Set<String> stored = new TreeSet<>(storage.names());
            for (Entry entry : entries.values()) {
                if (entry.snapshot != null
                        && entry.snapshot.isDisposable()
                        && !stored.contains(entry.snapshot.name())) {
                    entry.snapshot = entry.snapshot.withoutFile(); // the file is deleted before its record changes
                }
            }
            for (String name : stored) {
                if (!recorded.contains(name) && SnapshotNames.isOwnFile(storage, name, group -> uidOf(group) != 0)) {
                    storage.delete(name);
                }
            }
        } catch (IOException e) {
            LOG.warn("cannot delete obsolete snapshots: {}", e.toString());
        }
    }

    /**
     * Reads a failed replica from the log store again, because it may have held state in memory that it never wrote.
     * Blocks.
     *
     * @throws FlotillaException.Unavailable if the replica cannot be started in this process, or is still quarantined
     */
    void reload(Entry entry) {
        String failed = entry.key() + " failed since this host was opened";
        if (entry.syncFailed) {
            throw unavailable(
                    failed
                            + ": its state machine failed to sync and may have lost writes; it can be started when the host is opened again",
                    null);
        }
        StoredReplica stored;
        try {
            stored = store.recover(entry.key(), RecordKeys.replicaKeys(entry.group.groupId()));
        } catch (LogDbException e) {
            throw unavailable(failed + ", and its log cannot be read again: " + e.getMessage(), e);
        }
        if (stored == null) {
            throw unavailable(failed + "; it can be started when the host is opened again", null);
        }
        load(entry, stored.records());
        if (entry.quarantine != null) {
            throw unavailable(
                    failed + " and is quarantined: " + entry.quarantine
                            + "; fix the cause, call Groups.resume, and start the replica again; or call Groups.rebuild",
                    null);
        }
        RecoveredLog log = stored.log();
        entry.restart = log == null ? null : restartState(entry.group, log, stored.records());
        entry.failed = false;
    }

    private static FlotillaException unavailable(String message, @Nullable Throwable cause) {
        return new FlotillaException.Unavailable(Outcome.NOT_APPLIED, message, cause);
    }

    public synchronized @Nullable Entry get(long groupId) {
        return entries.get(groupId);
    }

    /** All entries, ordered by group id. */
    public synchronized List<Entry> all() {
        return entries.values().stream()
                .sorted(Comparator.comparingLong(entry -> entry.group.groupId()))
                .toList();
    }

    /** The records of all replicas, in no particular order. */
    public synchronized List<GroupRecord> groups() {
        return entries.values().stream().map(entry -> entry.group).toList();
    }

    public synchronized int size() {
        return entries.size();
    }

    /** A counter that is incremented whenever an entry is added or removed. */
    public synchronized long version() {
        return version;
    }

    public synchronized List<Long> groupIds(LongPredicate wanted) {
        return entries.values().stream()
                .map(entry -> entry.group.groupId())
                .filter(wanted::test)
                .toList();
    }

    /** Whether some replica was added to a running group, or assigned to this store by the registry. */
    synchronized boolean anyJoined() {
        return entries.values().stream().anyMatch(entry -> hasJoined(entry.group) || isFromRegistry(entry.group));
    }

    synchronized void put(Entry entry) {
        entries.put(entry.group.groupId(), entry);
        version++;
    }

    /** Whether this host has no replica and no tombstone. */
    public synchronized boolean isEmpty() {
        return entries.isEmpty() && removedUids.isEmpty();
    }

    /** The records that matter for a start of that replica, apart from the destruction of its group. */
    synchronized StartRule.Records recordsOf(long groupId, long replicaId, long groupUid) {
        if (entries.containsKey(groupId)) {
            return StartRule.Records.REPLICA;
        }
        if (!removedUids.containsKey(groupId)) {
            return StartRule.Records.NONE;
        }
        RemovedRecord tombstone = tombstoneOf(groupId, groupUid);
        return tombstone != null && tombstone.replicaId() >= replicaId
                ? StartRule.Records.TOMBSTONE
                : StartRule.Records.EARLIER_TOMBSTONE;
    }

    private void putTombstone(RemovedRecord tombstone) {
        removedUids.put(tombstone.groupId(), tombstone.groupUid());
        removedReplicas.put(tombstone.groupId(), tombstone.replicaId());
    }

    private @Nullable RemovedRecord lastTombstone(long groupId) {
        return removedUids.containsKey(groupId)
                ? new RemovedRecord(groupId, removedReplicas.get(groupId), removedUids.get(groupId))
                : null;
    }

    private @Nullable RemovedRecord tombstoneOf(long groupId, long groupUid) {
        RemovedRecord last = lastTombstone(groupId);
        return last == null || last.groupUid() == groupUid
                ? last
                : superseded.get(RecordKeys.supersededKey(groupId, groupUid));
    }

    /** Returns the write, if any, that copies another group uid's tombstone before this replica's can replace it. */
    synchronized List<WriteBatch.RecordWrite> preserveTombstone(GroupRecord replica) {
        RemovedRecord last = lastTombstone(replica.groupId());
        if (last == null || last.groupUid() == replica.groupUid()) {
            return List.of();
        }
        String key = RecordKeys.supersededKey(last.groupId(), last.groupUid());
        superseded.put(key, last);
        return List.of(new WriteBatch.RecordWrite(key, RecordCodec.encode(last)));
    }

    /** The highest replica id that was removed from this host, for the group's latest uid here; 0 if there is none. */
    public synchronized long highestRemovedReplicaId(long groupId) {
        RemovedRecord tombstone = tombstoneOf(groupId, uidOf(groupId));
        return tombstone == null ? 0 : tombstone.replicaId();
    }

    /** Whether a replica of the group with that uid was removed from this host. */
    public synchronized boolean wasRemoved(long groupId, long groupUid) {
        return tombstoneOf(groupId, groupUid) != null;
    }

    /** Replaces a replica by its tombstone. A newer replica of the group is not affected. */
    synchronized void onRemoved(ReplicaKey key) {
        Entry entry = entries.get(key.groupId());
        if (entry != null && entry.key().equals(key)) {
            entries.remove(key.groupId());
            version++;
            putTombstone(new RemovedRecord(key.groupId(), key.replicaId(), entry.group.groupUid()));
        }
    }

    /** Keeps the state of a stopped replica. {@code restart} is null if the replica failed. */
    synchronized void onStopped(ReplicaHandle handle, @Nullable InitialState restart) {
        Entry entry = entries.get(handle.config().groupId());
        if (handle.isRemoved()) {
            onRemoved(handle.key());
        } else if (entry != null) {
            if (handle.snapshot() != null) {
                entry.snapshot = handle.snapshot();
            }
            if (handle.sessions() != null) {
                entry.sessions = handle.sessions();
            }
            if (handle.retainedLog() != null) {
                entry.retainedLog = handle.retainedLog();
            }
            TimerState timers = handle.machine().timers();
            if (timers != null) {
                entry.clock = timers.clockRecord();
            }
            if (handle.machine().kind() == StateMachineKind.ON_DISK && !handle.awaitsUpgrade()) {
                entry.damage = handle.machine().damage().reason();
            }
            entry.stoppedTerm = handle.leader().term();
            entry.lastMemberships = handle.committedMembership() == null
                    ? CurrentMembers.ofStopped(entry)
                    : CurrentMembers.ofRunning(handle);
            entry.restart = restart;
            entry.failed = restart == null;
            entry.syncFailed = restart == null && handle.machine().hasFailedSync();
        }
    }

    /**
     * The deleted replicas whose cleanup was pending when the host was opened, except those whose group has a new
     * replica here.
     */
    synchronized List<ReplicaKey> pendingCleanups() {
        return uncleaned.stream()
                .filter(key -> !entries.containsKey(key.groupId()))
                .toList();
    }

    LogDb store() {
        return store;
    }
}
