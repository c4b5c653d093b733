package io.flotilla.host.replicas;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.DirectoryRecord;
import io.flotilla.engine.Engine;
import io.flotilla.engine.identity.HostIdentity;
import io.flotilla.engine.identity.RecordKeys;
import io.flotilla.model.ReplicaKey;
import io.flotilla.spi.WriteBatch.RecordWrite;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows where directory state machines keep their files, and deletes those of deleted replicas. The record of a
 * directory outlives its replica until that is done, so a restart repeats the deletion. Thread safe.
 */
public final class StateDirectories {
    private static final Logger LOG = LoggerFactory.getLogger(StateDirectories.class);
    private static final Duration RECORD_TIMEOUT = Duration.ofSeconds(30);

    /** Its lock orders a deletion and the start of another replica with the same ids. */
    private static final class Location {
        volatile DirectoryRecord record;
        /** The record that the log store is known to have; null for none. */
        volatile @Nullable DirectoryRecord stored;

        volatile boolean obsolete;
        /** Whether the directory was created for a new replica, and so is obsolete if that is never recorded. */
        volatile boolean created;
        /** Whether the last start has found another owner's directory. */
        volatile boolean foreign;
        /** The directory, if it has a state but no owner yet. */
        volatile @Nullable ReplicaDirectory unmarked;

        Location(DirectoryRecord record) {
            this.record = record;
        }
    }

    private final Path hostDirectory;
    private final Engine engine;
    private final DirectoryOwner owner;
    private final Set<Path> roots = new CopyOnWriteArraySet<>();
    private volatile Runnable rootListener = () -> {};
    private final ReplicaCatalog catalog;
    private final Map<ReplicaKey, Location> locations = new ConcurrentHashMap<>();

    /** Starts to delete the directories that have no replica. */
    StateDirectories(Path hostDirectory, Engine engine, ReplicaCatalog catalog) {
        this.hostDirectory = hostDirectory;
        this.engine = engine;
        this.owner = new DirectoryOwner(engine.identity());
        this.catalog = catalog;
        catalog.store().records().forEach((name, bytes) -> {
            if (RecordKeys.isDirectoryKey(name)) {
                Location location = new Location(HostIdentity.decode(name, bytes, DirectoryRecord.class));
                ReplicaKey key = new ReplicaKey(location.record.groupId(), location.record.replicaId());

                location.stored = location.record;
                location.obsolete = !isRecorded(key);
                locations.put(key, location);
                addRootOf(location.record);
                if (location.obsolete) {
                    var unused = engine.runCleanup(() -> tryDelete(key, location));
                }
            }
        });
    }

    private void addRootOf(DirectoryRecord record) {
        ReplicaDirectory directory = tryResolve(record);
        if (directory != null) {
            addRoot(Objects.requireNonNull(directory.path().getParent()));
        }
    }

    private @Nullable ReplicaDirectory tryResolve(DirectoryRecord record) {
        try {
            return resolve(hostDirectory, record);
        } catch (FileSystemNotFoundException | IllegalArgumentException e) {
            return null; // the replica's start names the root again
        }
    }

    /** Adds an absolute path under which state machines keep their files. */
    public void addRoot(Path root) {
        if (roots.add(root)) {
            rootListener.run();
        }
    }

    public List<Path> roots() {
        return List.copyOf(roots);
    }

    /** Sets the callback for a new root, and calls it if there is one already. It must not block. */
    public void setRootListener(Runnable listener) {
        rootListener = listener;
        if (!roots.isEmpty()) {
            listener.run();
        }
    }

    /** Whether a directory, which has that replica's name, is in use or about to be deleted. Blocks. */
    public boolean isOwned(ReplicaKey key, Path path) throws IOException {
        Location location = locations.get(key);
        if (location == null || location.foreign) {
            return false;
        }
        ReplicaDirectory own = tryResolve(location.record);
        return own == null
                || own.path().equals(path)
                || (Files.exists(own.path()) && Files.isSameFile(own.path(), path));
    }

    /** Whether the replica cannot start, because another owner's directory is in the place of its own. */
    public boolean isForeign(ReplicaKey key) {
        Location location = locations.get(key);
        return location != null && location.foreign;
    }

    private boolean isRecorded(ReplicaKey key) {
        ReplicaCatalog.Entry entry = catalog.get(key.groupId());
        return entry != null && entry.key().equals(key);
    }

    /**
     * The directory that a record names; null if it may belong to another host. A root outside the host's directory
     * counts only for the path at which it was recorded, because a copy of that directory must not delete the
     * original's state.
     */
    public static @Nullable ReplicaDirectory resolve(Path hostDirectory, DirectoryRecord record) {
        Path host = hostDirectory.toAbsolutePath().normalize();
        if (!record.hostDirectory().isEmpty() && !record.hostDirectory().equals(host.toString())) {
            return null;
        }
        Path root = record.hostDirectory().isEmpty() ? host.resolve(record.root()) : Path.of(URI.create(record.root()));
        return new ReplicaDirectory(root, record.groupId(), record.replicaId());
    }

