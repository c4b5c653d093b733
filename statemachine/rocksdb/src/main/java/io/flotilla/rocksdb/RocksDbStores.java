package io.flotilla.rocksdb;

import io.flotilla.statemachine.StateMachineFactory;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Consumer;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.CompressionType;
import org.rocksdb.Filter;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WriteBufferManager;

/**
 * The RocksDB databases of one host, one for each replica. They share one memory limit, and the background threads of
 * the process. Thread safe.
 *
 * <pre>{@code
 * try (var stores = new RocksDbStores(Path.of("data/state"), 256 << 20); var host = NodeHost.open(config)) {
 *     host.startReplica(group, stores.factory((groupId, replicaId) -> new Documents()));
 * }
 * }</pre>
 */
public final class RocksDbStores implements AutoCloseable {
    private static final long MIN_MEMORY_BYTES = 8 << 20;
    private static final long MAX_MEMTABLE_BYTES = 64 << 20;
    /** A memtable takes this much as soon as it is written, so RocksDB's 1 MiB would add up over many groups. */
    private static final long ARENA_BLOCK_BYTES = 128 << 10;

    private static final int MAX_OPEN_FILES = 256;
    private static final int BLOOM_BITS_PER_KEY = 10;
    private static final long INFO_LOG_BYTES = 1 << 20;

    private final Path root;
    private final long memoryBytes;
    private final Consumer<Options> adjust;
    private final Cache cache;
    private final WriteBufferManager memtables;
    private final MemtableLimit memtableLimit;
    private final Filter filter;
    private boolean closed;

    /**
     * Loads RocksDB's native library if need be. Opens no database yet.
     *
     * @param root see {@link StateMachineFactory#inDirectory}
     * @param memoryBytes the native memory for cached blocks, indexes and memtables of all groups, at least 8 MiB.
     *     Memtables are flushed once they take half of it. If they take all of it, updates wait until the largest are
     *     flushed
     * @throws IllegalArgumentException if {@code memoryBytes} is too small
     */
    public RocksDbStores(Path root, long memoryBytes) {
        this(root, memoryBytes, options -> {});
    }

    /**
     * As the other constructor, with a function that adjusts the options of each database before it is opened, on the
     * thread that opens it. It must not keep or close the options. RocksDB sees each key with a prefix of one byte. The
     * comparator and the WAL's directory and recovery mode must stay, and no compaction filter may drop keys, or
     * replicas would differ. A new table configuration replaces the shared block cache.
     */
    public RocksDbStores(Path root, long memoryBytes, Consumer<Options> adjust) {
        if (memoryBytes < MIN_MEMORY_BYTES) {
            throw new IllegalArgumentException(
                    "memoryBytes must be at least " + MIN_MEMORY_BYTES + ", not " + memoryBytes);
        }
        this.root = Objects.requireNonNull(root, "root");
        this.adjust = Objects.requireNonNull(adjust, "adjust");
        this.memoryBytes = memoryBytes;
        RocksDB.loadLibrary();
        this.cache = new LRUCache(memoryBytes);
        this.memtables = new WriteBufferManager(memoryBytes / 2, cache);
        this.memtableLimit = new MemtableLimit(memoryBytes, this::pinnedBytes);
        this.filter = new BloomFilter(BLOOM_BITS_PER_KEY);
    }

    /** Returns the factory for state machines that {@code maker} makes, each with a database of its own. */
    public StateMachineFactory factory(StateMachineFactory.Maker<? extends RocksDbStateMachine> maker) {
        return StateMachineFactory.inDirectory(
                root,
                (group, replica) -> OptionalInterfaces.adapt(
                        Objects.requireNonNull(maker.make(group, replica), "the maker returned null"), this));
    }

    /**
     * The bytes of the memory limit that are in use now; it can be exceeded briefly.
     *
     * @throws IllegalStateException if this is closed
     */
    public synchronized long usedMemoryBytes() {
        requireOpen();
        return cache.getUsage();
    }

    MemtableLimit memtableLimit() {
        return memtableLimit;
    }

    /**
     * The memtables are charged to the cache as pinned entries. Beside them, only blocks that are being read are
     * pinned.
     */
    private synchronized long pinnedBytes() {
        return closed ? 0 : cache.getPinnedUsage();
    }

    /** The caller closes the options after its database. */
    Options newOptions() {
        Options options = sharedOptions();
        try {
            adjust.accept(options);
            if (!options.walDir().isEmpty() || options.walRecoveryMode() == WALRecoveryMode.SkipAnyCorruptedRecords) {
                throw new IllegalArgumentException(
                        "the WAL must stay in the replica's directory, and must not skip records; leave walDir and walRecoveryMode unchanged");
            }
            return options;
        } catch (RuntimeException | Error e) {
            options.close();
            throw e;
        }
    }

    private synchronized Options sharedOptions() {
        requireOpen();
        return new Options()
                .setCreateIfMissing(true)
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setBlockCache(cache)
                        .setFilterPolicy(filter)
                        .setCacheIndexAndFilterBlocks(true))
                .setWriteBufferManager(memtables)
                .setWriteBufferSize(Math.min(MAX_MEMTABLE_BYTES, memoryBytes / 4))
                .setArenaBlockSize(ARENA_BLOCK_BYTES)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setMaxOpenFiles(MAX_OPEN_FILES)
                .setAllowFAllocate(false) // each WAL would reserve the size of a memtable
                .setBytesPerSync(1 << 20) // a large sync would delay the Raft log's
                .setWalBytesPerSync(1 << 20)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setMaxLogFileSize(INFO_LOG_BYTES)
                .setKeepLogFileNum(2)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0);
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the RocksDB stores in " + root + " are closed; close them after the host");
        }
    }

    /** Opens no more databases. The shared memory is freed once the host has closed those that are open. Idempotent. */
    @Override
    public synchronized void close() {
        closed = true;
        memtables.close();
        filter.close();
        cache.close();
    }
}
