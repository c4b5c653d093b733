package io.flotilla.rocksdb;

import io.flotilla.statemachine.Meters;
import io.flotilla.statemachine.StateMachineFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.CompressionType;
import org.rocksdb.Filter;
import org.rocksdb.HistogramType;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;
import org.rocksdb.WriteBufferManager;

/**
 * The RocksDB databases of one host, one for each replica. They share one memory limit, one cache of rows on the
 * heap, and the background threads of the process. For thousands of groups, use {@link SharedRocksDb}. Thread safe.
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
    private static final long MAX_TABLE_BYTES = 64 << 20;
    /** A memtable takes this much as soon as it is written, so RocksDB's 1 MiB would add up over many groups. */
    private static final long ARENA_BLOCK_BYTES = 32 << 10;
    /** A cache shard must hold the whole filter of a table that has no partitions, as release 0.6 wrote them. */
    private static final long MIN_SHARD_BYTES = 32 << 20;

    private static final int MAX_SHARDS = 64;
    /** The part of the cache in which indexes and filters are safe from the data blocks of a long scan. */
    private static final double INDEX_SHARE = 0.5;
    /** Each database buffers this much of its WAL, outside the memory limit. */
    private static final long FILE_BUFFER_BYTES = 64 << 10;

    private static final int MAX_BACKGROUND_JOBS = 16;
    private static final int BLOOM_BITS_PER_KEY = 10;
    private static final long INFO_LOG_BYTES = 1 << 20;

    private final Path root;

    private final long memoryBytes;
    private final Consumer<Options> adjust;
    private final Cache cache;
    private final WriteBufferManager memtables;
    private final MemtableLimit memtableLimit;
    private final RowBudget rowBudget;
    private final Filter filter;
    private final Statistics statistics;
    private final Supplier<Disk> disk;
    private final SpaceWatch spaceWatch;
    private final Descriptors descriptors = Descriptors.ofProcess(() -> memtableLimit().databases().stream()
            .mapToInt(OpenDatabase::tableCount)
            .toArray());
    private boolean closed;

    /**
     * Loads RocksDB's native library if need be. Opens no database yet. The row cache gets a quarter of
     * {@code memoryBytes}, in addition to them, and at most an eighth of the largest heap.
     *
     * @param root see {@link StateMachineFactory#inDirectory}
     * @param memoryBytes the native memory for cached blocks, indexes and memtables of all groups, at least 8 MiB.
     *     When memtables take half of it, the largest is flushed. If they take nearly all of it, updates wait
     * @throws IllegalArgumentException if {@code memoryBytes} is too small
     */
    public RocksDbStores(Path root, long memoryBytes) {
        this(root, memoryBytes, options -> {});
    }

    /**
     * As the first constructor, with a function that adjusts the options of each database before it is opened, on the
     * thread that opens it. It must not keep or close the options. RocksDB sees each key with a prefix of one byte. A
     * new table configuration replaces the shared block cache.
     *
     * <p>Options that could make replicas differ are reset or refused, as the manual's page on RocksDB lists. A refused
     * option fails the start of a new replica with an {@link IllegalArgumentException} that names it. An existing
     * replica opens, and its host's health names the option.
     *
     * <p>The limit on open files follows a database's tables within 5 s, unless the function sets {@code maxOpenFiles}
     * to another value than 256.
     */
    public RocksDbStores(Path root, long memoryBytes, Consumer<Options> adjust) {
        this(root, memoryBytes, defaultRowCacheBytes(memoryBytes), adjust);
    }

    /**
     * As the second constructor, with the size of the row cache.
     *
     * @param rowCacheBytes the heap for the rows of all groups, at least 0. A quarter holds changed rows until they are
     *     written to RocksDB together, and the rest holds rows that are read often, and filters of absent keys. With 0,
     *     each batch is written at once. The writes of a running batch are on the heap in addition
     * @throws IllegalArgumentException if a size is too small
     */
    public RocksDbStores(Path root, long memoryBytes, long rowCacheBytes, Consumer<Options> adjust) {
        this(root, memoryBytes, new RowBudget(rowCacheBytes), adjust);
    }

    RocksDbStores(Path root, long memoryBytes, RowBudget rowBudget, Consumer<Options> adjust) {
        this(root, memoryBytes, rowBudget, adjust, () -> Disk.of(root));
    }

    RocksDbStores(Path root, long memoryBytes, RowBudget rowBudget, Consumer<Options> adjust, Supplier<Disk> disk) {
        if (memoryBytes < MIN_MEMORY_BYTES) {
            throw new IllegalArgumentException(
                    "memoryBytes must be at least " + MIN_MEMORY_BYTES + ", not " + memoryBytes);
        }
        this.root = Objects.requireNonNull(root, "root");
        this.adjust = Objects.requireNonNull(adjust, "adjust");

        this.memoryBytes = memoryBytes;
        this.rowBudget = rowBudget;
        NativeLibrary.load();
        long shards = Math.max(1, Math.min(MAX_SHARDS, memoryBytes / MIN_SHARD_BYTES));
        this.cache =
                new LRUCache(memoryBytes, Long.numberOfTrailingZeros(Long.highestOneBit(shards)), false, INDEX_SHARE);
        this.memtables = new WriteBufferManager(0, cache); // has no limit, and only charges memtables to the cache
        this.memtableLimit = new MemtableLimit(memoryBytes);
        this.filter = new BloomFilter(BLOOM_BITS_PER_KEY);
        this.statistics =
                new Statistics(EnumSet.complementOf(EnumSet.of(HistogramType.FLUSH_TIME))); // times only flushes
        this.disk = disk;
        this.spaceWatch = new SpaceWatch(memtableLimit::databases, disk, descriptors);
    }

    private static long defaultRowCacheBytes(long memoryBytes) {
        return Math.max(0, Math.min(memoryBytes / 4, Runtime.getRuntime().maxMemory() / 8));
    }

    /** See {@link SpaceWatch#reclaim}. */
    void reclaim() {
        spaceWatch.reclaim();
    }

    /** See {@link SpaceWatch#shareDescriptors}. */
    void shareDescriptors() {
        spaceWatch.shareDescriptors();
    }

    /** Does at once what a timer does twice a second. */
    void buildFilters() {
        spaceWatch.buildFilters();
    }

    Disk disk() {
        return disk.get();
    }

    /**
     * The free disk space with which the local replica of this group can give back the space of deleted data, and the
     * compactions that are about to start can run. Work that can wait should leave it free. Reads no file.
     *
     * <p>The result is the group's size and an eighth more, up to 577 MiB.
     */
    public long compactionBytes(long groupId) {
        return memtableLimit.databases().stream()
                .mapToLong(database ->
                        database.compactionBytes(root.toAbsolutePath().normalize(), groupId))
                .reduce(0, Math::max);
    }

    /**
     * Makes the next compactions also take files of which deletes have freed only a small share. Call it while work
     * waits for disk space. The first call after a start compacts each database once, because its earlier deletes are
     * not known. Does not block.
     */
    public void reclaimMore() {
        memtableLimit.databases().forEach(database -> database.garbage.hurry());
    }

    /** Returns the factory for state machines that {@code maker} makes, each with a database of its own. */
    public StateMachineFactory factory(StateMachineFactory.Maker<? extends RocksDbStateMachine> maker) {
        return StateMachineFactory.inDirectory(
                root,
                (group, replica) -> OptionalInterfaces.adapt(
                        Objects.requireNonNull(maker.make(group, replica), "the maker returned null"), this));
    }

    /**
     * Reads one key from stored replicas before they are started, and changes no file. A replica that cannot be read,
     * or lacks the key, is left out. A crash may have lost the newest value. The stream is lazy, and blocks.
     *
     * @param groups the groups to read
     */
    public Stream<byte[]> peek(LongPredicate groups, byte[] key) {
        return StoredReplicas.values(root, groups, key);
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

    /**
     * Returns the current value of a metric, in the unit that it names. Reads no file. Once this is closed, it returns
     * NaN, so that a late scrape does not fail.
     */
    public synchronized double metric(RocksDbMetric metric) {
        Objects.requireNonNull(metric, "metric");
        if (closed) {
            return Double.NaN;
        }
        return switch (metric) {
            case STALL_SECONDS ->
                statistics.getTickerCount(TickerType.STALL_MICROS) / 1e6 + memtableLimit.waitedNs() / 1e9;
            case FLUSHES ->
                statistics.getHistogramData(HistogramType.FLUSH_TIME).getCount();
            case COMPACTION_BYTES -> statistics.getTickerCount(TickerType.COMPACT_WRITE_BYTES);
            case CACHE_HITS -> statistics.getTickerCount(TickerType.BLOCK_CACHE_HIT);
            case CACHE_MISSES -> statistics.getTickerCount(TickerType.BLOCK_CACHE_MISS);
            case MEMORY_BYTES -> cache.getUsage();
            case MEMTABLE_BYTES ->
                memtableLimit.sum(database -> database.memtables().allBytes());
            case DISK_BYTES -> memtableLimit.sum(OpenDatabase::diskBytes);
            case ROW_CACHE_HITS -> rowBudget.hits.sum();
            case ROW_CACHE_MISSES -> rowBudget.misses.sum();
            case FILTERED_GETS -> rowBudget.filtered.sum();
            case ROW_CACHE_BYTES -> rowBudget.heapBytes();
        };
    }

    RowBudget rowBudget() {
        return rowBudget;
    }

    MemtableLimit memtableLimit() {
        return memtableLimit;
    }

    /** See {@link Descriptors#require}. */
    void requireDescriptors(Path directory) throws IOException {
        descriptors.require(directory, !new DatabaseFiles(directory).holdDatabase());
    }

    /** The caller closes the options after its database. */
    CheckedOptions newOptions() {
        CheckedOptions options = sharedOptions(disk());
        try {
            adjust.accept(options);
            if (!options.isOwningHandle()) {
                throw new IllegalArgumentException(
                        "the function that adjusts RocksDB's options has closed them; leave them open");
            }
            return options;
        } catch (RuntimeException | Error e) {
            options.close();
            throw e;
        }
    }

    private synchronized CheckedOptions sharedOptions(Disk size) {
        requireOpen();
        long tableBytes = Math.min(MAX_TABLE_BYTES, size.maxTableBytes());
        CheckedOptions options = new CheckedOptions();
        options.setStatistics(statistics)
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setBlockCache(cache)
                        .setFilterPolicy(filter)
                        // A get loads 4 KiB of a table's filter and index, and not megabytes.
                        .setPartitionFilters(true)
                        .setIndexType(IndexType.kTwoLevelIndexSearch)
                        .setPinTopLevelIndexAndFilter(false) // pinned blocks would grow with the number of tables
                        .setCacheIndexAndFilterBlocks(true))
                .setWriteBufferManager(memtables)
                .setWriteBufferSize(Math.min(Math.min(MAX_MEMTABLE_BYTES, memoryBytes / 4), size.maxMemtableBytes()))
                .setTargetFileSizeBase(tableBytes)
                .setMaxBytesForLevelBase(Levels.BASE_LEVEL_FILES * tableBytes)
                .setArenaBlockSize(ARENA_BLOCK_BYTES)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setMaxBackgroundJobs(backgroundJobs(Runtime.getRuntime().availableProcessors()))
                .setMaxOpenFiles(Descriptors.MIN_OPEN_FILES) // raised as the database grows
                .setMaxFileOpeningThreads(1) // the default starts 15 threads for each database
                .setAllowFAllocate(false) // each WAL would reserve the size of a memtable
                .setBytesPerSync(1 << 20) // a large sync would delay the Raft log's
                .setWalBytesPerSync(1 << 20)
                .setManualWalFlush(true) // saves a system call for each batch; the Raft log has what a crash loses
                .setWritableFileMaxBufferSize(FILE_BUFFER_BYTES)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setMaxLogFileSize(INFO_LOG_BYTES)
                .setKeepLogFileNum(2)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0);
        return options;
    }

    /**
     * RocksDB grows the pools of the process to the jobs of one database, of which a quarter are flushes. Its default
     * of 2 would leave all groups one thread for compactions.
     */
    static int backgroundJobs(int processors) {
        return Math.max(2, Math.min(MAX_BACKGROUND_JOBS, processors * 3 / 4));
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the RocksDB stores in " + root + " are closed; close them after the host");
        }
    }

    /** Adds a meter for each {@link RocksDbMetric}. */
    public void register(Meters meters) {
        for (RocksDbMetric each : RocksDbMetric.values()) {
            String description = "RocksDB, summed over the local replicas: " + each;
            if (each.isCounter()) {
                meters.counter(each.meterName(), description, () -> metric(each));
            } else {
                meters.gauge(each.meterName(), description, () -> metric(each));
            }
        }
    }

    /** Opens no more databases. The shared memory is freed once the host has closed those that are open. Idempotent. */
    @Override
    public synchronized void close() {
        if (!closed) {
            spaceWatch.close();
        }
        closed = true;
        memtables.close();
        filter.close();
        statistics.close();
        cache.close();
    }
}