    private DirectoryRecord recordOf(ReplicaKey key, Path root) {
        Path host = hostDirectory.toAbsolutePath().normalize();
        return root.startsWith(host)
                ? new DirectoryRecord(
                        key.groupId(),
                        key.replicaId(),
                        "",
                        host.relativize(root).toString())
                // The URI of a directory ends with a slash only once it exists.
                : new DirectoryRecord(
                        key.groupId(),
                        key.replicaId(),
                        host.toString(),
                        root.toUri().toString().replaceFirst("(?<=[^/])/$", ""));
    }

    /**
     * Called before a replica's state machine opens. Blocks while an earlier replica's directory is being deleted, and
     * for an import until the record of the new directory is durable. A directory that this host has not created is
     * recorded only once a replica has started on it.
     */
    ReplicaDirectory claim(ReplicaKey key, Path root, boolean imports) throws IOException {
        addRoot(root);
        onStartFailed(key);
        Location earlier = locations.get(key);
        if (earlier != null && !tryDelete(key, earlier)) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    key
                            + " cannot start, because the directory of an earlier replica with these ids cannot be deleted; see the log",
                    null);
        }
        ReplicaDirectory directory = new ReplicaDirectory(root, key.groupId(), key.replicaId());
        requireOwn(key, directory);
        DirectoryRecord record = recordOf(key, root);
        Location location = locations.computeIfAbsent(key, unused -> new Location(record));
        location.record = record;
        if (!record.equals(location.stored)) {
            location.stored = null;
        }

        location.created = !isRecorded(key) && Files.notExists(directory.path());
        if (location.created) {
            var durable = engine.workers()
                    .saveRecord(
                            key.groupId(), new RecordWrite(RecordKeys.directoryKey(key), RecordCodec.encode(record)));
            // A join runs on an engine thread, which must not wait. A crash can then leave only an empty state.
            if (imports) {
                engine.await(durable, RECORD_TIMEOUT);
            }
        }
        if (directory.owner() == null) {
            if (directory.hasState()) {
                location.unmarked = directory;
            } else {
                directory.setOwner(owner.text());
            }
        }
        return directory;
    }

    private void requireOwn(ReplicaKey key, ReplicaDirectory directory) throws IOException {
        Location known = locations.get(key);
        String conflict = owner.conflict(directory, known != null);
        if (known != null) {
            known.foreign = conflict != null;
            known.unmarked = null;
        }
        if (conflict != null) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    key + " cannot start: " + conflict + "; mount this host's own disks, or move that directory away",
                    null);
        }
    }

    /**
     * Deletes the directory if it was created for a replica that has never started. Its state machine must be closed.
     * Blocks.
     */
    void onStartFailed(ReplicaKey key) {
        Location location = locations.get(key);
        if (location != null && location.created && !isRecorded(key)) {
            delete(key);
        }
    }

    /**
     * Called when a replica's state has opened, and fits its log. Only then is a directory without an owner adopted.
     * Returns the write that records the directory, if it may not be recorded yet. Blocks.
     */
    List<RecordWrite> onStarted(ReplicaKey key) {
        Location location = locations.get(key);
        ReplicaDirectory unmarked = location == null ? null : location.unmarked;
        try {
            if (unmarked != null) {
                unmarked.setOwner(owner.text());
            }
        } catch (IOException e) {
            LOG.warn("{} cannot name the owner of its directory until its next start: {}", key, e.toString());
        }
        return location == null || location.record.equals(location.stored)
                ? List.of()
                : List.of(new RecordWrite(RecordKeys.directoryKey(key), RecordCodec.encode(location.record)));
    }

    /** The directory of a replica; null if it has none. Reads no file. */
    public @Nullable ReplicaDirectory find(ReplicaKey key) {
        Location location = locations.get(key);
        return location == null ? null : tryResolve(location.record);
    }

    public boolean has(ReplicaKey key) {
        return locations.containsKey(key);
    }

    /**
     * Deletes the directory of a deleted replica, if it has one. Blocks. A failure is retried when the host is next
     * opened.
     */
    void delete(ReplicaKey key) {
        Location location = locations.get(key);
        if (location != null) {
            location.obsolete = true;
            tryDelete(key, location);
        }
    }

    /** Returns false if the directory is obsolete and still exists. */
    private boolean tryDelete(ReplicaKey key, Location location) {
        synchronized (location) {
            if (!location.obsolete || locations.get(key) != location) {
                return true;
            }
            try {
                ReplicaDirectory directory = resolve(hostDirectory, location.record);
                if (directory == null) {
                    LOG.warn(
                            "{} was deleted, but its state in {} stays, because the host's directory has moved",
                            key,
                            location.record.root());
                } else {
                    owner.deleteIfOwned(directory);
                }
            } catch (IOException | RuntimeException e) {
                LOG.error("{} cannot delete its directory, and tries again when the host is next opened", key, e);
                return false;
            }
            var unused =
                    engine.workers().saveRecord(key.groupId(), new RecordWrite(RecordKeys.directoryKey(key), null));
            locations.remove(key);
            return true;
        }
    }
}
