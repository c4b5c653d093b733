package io.flotilla.rocksdb;

import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The directory of a {@link SharedRocksDb}, with its owner, its mark of damage and its ballast. It has the layout of a
 * {@link ReplicaDirectory}. Thread safe.
 */
final class SharedFiles {
    /** An open writes a manifest, an options file and a log, besides the table for its WAL. */
    static final long METADATA_BYTES = 256 << 10;

    final ReplicaDirectory directory;
    final StoreDamage damage;
    final Ballast ballast;

    private volatile Path state;
    /** Changes under the lock of {@code this}. */
    private volatile @Nullable String owner;

    /** Creates the directory if need be. */
    SharedFiles(Path root) throws IOException {
        this.directory = ReplicaDirectory.ofSharedStore(root);
        this.state = directory.openLive();
        this.owner = directory.owner();
        this.damage = new StoreDamage(directory);
        this.ballast = new Ballast(directory.ballast());
    }

    /** Whether that directory of a database is one of a shared store. */
    static boolean isShared(Path database) {
        Path generation = database.getParent();
        Path store = generation == null ? null : generation.getParent();
        Path root = store == null ? null : store.getParent();
        return root != null && ReplicaDirectory.ofSharedStore(root).path().equals(store);
    }

    Path path() {
        return directory.path();
    }

    /** RocksDB's directory. */
    Path state() {
        return state;
    }

    @Nullable
    String owner() {
        return owner;
    }

    /** Refuses a second owner, because two hosts can start at the same time. */
    synchronized void setOwner(String name) throws IOException {
        if (owner == null) {
            directory.setOwner(name);
            owner = name;
        } else if (!name.equals(owner)) {
            throw new IOException(path() + " belongs to \"" + owner + "\"; give each host its own store");
        }
    }

    /** Makes a durable generation the live one. Only before the store opens. */
    void switchTo(String generation) throws IOException {
        directory.switchTo(generation);
        state = directory.stateOf(generation);
    }

    /** Deletes earlier generations and unfinished copies. The caller must hold RocksDB's lock on {@link #state}. */
    void deleteLeftovers() throws IOException {
        if (!state.equals(directory.stateOf(String.valueOf(directory.live())))) {
            throw new IOException("another process has just repaired it; stop that process, and open the store again");
        }
        directory.deleteLeftovers();
    }

    /** Releases the ballast if need be. Throws if that is not enough, because a failed open leaves files behind. */
    void makeRoomToOpen(Supplier<Disk> disk) throws IOException {
        long neededBytes = new DatabaseFiles(state).bytesOf(".log") + METADATA_BYTES;
        if (disk.get().freeBytes() < neededBytes) {
            ballast.release();
        }
        long freeBytes = disk.get().freeBytes();
        if (freeBytes < neededBytes) {
            throw new IOException("its disk has " + freeBytes + " bytes free, and the open needs " + neededBytes
                    + "; free space, or enlarge the disk");
        }
    }
}
