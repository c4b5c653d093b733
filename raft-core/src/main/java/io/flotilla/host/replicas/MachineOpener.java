package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.StoredRecord.GroupRecord;
import io.flotilla.codec.StoredRecord.SnapshotRecord;
import io.flotilla.engine.runtime.InternalLimits;
import io.flotilla.model.GroupFeatures;
import io.flotilla.model.ReplicaKey;
import io.flotilla.model.TermRuns;
import io.flotilla.model.internal.MemoryBudget;
import io.flotilla.replica.ReplicaHandle;
import io.flotilla.rsm.ReplicaMachine;
import io.flotilla.rsm.StateDamage;
import io.flotilla.snapshot.CorruptSnapshotException;
import io.flotilla.snapshot.ReceivedDirectory;
import io.flotilla.snapshot.SnapshotHeader;
import io.flotilla.snapshot.SnapshotMeter;
import io.flotilla.snapshot.SnapshotReader;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.spi.SnapshotStorage.StoredFile;
import io.flotilla.statemachine.DamagedStateException;
import io.flotilla.statemachine.SnapshotFile;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.StateMachineKind;
import io.flotilla.statemachine.StopSignal;
import io.flotilla.statemachine.StoppedException;
import io.flotilla.statemachine.directory.GenerationWriter;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.directory.RowLoader;
import io.flotilla.statemachine.directory.StateHome;
import io.flotilla.statemachine.managed.ManagedStateMachine;
import io.flotilla.statemachine.managed.ManagedStorage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a replica's state machine and restores it to the point where log replay starts: an on-disk one from its own
 * data, an in-memory one from its latest snapshot. A failure closes the state machine and prevents that replica from
 * starting, but does not affect the host.
 */
public final class MachineOpener {
    private static final Logger LOG = LoggerFactory.getLogger(MachineOpener.class);

    static final String REMEDY = "; call Groups.rebuild on this host to fetch a fresh copy from the group";

    private static final int MAX_REJECTIONS = 3;

    /** The number of restores in a row that have found damage. */
    private final Map<ReplicaKey, Integer> rejections = new ConcurrentHashMap<>();

    private final SnapshotStorage snapshots;
    private final StateDirectories directories;
    /** A directory for the extra files of a snapshot while it is restored. */
    private final Path scratch;

    private final InternalLimits.Source source;
    private final int maxSessions;
    private final MemoryBudget resultMemory;

    MachineOpener(
            SnapshotStorage snapshots,
            StateDirectories directories,
            Path scratch,
            InternalLimits.Source source,
            MemoryBudget resultMemory) {
        this.resultMemory = resultMemory;
        this.source = source;
        this.maxSessions = source.internalLimits().maxSessions();
        this.snapshots = snapshots;
        this.directories = directories;
        this.scratch = scratch;
    }

    /**
     * Creates and restores a state machine. Blocks, and runs user code.
     *
     * @param snapshot the newest recorded snapshot; null for none
     * @param meter receives the progress of a restore
     * @param stop lets the state machine see that the start was cancelled
     * @throws FlotillaException.Unavailable if the state machine cannot be opened or restored
     */
    ReplicaMachine open(
            GroupRecord group,
            StateMachineFactory factory,
            @Nullable SnapshotRecord snapshot,
            SnapshotMeter meter,
            StopSignal stop) {
        ReplicaKey key = new ReplicaKey(group.groupId(), group.replicaId());
        ManagedStateMachine machine = null;
        try {
            StateHome home = directories.claim(key, factory, snapshot != null);
            ReplicaDirectory directory = home instanceof ReplicaDirectory own ? own : null;
            ManagedStateMachine made = factory.make(key.groupId(), key.replicaId());
            machine = source.wrap(made);
            ManagedStorage storage = ManagedStorage.of(made);
            if (storage != null) {
                storage.setGroupUid(group.groupUid());
            }
            ReplicaMachine opened;
            if (snapshot != null && (machine.kind() != StateMachineKind.ON_DISK || snapshot.installing())) {
                if (storage != null && directory != null && snapshot.isDirectory()) {
                    loadRows(key, directory, snapshot, storage.rowLoader(), meter.countChecks(stop));
                }
                opened = recover(key, machine, directory, snapshot, meter, stop);
            } else {
                long commandIndex = machine.open(stop);
                opened = new ReplicaMachine(
                        machine, appliedIndex(commandIndex, snapshot), commandIndex, maxSessions, resultMemory);
            }
            opened.setHome(home, home == null || opened.commandIndex() == 0 ? 0 : home.stateBytes());
            if (storage != null) {
                if (snapshot != null && snapshot.installing()) {
                    verify(storage, opened.damage(), meter, stop);
                    rejectDamagedDownload(key, snapshot, opened.damage());
                }
                String damage = storage.knownDamage();
                if (damage != null) {
                    opened.damage().onFailure(new DamagedStateException(damage));
                }
                opened.setWarnings(storage.warnings(), storage::problems);
                opened.setStorage(storage);
            }
            return opened;
        } catch (Throwable e) { // user code may throw anything
            if (machine != null) {
                close(key, machine);
            }
            directories.onStartFailed(key);
            if (e instanceof FlotillaException.Unavailable known) {
                throw known;
            }
            throw unavailable(key + " cannot create or open its state machine: " + e, e);
        }
    }

