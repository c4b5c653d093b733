package io.flotilla.host.offline;

import io.flotilla.FlotillaException;
import io.flotilla.InitialData;
import io.flotilla.Outcome;
import io.flotilla.SnapshotInfo;
import io.flotilla.codec.StoredRecord;
import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.config.GroupConfig;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.PeerIncarnations;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.host.replicas.ReplicaStarter;
import io.flotilla.host.replicas.SnapshotImport;
import io.flotilla.host.replicas.StartRule;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.WriteBatch;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.function.Function;

/** Bootstraps groups from imported state for {@link io.flotilla.StoppedHost}. Not thread safe. */
public final class OfflineImport {
    private final StoredHost host;

    public OfflineImport(StoredHost host) {
        this.host = host;
    }

    public SnapshotInfo importSnapshot(GroupConfig founding, Path file) {
        return bootstrap(
                founding,
                storage -> SnapshotImport.copy(
                        SnapshotImport.Source.of(file),
                        storage,
                        host.config.deployment(),
                        founding,
                        founding.foundingMembership(),
                        false));
    }

    /**
     * Reads a whole export, and checks it as {@link #importSnapshot} does.
     *
     * @throws FlotillaException.BadSnapshot if it is corrupt, truncated, not a snapshot, or from a newer release
     */
    public static SnapshotInfo verify(Path file) {
        return SnapshotImport.verify(file);
    }

    /**
     * Checks that the disks have room to import all these exports, and to unpack them. If the state directory
     * has a directory {@code imports}, on-disk states wait there for their first start, and not on the log's disk.
     *
     * @throws FlotillaException.SnapshotFailed with the missing space
     */
    public void requireRoom(Collection<Path> files) {
        host.requireOpen();
        if (FileSnapshotStorage.of(host.config) instanceof FileSnapshotStorage storage) {
            SnapshotImport.requireRoom(files, storage, host.config.stateDirectory());
        }
    }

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
                    "",
                    writer -> {
                        data.content().writeTo(writer);
                        return writer.finish();
                    },
                    storage,
                    host.config.deployment(),
                    founding,
                    founding.foundingMembership());
        });
    }

    private SnapshotInfo bootstrap(GroupConfig founding, Function<SnapshotStorage, SnapshotImport> source) {
        host.requireOpen();
        long groupId = founding.groupId();
        Map<Long, String> founders = founding.founders();
        if (founders == null || !host.config.hostId().equals(founders.get(founding.replicaId()))) {
            throw new FlotillaException.InvalidRequest(
                    "group " + groupId + " needs initial members that include replica " + founding.replicaId()
                            + " on host \"" + host.config.hostId() + "\", not " + founders);
        }
        ReplicaStarter.requireValidHosts(founding);
        requireNoReplica(groupId, founding.replicaId());
        SnapshotImport imported = source.apply(FileSnapshotStorage.of(host.config));
        SnapshotRecord snapshot = imported.snapshot();
        ReplicaKey key = new ReplicaKey(groupId, founding.replicaId());
        WriteBatch batch = new WriteBatch();
        batch.writes().add(imported.firstWrite());
        StoredHost.put(batch, RecordKeys.groupKey(groupId), imported.group());
        PeerIncarnations peers = HostIdentity.readIncarnations(host.records, host.identity());
        RecordWrite bound = peers.initialStores().bind(imported.group(), peers.stores());
        if (bound != null) {
            batch.records().add(bound);
        }
        batch.records().addAll(imported.membershipWrites());
        StoredHost.put(batch, RecordKeys.snapshotKey(groupId), snapshot);
        StoredHost.put(
                batch, RecordKeys.settingsKey(groupId), new StoredRecord.SettingsRecord(founding.withoutFounders()));
        host.save(batch);
        TermRuns terms = new TermRuns(snapshot.index(), snapshot.term());
        host.logs.put(key, new RecoveredLog(key, snapshot.groupUid(), imported.hardState(), terms, 1));
        return new SnapshotInfo(groupId, snapshot.index(), snapshot.term(), snapshot.length());
    }

    private void requireNoReplica(long groupId, long replicaId) {
        StartRule.Decision decision = StartRule.decide(StartRule.Origin.RESTORE, recordsOf(groupId, replicaId), false);
        if (decision == StartRule.Decision.REFUSE_EXISTING) {
            throw new FlotillaException.InvalidRequest(
                    "group " + groupId + " already has a replica on this host, with id "
                            + host.groupRecord(groupId).replicaId() + "; discard it first if its data is not needed");
        }
        if (decision == StartRule.Decision.REFUSE_DESTROYED) {
            throw new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId);
        }

        if (decision != StartRule.Decision.START) {
            throw new FlotillaException.InvalidRequest("group " + groupId + " had replica "
                    + highestRemovedReplicaId(groupId)
                    + " on this host, and replica ids cannot be reused; give the initial members higher ids");
        }
    }

    /** Counts the tombstones of every group uid, because the uid of an import is known only once it is copied. */
    private StartRule.Records recordsOf(long groupId, long replicaId) {
        if (host.records.containsKey(RecordKeys.groupKey(groupId))) {
            return StartRule.Records.REPLICA;
        }
        if (host.records.containsKey(RecordKeys.destroyedKey(groupId))) {
            return StartRule.Records.DESTROYED;
        }
        long highest = highestRemovedReplicaId(groupId);
        if (highest == 0) {
            return StartRule.Records.NONE;
        }
        return highest >= replicaId ? StartRule.Records.TOMBSTONE : StartRule.Records.EARLIER_TOMBSTONE;
    }

    private long highestRemovedReplicaId(long groupId) {
        String latest = RecordKeys.removedKey(groupId);
        return host.records.keySet().stream()
                .filter(key -> key.equals(latest) || RecordKeys.isSupersededKey(key))
                .map(key -> host.record(key, RemovedRecord.class))
                .filter(tombstone -> tombstone.groupId() == groupId)
                .mapToLong(RemovedRecord::replicaId)
                .max()
                .orElse(0);
    }
}
