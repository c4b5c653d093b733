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
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.directory.ReplicaDirectory;
import io.flotilla.statemachine.directory.SharedStore;
import io.flotilla.statemachine.directory.SharedStores;
import io.flotilla.statemachine.directory.StateHome;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows where the library keeps the states of replicas, in directories or in shared stores, and deletes those of
 * deleted replicas. The record of a state outlives its replica until that is done, so a restart repeats the deletion.
 * In a shared store, that deletion waits until a factory names the store. Thread safe.
 */
public final class StateDirectories {
    private static final Logger LOG = LoggerFactory.getLogger(StateDirectories.class);
    private static final Duration RECORD_TIMEOUT = Duration.ofSeconds(30);
    private static final Pattern FINAL_SLASH = Pattern.compile("(?<=[^/])/$");

    /** Its lock orders a deletion and the start of another replica with the same ids. */
    private static final class Location {
        volatile DirectoryRecord record;
        /** The record that the log store is known to have; null for none. */
        volatile @Nullable DirectoryRecord stored;

        volatile boolean obsolete;
        /** Whether the directory was created for a new replica, and so is obsolete if that is never recorded. */
        volatile boolean created;
        /** Whether the last start has found another owner's state, or that of another kind of store. */
        volatile boolean foreign;
        /** The directory, if it has a state but no owner yet. */
        volatile @Nullable StateHome unmarked;

        Location(DirectoryRecord record) {
            this.record = record;
        }
    }

    private final Path hostDirectory;
    private final Engine engine;
    private final DirectoryOwner owner;
    private final Set<Path> roots = new CopyOnWriteArraySet<>();
    private final Map<Path, SharedStore> sharedStores = new ConcurrentHashMap<>();
    private final AtomicBoolean deletionsWait = new AtomicBoolean();
    private volatile Runnable rootListener = () -> {};
    private final ReplicaCatalog catalog;
    private final Map<ReplicaKey, Location> locations = new ConcurrentHashMap<>();

    /** Starts to delete the directories that have no replica. */
    StateDirectories(Path hostDirectory, Engine engine, ReplicaCatalog catalog) {
        this.hostDirectory = hostDirectory;
        this.engine = engine;
        this.owner = new DirectoryOwner(engine.network().identity());
        this.catalog = catalog;
        catalog.store().records().forEach((name, bytes) -> {
            if (RecordKeys.isDirectoryKey(name)) {
                Location location = new Location(HostIdentity.decode(name, bytes, DirectoryRecord.class));
                ReplicaKey key = new ReplicaKey(location.record.groupId(), location.record.replicaId());

                location.stored = location.record;
                location.obsolete = !isRecorded(key);
                locations.put(key, location);
                addRootOf(location.record);
                if (location.obsolete && !location.record.shared()) {
                    var unused = engine.threads().cleanups.offer(() -> tryDelete(key, location));
                }
            }
        });
    }

    private void addRootOf(DirectoryRecord record) {
        Path root = tryRootOf(record);
        if (root != null) {
            addRoot(root);
        }
    }

    private @Nullable Path tryRootOf(DirectoryRecord record) {
        try {
            return rootOf(hostDirectory, record);
        } catch (FileSystemNotFoundException | IllegalArgumentException e) {
            return null; // the replica's start names the root again
        }
    }

    /** Null if the root is unknown, or no factory has named its shared store yet. */
    private @Nullable StateHome homeOf(@Nullable Path root, DirectoryRecord record) {
        if (root == null) {
            return null;
        } else if (!record.shared()) {
            return new ReplicaDirectory(root, record.groupId(), record.replicaId());
        }
        SharedStore store = sharedStores.get(root);
        return store == null ? null : store.homeOf(record.groupId(), record.replicaId());
    }