    private static void loadRows(
            ReplicaKey key,
            ReplicaDirectory directory,
            SnapshotRecord snapshot,
            @Nullable RowLoader loader,
            StopSignal stop)
            throws StoppedException {
        try {
            GenerationWriter.loadRows(directory, snapshot.name(), loader, stop);
        } catch (IOException | UncheckedIOException e) {
            throw unusable(key, snapshot, "cannot be loaded: " + e.getMessage(), e);
        }
    }

    /** Lets the replica fetch a sound state instead. In the end a damaged one starts, because there may be no other. */
    private void rejectDamagedDownload(ReplicaKey key, SnapshotRecord snapshot, StateDamage damage) {
        if (damage.reason() != null
                && snapshot.isDirectory()
                && rejections.merge(key, 1, Integer::sum) <= MAX_REJECTIONS) {
            throw unusable(key, snapshot, "is damaged: " + damage.reason(), null);
        }
        rejections.remove(key);
    }

    /** A peer or a backup may supply a damaged state. */
    private static void verify(ManagedStorage machine, StateDamage damage, SnapshotMeter meter, StopSignal stop)
            throws Exception {
        try {
            machine.verify(meter.countChecks(stop));
        } catch (Exception e) {
            damage.onFailure(e);
            if (damage.reason() == null) {
                throw e;
            }
        }
    }

    /**
     * Returns the applied index of an on-disk state machine whose last command is at {@code opened}. The result can be
     * higher if an installed snapshot also covers later internal entries.
     */
    public static long appliedIndex(long opened, @Nullable SnapshotRecord snapshot) {
        return snapshot != null && opened >= snapshot.commandIndex() ? Math.max(opened, snapshot.index()) : opened;
    }

    /** Creates the state machine of a new replica that has no snapshot. */
    ReplicaMachine openEmpty(GroupRecord group, StateMachineFactory factory, StopSignal stop) {
        return open(group, factory, null, new SnapshotMeter(), stop);
    }

    /** Whether the snapshot file exists and its checksums match. Blocks. */
    boolean isIntact(SnapshotRecord snapshot, SnapshotMeter meter) {
        if (!snapshot.hasFile()) {
            return false;
        }
        try (StoredFile file = meter.open(snapshots, snapshot.name())) {
            new SnapshotReader(file).verify();
            return true;
        } catch (IOException e) {
            LOG.warn("snapshot {} cannot be used: {}", snapshot.name(), e.toString());
            return false;
        }
    }

    private ReplicaMachine recover(
            ReplicaKey key,
            ManagedStateMachine machine,
            @Nullable ReplicaDirectory directory,
            SnapshotRecord record,
            SnapshotMeter meter,
            StopSignal stop)
            throws Exception {
        if (directory == null) {
            machine.open(stop); // a directory is replaced without being opened, so its old state may be damaged
        }
        SnapshotHeader header;
        try {
            header = directory != null && record.isDirectory()
                    ? switchToDownload(key, directory, record)
                    : restoreFile(key, machine, record, meter, stop);
        } catch (IOException e) {
            throw unusable(key, record, "cannot be read: " + e, e);
        }
        if (directory != null) {
            long opened;
            try {
                opened = machine.open(stop);
            } catch (IOException | UncheckedIOException e) {
                throw unusable(key, record, "cannot be opened: " + e.getMessage(), e);
            }
            if (opened < header.commandIndex() || opened > header.index()) {
                throw unavailable(
                        key + " has opened a snapshot at index " + opened + ", but its last command is at index "
                                + header.commandIndex()
                                + ". A checkpoint must hold the applied index of its moment; fix the state machine"
                                + REMEDY,
                        new UnusableSnapshot("lacks its last command", null));
            }
            if (record.isDirectory()) {
                snapshots.delete(record.name()); // only forgets the download, which is now the state
            }
        }
        ReplicaMachine recovered =
                new ReplicaMachine(machine, header.index(), header.commandIndex(), maxSessions, resultMemory);
        if (header.membership().membership().features().supports(GroupFeatures.SESSIONS)) {
            recovered.restoreSessions(recovered.decodeSessions(header.sessions(), header.index()), header.index());
        }
        recovered.onRestored();
        return recovered;
    }

    /** Repeatable, although an earlier attempt may have opened and so changed the download: it is never read again. */
    private static SnapshotHeader switchToDownload(ReplicaKey key, ReplicaDirectory directory, SnapshotRecord record)
            throws IOException {
        SnapshotHeader header = ReceivedDirectory.readHeader(directory, record.name());
        requireMatch(key, header, record, StateMachineKind.ON_DISK);
        if (directory.switchTo(record.name())) {
            directory.deleteLeftovers(); // the log no longer continues from them, and another download may need the
            // space
        }
        return header;
    }

