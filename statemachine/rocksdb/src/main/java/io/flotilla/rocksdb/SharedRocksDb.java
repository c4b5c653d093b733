package io.flotilla.rocksdb;

import io.flotilla.statemachine.Meters;
import io.flotilla.statemachine.StateMachineFactory;
import io.flotilla.statemachine.directory.SharedStores;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.rocksdb.Options;

/**
 * One RocksDB database for all groups of a host. A group costs no file and no sync of its own, so this store suits
 * thousands of small groups. {@link RocksDbStores} isolates a few large groups better. Thread safe.
 *
 * <pre>{@code
 * try (var store = SharedRocksDb.open(Path.of("data/state"), 256 << 20); var host = NodeHost.open(config)) {
 *     host.startReplica(group, store.factory((groupId, replicaId) -> new Documents()));
 * }
 * }</pre>
 *
 * <p>A store belongs to the first host that starts a replica in it. A stall or a full disk pauses all its groups.
 * Damage costs only the replicas that cannot be read. This store and {@link RocksDbStores} install each other's
 * snapshots.
 */
public final class SharedRocksDb implements AutoCloseable {
    private final RocksDbStores resources;
    private final SharedDatabase database;
    private final SharedHomes homes;
    private final AtomicBoolean closed = new AtomicBoolean();

    private SharedRocksDb(Path root, RocksDbStores resources) throws IOException {
        SharedFiles files = new SharedFiles(root);
        this.resources = resources;
        this.database = SharedDatabase.open(resources, files);
        this.homes = new SharedHomes(root, files, database);
    }

    /**
     * Opens the store, or creates it. Blocks while RocksDB recovers its latest writes. A store that has met damage is
     * first read whole, and copied if all its replicas are readable, so the time then grows with its size.
     *
     * @param root the store's files are in its subdirectory {@code all-groups}
     * @param memoryBytes the native memory for cached blocks, indexes and memtables, at least 8 MiB
     * @throws IllegalArgumentException if {@code memoryBytes} is too small
     * @throws UncheckedIOException if the store is too damaged to open, is open already, or cannot be written, as on a
     *     full disk once its ballast is used up
     */
    public static SharedRocksDb open(Path root, long memoryBytes) {
        return open(root, memoryBytes, options -> {});
    }

    /**
     * As the first method, with a function that adjusts RocksDB's options before the database is opened. It must not
     * keep or close them. RocksDB sees each key with a prefix of nine bytes. Options are reset or refused as for
     * {@link RocksDbStores}, and {@code manualWalFlush} is always off.
     *
     * @throws IllegalArgumentException also if the store is new, and an option is refused
     */
    public static SharedRocksDb open(Path root, long memoryBytes, Consumer<Options> adjust) {
        Path absolute = root.toAbsolutePath().normalize();
        Consumer<Options> defaults = options -> compactLessOften(options, Disk.of(absolute));
        return open(absolute, new RocksDbStores(absolute, memoryBytes, 0, defaults.andThen(adjust)));
    }

    /**
     * Each flushed file has rows of all groups, so each compaction of level 0 rewrites the whole next level. Twice the
     * files halve that work, unless they would not fit into the disk's reserve.
     */
    private static void compactLessOften(Options options, Disk disk) {
        if (2 * options.writeBufferSize() <= disk.maxMemtableBytes()) {
            options.setLevel0FileNumCompactionTrigger(2 * options.level0FileNumCompactionTrigger());
        }
    }

    /** Takes over {@code resources}, even if it throws. */
    static SharedRocksDb open(Path root, RocksDbStores resources) {
        try {
            return new SharedRocksDb(root, resources);
        } catch (IOException e) {
            resources.close();
            throw new UncheckedIOException("cannot open the store in " + root + ": " + e.getMessage(), e);
        } catch (RuntimeException | Error e) {
            resources.close();
            throw e;
        }
    }

    /** Returns the factory for state machines that {@code maker} makes. A store may have several factories. */
    public StateMachineFactory factory(StateMachineFactory.Maker<? extends RocksDbStateMachine> maker) {
        Objects.requireNonNull(maker, "maker");
        return SharedStores.newFactory(homes, (group, replica) -> {
            if (closed.get()) {
                throw new IllegalStateException("the store in " + homes.root() + " is closed; close it after the host");
            }
            return OptionalInterfaces.adapt(
                    Objects.requireNonNull(maker.make(group, replica), "the maker returned null"),
                    new SharedAdapter.Place(resources.rowBudget(), database, group, replica));
        });
    }

    /** As {@link RocksDbStores#metric}. This store has no row cache, so those metrics are 0. */
    public double metric(RocksDbMetric metric) {
        return resources.metric(metric);
    }

    /** Adds a meter for each {@link RocksDbMetric}. */
    public void register(Meters meters) {
        resources.register(meters);
    }

    /** Does at once what a timer does every five seconds. */
    void reclaim() {
        resources.reclaim();
    }

    SharedDatabase database() {
        return database;
    }

    /** Opens no more replicas. The database closes once the host has closed those that are open. Idempotent. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            homes.onClosed();
            try (resources) {
                database.release();
            }
        }
    }
}