    /** Where that factory keeps a replica's state; null unless the library manages the storage. */
    static @Nullable StateHome homeOf(ReplicaKey key, StateMachineFactory factory) {
        SharedStore store = SharedStores.of(factory);
        Path root = factory.directoryRoot();
        if (store != null) {
            return store.homeOf(key.groupId(), key.replicaId());
        }
        return root == null ? null : new ReplicaDirectory(root, key.groupId(), key.replicaId());
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    private void addStore(SharedStore store) {
        if (sharedStores.get(store.root()) != store && sharedStores.put(store.root(), store) != store) {
            deletionsWait.set(true);
            retryDeletions();
        }
    }

    /**
     * Repeats the deletions that have waited for a shared store, or have failed in one, as they do on a full disk. They
     * run on one thread, because their number has no limit. Does not block.
     */
    public void retryDeletions() {
        if (deletionsWait.getAndSet(false) && !engine.threads().cleanups.offer(this::deleteFromStores)) {
            deletionsWait.set(true);
        }
    }

    private void deleteFromStores() {
        locations.forEach((key, location) -> {
            if (location.record.shared()) {
                tryDelete(key, location);
            }
        });
    }

    /** Null unless a factory has named a shared store with that root. */
    public @Nullable SharedStore sharedStoreAt(Path root) {
        return sharedStores.get(root);
    }

    /** Whether this host's shared store under that root is closed, and holds only deleted replicas. Blocks. */
    public boolean hasLeftStore(Path root) throws IOException {
        if (sharedStores.containsKey(root)
                || !owner.text().equals(ReplicaDirectory.ofSharedStore(root).owner())) {
            return false;
        }
        List<Location> inStore = locations.values().stream()
                .filter(each -> each.record.shared() && root.equals(tryRootOf(each.record)))
                .toList();
        return !inStore.isEmpty() && inStore.stream().allMatch(each -> each.obsolete);
    }

    public Collection<SharedStore> sharedStores() {
        return sharedStores.values();
    }

    /** The {@linkplain SharedStore#refusal refusal} of the store that has this replica; null if there is none. */
    public @Nullable String storeRefusal(ReplicaKey key) {
        StateHome home = find(key);
        return home == null ? null : home.storeRefusal();
    }

    /** Whether the replica's rows are in a shared store that no factory has named, so that no deletion frees them. */
    public boolean isInClosedStore(ReplicaKey key) {
        Location location = locations.get(key);
        return location != null && location.record.shared() && find(key) == null;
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
        if (location == null || location.foreign || location.record.shared()) {
            return false;
        }
        StateHome own = find(key);
        return own == null
                || own.path().equals(path)
                || (Files.exists(own.path()) && Files.isSameFile(own.path(), path));
    }

    /** Whether the replica cannot start, because its factory names another owner's state, or another kind of store. */
    public boolean isForeign(ReplicaKey key) {
        Location location = locations.get(key);
        return location != null && location.foreign;
    }

    private boolean isRecorded(ReplicaKey key) {
        ReplicaCatalog.Entry entry = catalog.get(key.groupId());
        return entry != null && entry.key().equals(key);
    }

    /**
     * The root that a record names; null if it may belong to another host. A root outside the host's directory
     * counts only for the path at which it was recorded, because a copy of that directory must not delete the
     * original's state.
     */
    public static @Nullable Path rootOf(Path hostDirectory, DirectoryRecord record) {
        Path host = hostDirectory.toAbsolutePath().normalize();
        if (!record.hostDirectory().isEmpty() && !record.hostDirectory().equals(host.toString())) {
            return null;
        }
        return record.hostDirectory().isEmpty() ? host.resolve(record.root()) : Path.of(URI.create(record.root()));
    }

    private DirectoryRecord recordOf(ReplicaKey key, Path root, boolean shared) {
        Path host = hostDirectory.toAbsolutePath().normalize();
        return root.startsWith(host)
                ? new DirectoryRecord(
                        key.groupId(),
                        key.replicaId(),
                        "",
                        host.relativize(root).toString(),
                        shared)
                // The URI of a directory ends with a slash only once it exists.
                : new DirectoryRecord(
                        key.groupId(),
                        key.replicaId(),
                        host.toString(),
                        FINAL_SLASH.matcher(root.toUri().toString()).replaceFirst(""),
                        shared);
    }

    /**
     * Called before a replica's state machine opens. Blocks while an earlier replica's directory is being deleted, and
     * for an import until the record of the new directory is durable. A directory that this host has not created is
     * recorded only once a replica has started on it.
     *
     * @return null unless the library manages the storage
     */
    @Nullable
    StateHome claim(ReplicaKey key, StateMachineFactory factory, boolean imports) throws IOException {
        StateHome directory = homeOf(key, factory);
        if (directory == null) {
            return null;
        }
        Path root = Objects.requireNonNull(directory.path().getParent());
        SharedStore store = SharedStores.of(factory);
        if (store != null) {
            addStore(store);
        }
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
        DirectoryRecord record = recordOf(key, root, store != null);
        requireOwn(key, directory, record);
        String refusal = directory.storeRefusal();
        if (refusal != null && !isRecorded(key)) {
            throw new FlotillaException.Unavailable(Outcome.NOT_APPLIED, key + " cannot start: " + refusal, null);
        }
        Location location = locations.computeIfAbsent(key, unused -> new Location(record));
        location.record = record;
        if (!record.equals(location.stored)) {
            location.stored = null;
        }

        location.created = !isRecorded(key) && !directory.exists();
        if (location.created) {
            var durable = engine.workers()
                    .saveRecord(
                            key.groupId(), new RecordWrite(RecordKeys.directoryKey(key), RecordCodec.encode(record)));
            // A join runs on an engine thread, which must not wait. A crash can then leave only an empty state.
            if (imports) {
                engine.threads().await(durable, RECORD_TIMEOUT);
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

    private void requireOwn(ReplicaKey key, StateHome home, DirectoryRecord wanted) throws IOException {
        Location known = locations.get(key);
        String conflict = owner.conflict(home, known != null);
        if (known != null && known.record.shared() != wanted.shared()) {
            conflict = "its state in " + known.record.root() + " is in " + kindOf(known.record)
                    + ", but its factory uses " + kindOf(wanted) + "; start it with the kind of store that created it,"
                    + " or call Groups.rebuild to fetch it into the new store";
        } else if (conflict != null) {
            conflict += "; mount this host's own disks, or move that directory away";
        }
        if (known != null) {
            known.foreign = conflict != null;
            known.unmarked = null;
        }
        if (conflict != null) {
            throw new FlotillaException.Unavailable(Outcome.NOT_APPLIED, key + " cannot start: " + conflict, null);
        }
    }

    private static String kindOf(DirectoryRecord record) {
        return record.shared() ? "one database for all groups" : "a directory for each replica";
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
        StateHome unmarked = location == null ? null : location.unmarked;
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

    /** The place of a replica's state; null if the library knows none. Reads no file. */
    public @Nullable StateHome find(ReplicaKey key) {
        Location location = locations.get(key);
        return location == null ? null : homeOf(tryRootOf(location.record), location.record);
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
                Path root = rootOf(hostDirectory, location.record);
                StateHome directory = homeOf(root, location.record);
                if (root != null && directory == null) {
                    return false; // addStore repeats the deletion
                } else if (directory == null) {
                    LOG.warn(
                            "{} was deleted, but its state in {} stays, because the host's directory has moved",
                            key,
                            location.record.root());
                } else {
                    owner.deleteIfOwned(directory);
                }
            } catch (IOException | RuntimeException e) {
                if (location.record.shared()) {
                    deletionsWait.set(true);
                    engine.groupLog()
                            .warn(LOG, key.groupId(), key + " cannot delete its rows yet, and tries again: " + e);
                } else {
                    LOG.error("{} cannot delete its directory, and tries again when the host is next opened", key, e);
                }
                return false;
            }
            var unused =
                    engine.workers().saveRecord(key.groupId(), new RecordWrite(RecordKeys.directoryKey(key), null));
            locations.remove(key);
            return true;
        }
    }
}