    private SnapshotHeader restoreFile(
            ReplicaKey key, ManagedStateMachine machine, SnapshotRecord record, SnapshotMeter meter, StopSignal stop)
            throws IOException {
        try (StoredFile file = meter.open(snapshots, record.name())) {
            SnapshotReader reader;
            try {
                reader = new SnapshotReader(file);
                reader.verify();
            } catch (IOException e) {
                throw unusable(key, record, "is damaged: " + e.getMessage(), e);
            }
            requireMatch(key, reader.header(), record, machine.kind());
            recover(key, machine, reader, meter, stop);
            return reader.header();
        }
    }

    private static void requireMatch(
            ReplicaKey key, SnapshotHeader header, SnapshotRecord record, StateMachineKind kind) {
        if (header.groupUid() != record.groupUid()
                || header.index() != record.index()
                || header.term() != record.term()
                || header.kindCode() != kind.code()) {
            throw unusable(key, record, "does not match the stored file: " + header, null);
        }
    }

    private static FlotillaException unusable(
            ReplicaKey key, SnapshotRecord record, String problem, @Nullable Throwable cause) {
        return unavailable(
                key + " needs snapshot \"" + record.name() + "\" of index " + record.index() + ", which " + problem
                        + REMEDY,
                new UnusableSnapshot(problem, cause));
    }

    /** Whether {@link #open} has failed because of the snapshot, so that another one may help. */
    static boolean isSnapshotUnusable(FlotillaException failure) {
        return failure.getCause() instanceof UnusableSnapshot;
    }

    private static final class UnusableSnapshot extends IOException {
        UnusableSnapshot(String problem, @Nullable Throwable cause) {
            super("the snapshot " + problem, cause);
        }
    }

    private void recover(
            ReplicaKey key, ManagedStateMachine machine, SnapshotReader reader, SnapshotMeter meter, StopSignal stop)
            throws IOException {
        Path directory = scratch.resolve(key.groupId() + "-" + key.replicaId());
        List<SnapshotFile> files = reader.files(directory);
        try {
            machine.recoverFromSnapshot(meter.measure(reader.state()), files, stop);
        } catch (CorruptSnapshotException e) {
            throw e; // the caller lets the replica fetch another
        } catch (Throwable e) { // user code may throw anything
            throw unavailable(key + " state machine cannot recover from its snapshot: " + e, e);
        } finally {
            delete(directory, files);
        }
    }

    private static void delete(Path directory, List<SnapshotFile> files) {
        try {
            for (SnapshotFile file : files) {
                Files.deleteIfExists(file.file());
            }
            Files.deleteIfExists(directory);
        } catch (IOException e) { // the next restore overwrites any leftovers
            LOG.warn("cannot delete a file extracted from a snapshot: {}", e.toString());
        }
    }

    /**
     * Checks that the log can continue from the state machine's state.
     *
     * @param log the terms of the log; null for a replica that never ran
     * @throws FlotillaException.Unavailable if it cannot; the state machine is then closed
     */
    static void requireReplayableLog(ReplicaKey key, ReplicaMachine machine, @Nullable TermRuns log) {
        String mismatch = replayProblem(machine.appliedIndex(), log);
        if (mismatch != null) {
            throw closeAndCreateError(key, machine, key + " " + mismatch);
        }
    }

    /** Returns why the log cannot be replayed from {@code appliedIndex}; null if it can. */
    public static @Nullable String replayProblem(long appliedIndex, @Nullable TermRuns log) {
        long lastIndex = log == null ? 0 : log.lastIndex();
        if (appliedIndex > lastIndex) {
            return "state machine has applied index " + appliedIndex + ", but its log ends at " + lastIndex
                    + ": log entries are missing, or the state machine's data belongs to another replica" + REMEDY;
        }
        if (log != null && appliedIndex < log.firstIndex() - 1) {
            return "state machine has applied index " + appliedIndex + ", but its log begins at " + log.firstIndex()
                    + ": synced state machine data is missing, so check the state's path and mount."
                    + " If both are right, the data is lost" + REMEDY;
        }
        return null;
    }

    /** Closes a state machine that cannot be used, and returns the error. */
    static FlotillaException closeAndCreateError(ReplicaKey key, ReplicaMachine machine, String message) {
        close(key, machine::close);
        return unavailable(message, null);
    }

    private static FlotillaException unavailable(String message, @Nullable Throwable cause) {
        return new FlotillaException.Unavailable(Outcome.NOT_APPLIED, message, cause);
    }

    /** Closes a state machine, and logs any exception. */
    static void close(ReplicaKey key, AutoCloseable machine) {
        try {
            machine.close();
        } catch (Throwable e) { // an exception in user code must not affect the host
            LOG.warn("{} cannot close the state machine: {}", key, e.toString());
        }
    }

    /**
     * Closes a replica's state machine now, or when its current call returns. The future completes when all calls to
     * the state machine have returned.
     */
    public static CompletableFuture<@Nullable Void> release(ReplicaHandle handle) {
        if (!handle.machine().closeWhenIdle(() -> close(handle.key(), handle.machine()::close))) {
            LOG.warn("{} state machine is still busy; it will be closed when the call returns", handle.key());
        }
        return handle.machine().released();
    }
}
