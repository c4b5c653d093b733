package io.flotilla.snapshot;

import io.flotilla.config.NodeHostConfig;
import io.flotilla.spi.SnapshotStorage;
import io.flotilla.statemachine.directory.Checkpoint;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.directory.StateHome;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All snapshots of a running host, by name: the files of its storage, and the checkpoints and downloads of directory
 * state machines. A checkpoint opens like a file. It lasts only as long as the process, because no recovery needs it.
 * Thread safe.
 */
public final class HostSnapshots implements SnapshotStorage {
    private static final Logger LOG = LoggerFactory.getLogger(HostSnapshots.class);

    private static final class Published {
        final DirectorySnapshot snapshot;
        final Checkpoint checkpoint;
        /** The number of open files, plus one until it is deleted. Guarded by the lock of the snapshots. */
        int users = 1;

        Published(DirectorySnapshot snapshot, Checkpoint checkpoint) {
            this.snapshot = snapshot;
            this.checkpoint = checkpoint;
        }
    }

    private final SnapshotStorage files;
    private final DiskSpace space;
    private final Map<String, Published> checkpoints = new TreeMap<>();
    private final Map<String, ReplicaDirectory> downloads = new TreeMap<>();

    /** For a storage whose disk is unknown. */
    public HostSnapshots(SnapshotStorage files) {
        this(files, new DiskSpace(null, null));
    }

    private HostSnapshots(SnapshotStorage files, DiskSpace space) {
        this.files = files;
        this.space = space;
    }

    /** Opens the configured storage. Blocks. */
    public static HostSnapshots of(NodeHostConfig config) {
        SnapshotStorage files = FileSnapshotStorage.of(config);
        return new HostSnapshots(
                files,
                new DiskSpace(
                        files instanceof FileSnapshotStorage own ? own.directory() : null, config.stateDirectory()));
    }

    public DiskSpace space() {
        return space;
    }

    /** Takes over a checkpoint. */
    synchronized void publish(String name, DirectorySnapshot snapshot, Checkpoint checkpoint) {
        checkpoints.put(name, new Published(snapshot, checkpoint));
    }

    /**
     * Returns the place for a snapshot from a peer: a new generation if its home is a directory, or else a file.
     */
    IncomingSnapshot.Target receive(String name, IncomingSnapshot.Receiver receiver, Runnable onSynced)
            throws IOException {
        StateHome home = receiver.home();
        if (!(home instanceof ReplicaDirectory directory)) {
            return new ReceivedFile(files, name, home);
        }
        synchronized (this) {
            downloads.put(name, directory);
        }
        return new ReceivedDirectory(directory, name, receiver.acceptsRows(), onSynced);
    }

    /** The names of the storage's files. */
    @Override
    public List<String> names() throws IOException {
        return files.names();
    }

    @Override
    public NewFile create(String name) throws IOException {
        return files.create(name);
    }

    @Override
    public StoredFile open(String name) throws IOException {
        synchronized (this) {
            Published found = checkpoints.get(name);
            if (found != null) {
                found.users++;
                return found.snapshot.open(() -> release(found));
            }
        }
        return files.open(name);
    }

    /** Deletes a snapshot. A download that has become the replica's state stays. */
    @Override
    public void delete(String name) throws IOException {
        space.release(name);
        Published checkpoint;
        ReplicaDirectory download;
        synchronized (this) {
            checkpoint = checkpoints.remove(name);
            download = downloads.get(name);
        }
        if (checkpoint != null) {
            release(checkpoint);
        } else if (download != null) {
            download.deleteUnlessLive(name);
            synchronized (this) {
                downloads.remove(name);
            }
        } else {
            files.delete(name);
        }
    }

    private void release(Published published) {
        synchronized (this) {
            if (--published.users > 0) {
                return;
            }
        }
        try {
            published.checkpoint.delete();
        } catch (IOException e) {
            LOG.warn("cannot delete a checkpoint; it stays until its replica is next started: {}", e.toString());
        }
    }
}
