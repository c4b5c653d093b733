package io.flotilla.host.offline;

import io.flotilla.codec.StoredRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.engine.identity.SeenStores;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads and writes single metadata records for {@link io.flotilla.StoppedHost}. Not thread safe. */
public record OfflineRecords(StoredHost host) {
    public static final String DIFFERS = "its state differs from that of a majority";

    /** Stands for the uid of a group that never had a replica here. A uid is never 0. */
    private static final long UNKNOWN_UID = 1;

    /** Returns the random id of the log store, by which memberships name it. */
    public long storeIncarnation() {
        host.requireOpen();
        return host.identity().storeIncarnation();
    }

    /** Whether a peer has disabled this host; see {@link OfflineRepair#reenable}. */
    public boolean isDisabled() {
        host.requireOpen();
        return host.records.containsKey(RecordKeys.rollbackKey());
    }

    /**
     * Returns the {@linkplain io.flotilla.Groups#uid uid} of a group.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public long groupUid(long groupId) {
        return host.groupRecord(groupId).groupUid();
    }

    public Optional<String> failure(long groupId) {
        return firstMark(
                        groupId,
                        RecordKeys.quarantineKey(groupId),
                        RecordKeys.unopenedKey(groupId),
                        RecordKeys.damageKey(groupId))
                .or(() -> storeDamage(groupId));
    }

    /** Returns {@link #DIFFERS} if the last consistency check has found that the replica differs from its group. */
    public Optional<String> difference(long groupId) {
        return firstMark(groupId, RecordKeys.differsKey(groupId)).map(_ -> DIFFERS);
    }

    private Optional<String> storeDamage(long groupId) {
        ReplicaDirectory directory = host.directoryOf(
                new ReplicaKey(groupId, host.groupRecord(groupId).replicaId()));
        try {
            return Optional.ofNullable(directory == null ? null : directory.damageMark())
                    .map(finding -> "its store is damaged: " + finding);
        } catch (IOException e) {
            return Optional.of("its store cannot be read: " + e);
        }
    }

    /**
     * Whether a replica is expected to start and vote: it is not quarantined, and its state did not fail to open at its
     * last start. A damaged state does not keep it from voting.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public boolean canRun(long groupId) {
        return firstMark(groupId, RecordKeys.quarantineKey(groupId), RecordKeys.unopenedKey(groupId))
                .isEmpty();
    }

    private Optional<String> firstMark(long groupId, String... keys) {
        long replicaId = host.groupRecord(groupId).replicaId();
        return Stream.of(keys)
                .filter(key -> host.records.containsKey(key))
                .map(key -> host.record(key, StoredRecord.QuarantineRecord.class))
                .filter(mark -> mark.replicaId() == replicaId)
                .map(StoredRecord.QuarantineRecord::reason)
                .findFirst();
    }

    /**
     * Forgets how far the log stores of these peers had got, so that this host no longer disables them as rolled back.
     * That is safe only if each of their replicas is repaired or deleted before it runs again.
     */
    public void forgetPositions(Collection<String> hostIds) {
        WriteBatch batch = new WriteBatch();
        hostIds.forEach(hostId -> batch.records().add(SeenStores.forgetWrite(hostId)));
        save(batch);
    }

    /**
     * Replaces the timeouts and limits with which {@link io.flotilla.Groups#startAll} starts these replicas. Their
     * replica ids and initial members are ignored.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of one of the groups
     */
    public void configure(Collection<GroupConfig> replicas) {
        WriteBatch batch = new WriteBatch();
        for (GroupConfig each : replicas) {
            GroupConfig settings = each.withoutFounders()
                    .withReplicaId(host.groupRecord(each.groupId()).replicaId());
            StoredHost.put(batch, RecordKeys.settingsKey(each.groupId()), new StoredRecord.SettingsRecord(settings));
        }
        save(batch);
    }

    /**
     * Records that these groups were destroyed, so that a restored cluster cannot use their ids again. Call it before
     * the first start. Skips each group of which this host has or had a replica.
     */
    public void markDestroyed(Collection<Long> groupIds) {
        WriteBatch batch = new WriteBatch();
        for (long groupId : groupIds) {
            if (!host.records.containsKey(RecordKeys.groupKey(groupId))
                    && !host.records.containsKey(RecordKeys.removedKey(groupId))) {
                var tombstone = new StoredRecord.RemovedRecord(groupId, 1, UNKNOWN_UID);
                StoredHost.put(batch, RecordKeys.removedKey(groupId), tombstone);
                StoredHost.put(batch, RecordKeys.destroyedKey(groupId), tombstone);
            }
        }
        save(batch);
    }

    /** Returns the groups that this host has recorded as destroyed, in ascending order. */
    public List<Long> destroyedGroups() {
        host.requireOpen();
        return host.records.keySet().stream()
                .filter(key -> key.startsWith(RecordKeys.DESTROYED_PREFIX))
                .map(key -> host.record(key, StoredRecord.RemovedRecord.class).groupId())
                .sorted()
                .toList();
    }

    /**
     * Records that these groups are destroyed, although this host has replicas of them. Those no longer start, and keep
     * their data until they are deleted. The host reports the destruction to its peers and to the group registry.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of one of the groups
     */
    public void abandon(Collection<Long> groupIds) {
        WriteBatch batch = new WriteBatch();
        for (long groupId : groupIds) {
            StoredRecord.GroupRecord group = host.groupRecord(groupId);
            StoredHost.put(
                    batch,
                    RecordKeys.destroyedKey(groupId),
                    new StoredRecord.RemovedRecord(groupId, group.replicaId(), group.groupUid()));
        }
        save(batch);
    }

    /**
     * Forgets that these groups were destroyed, so that this host no longer destroys their replicas on other hosts, and
     * can join them under a new replica id. Use it only if the history that has destroyed them is given up.
     * The tombstone of the replica stays, so its id cannot start again with an empty log.
     */
    public void forgetDestruction(Collection<Long> groupIds) {
        WriteBatch batch = new WriteBatch();
        groupIds.forEach(id -> batch.records().add(new WriteBatch.RecordWrite(RecordKeys.destroyedKey(id), null)));
        save(batch);
    }

    /**
     * Forgets all tombstones of these groups, so that their ids can be used again. Use it only if the history that has
     * created them is given up, and none of their replicas can run again.
     */
    public void forgetGroups(Collection<Long> groupIds) {
        WriteBatch batch = new WriteBatch();
        for (long groupId : groupIds) {
            batch.records().add(new WriteBatch.RecordWrite(RecordKeys.destroyedKey(groupId), null));
            batch.records().add(new WriteBatch.RecordWrite(RecordKeys.removedKey(groupId), null));
        }
        save(batch);
    }

    private void save(WriteBatch batch) {
        host.requireOpen();
        if (!batch.records().isEmpty()) {
            host.identity(); // a store with records needs one
            host.save(batch);
        }
    }
}
