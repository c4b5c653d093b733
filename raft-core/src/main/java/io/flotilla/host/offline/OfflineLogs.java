package io.flotilla.host.offline;

import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.LogOutline;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.host.placement.StoredMetadata;
import io.flotilla.host.replicas.DirectoryOwner;
import io.flotilla.model.CorruptBlockException;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.placement.Placement;
import io.flotilla.snapshot.FileSnapshotStorage;
import io.flotilla.snapshot.ReceivedDirectory;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.spi.LogDbException;
import io.flotilla.spi.RecoveredLog;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.StoreInfo;
import io.flotilla.spi.WriteBatch;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.util.SortedMap;

/** Verifies and truncates logs, and accepts states, for {@link io.flotilla.StoppedHost}. Not thread safe. */
public final class OfflineLogs {
    private final StoredHost host;

    public OfflineLogs(StoredHost host) {
        this.host = host;
    }

    public void verify(long groupId) {
        try {
            StoredLog stored = storedLog(groupId);
            stored.verify();
            verifyDirectory(stored);
        } catch (LogDbException | IOException | CorruptBlockException e) {
            throw damaged(groupId, e);
        }
    }

    /** Checks that the state which the next start would open exists. Only the state machine can read its files. */
    private void verifyDirectory(StoredLog stored) throws IOException {
        ReplicaDirectory directory = host.directoryOf(stored.log().key());
        SnapshotRecord snapshot = stored.snapshot();
        SnapshotRecord pending = snapshot != null && snapshot.installing() ? snapshot : null;
        String conflict = directory == null ? null : new DirectoryOwner(host.identity()).conflict(directory, true);
        if (conflict != null) {
            throw new IOException(conflict);
        }
        if (directory == null || (pending != null && !pending.isDirectory())) {
            return;
        }
        String generation = pending != null ? pending.name() : directory.live();
        if (generation == null || !Files.isDirectory(directory.stateOf(generation))) {
            throw new IOException("the state in " + directory.path() + " is missing");
        }
        if (pending != null) {
            ReceivedDirectory.readHeader(directory, generation);
        }
    }

    public void verify(long groupId, long appliedIndex) {
        verify(groupId);
        String mismatch = storedLog(groupId).reasonCannotStart(appliedIndex);
        if (mismatch != null) {
            throw new FlotillaException.BadDirectory("group " + groupId + ": " + mismatch, null);
        }
    }

    /**
     * Returns the outline of a replica's log.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     * @throws FlotillaException.BadDirectory if the log is damaged or missing
     */
    public LogOutline outline(long groupId) {
        try {
            return storedLog(groupId).outline();
        } catch (LogDbException | IOException | CorruptBlockException e) {
            throw damaged(groupId, e);
        }
    }

    /**
     * Returns the state of each group in the registry, including the destroyed ones, as the local replica of the
     * metadata group has it at the end of its log.
     *
     * @throws FlotillaException.UnknownGroup if this host has no such replica
     * @throws FlotillaException.BadDirectory if its log or snapshot is damaged
     */
    public SortedMap<Long, GroupState> registeredGroups() {
        StoredLog stored = storedLog(Placement.METADATA_GROUP);
        StoredMetadata metadata = new StoredMetadata();
        SnapshotRecord snapshot = stored.snapshot();
        TermRuns terms = stored.log().terms();
        try {
            if (snapshot != null) {
                try (SnapshotStorage.StoredFile file = stored.snapshots().open(snapshot.name())) {
                    SnapshotReader reader = new SnapshotReader(file);
                    reader.verify();
                    metadata.restore(reader.state());
                }
            }
            long low = Math.max(terms.firstIndex(), snapshot == null ? 0 : snapshot.index() + 1);
            stored.forEachEntry(low, terms.lastIndex() + 1, entry -> {
                if (EntryKind.isCommand(entry.kind())) {
                    byte[] command = new byte[entry.contentLength()];
                    entry.buffer().getBytes(entry.payloadOffset(), command);
                    metadata.apply(command, terms.termAt(entry.index()));
                }
            });
        } catch (LogDbException | IOException | CorruptBlockException e) {
            throw damaged(Placement.METADATA_GROUP, e);
        }
        return metadata.groups();
    }

    public void acceptState(long groupId) {
        WriteBatch batch = storedLog(groupId).clearUnreadCommands();
        if (!batch.isEmpty()) {
            host.save(batch);
        }
    }

    public void truncate(long groupId, long appliedIndex) {
        StoredLog stored = storedLog(groupId);
        RecoveredLog log = stored.log();
        if (host.groupRecord(groupId).kindCode() != StateMachineKind.ON_DISK.code()
                || appliedIndex > log.terms().lastIndex()) {
            throw new FlotillaException.InvalidRequest("the log of group " + groupId + " cannot be truncated at "
                    + appliedIndex + ": that needs an on-disk state machine and an index of at most "
                    + log.terms().lastIndex());
        }
        try {
            SnapshotRecord snapshot = stored.snapshot();
            WriteBatch batch = stored.truncate(
                    appliedIndex,
                    new OfflineRepair(host).plan(groupId).before().features().supports(GroupFeatures.SESSIONS));
            if (batch.isEmpty()) {
                return;
            }
            host.save(batch);
            TermRuns terms = log.terms().copy();
            terms.compactTo(appliedIndex);
            host.logs.put(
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
        host.requireOpen();
        return host.store.info();
    }

    private StoredLog storedLog(long groupId) {
        RecoveredLog log =
                host.logs.get(new ReplicaKey(groupId, host.groupRecord(groupId).replicaId()));
        if (log == null) {
            throw new FlotillaException.BadDirectory("the log of group " + groupId + " is not in the store", null);
        }
        return new StoredLog(log, host.store, host.records, FileSnapshotStorage.of(host.config));
    }

    private static FlotillaException damaged(long groupId, Exception cause) {
        return new FlotillaException.BadDirectory(
                "the log or snapshot of group " + groupId + " is damaged: " + cause.getMessage(), cause);
    }
}
