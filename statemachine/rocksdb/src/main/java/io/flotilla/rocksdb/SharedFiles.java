package io.flotilla.rocksdb;

import io.flotilla.statemachine.directory.ReplicaDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The directory of a {@link SharedRocksDb}, with its owner and its mark of damage. It has the layout of a
 * {@link ReplicaDirectory}, and a file {@code DAMAGED} once damage was found. Thread safe.
 */
final class SharedFiles {

    private final ReplicaDirectory directory;
    private final Path state;
    // These two change under the lock of this.
    private volatile @Nullable String owner;
    private volatile @Nullable String damage;

    /** Creates the directory if need be. */
    SharedFiles(Path root) throws IOException {
        this.directory = ReplicaDirectory.ofSharedStore(root);
        this.state = directory.openLive();
        this.owner = directory.owner();
        String mark = directory.damageMark();
        this.damage = mark == null ? null : describe(mark);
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

    /** Null if none is known. */
    @Nullable
    String damage() {
        return damage;
    }

    synchronized void markDamaged(String finding) {
        if (damage == null) {
            damage = describe(finding);
            try {
                directory.markDamaged(finding);
            } catch (IOException e) {
                // after a restart, a read finds the damage again
            }
        }
    }

    private String describe(String finding) {
        return String.valueOf(Failures.damage(state, finding).getMessage());
    }
}
