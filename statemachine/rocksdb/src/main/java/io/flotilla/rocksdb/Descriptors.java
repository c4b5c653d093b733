package io.flotilla.rocksdb;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Shares the process's file descriptors among the table files of the databases. Refuses to open a database before they
 * run out, which would fail the flushes of all groups, and new connections. Thread safe.
 */
final class Descriptors {
    /** Each database may keep this many files open, however few descriptors the process has. */
    static final int MIN_OPEN_FILES = 256;
    /** RocksDB splits its limit evenly over 64 shards, which its tables fill unevenly. This also allows for growth. */
    private static final int SLOTS_PER_TABLE = 4;
    /** A database has five descriptors at first, and about this many once it has table files. */
    private static final int PER_DATABASE = 8;

    private static final int FOR_TABLES = 3;

    /** Left for connections, flushes and transfers. */
    private static final int SPARE = 64;

    /** Counting takes time in proportion to the descriptors, so a count serves many databases while many are free. */
    private static final long RECOUNT_NS = 1_000_000_000L;

    private final LongSupplier limit;
    private final LongSupplier open;
    private final Supplier<int[]> tableCounts;
    private long countedNs;

    /** How many descriptors may be taken before the next count. */
    private long credit;

    /**
     * {@code limit} and {@code open} return a negative number if they do not know.
     *
     * @param tableCounts the number of table files of each open database
     */
    Descriptors(LongSupplier limit, LongSupplier open, Supplier<int[]> tableCounts) {
        this.tableCounts = tableCounts;
        this.limit = limit;
        this.open = open;
    }

    static Descriptors ofProcess(Supplier<int[]> tableCounts) {
        if (ModuleLayer.boot().findModule("jdk.management").isPresent()
                && ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
            return new Descriptors(system::getMaxFileDescriptorCount, system::getOpenFileDescriptorCount, tableCounts);
        }
        return new Descriptors(() -> -1, () -> -1, tableCounts);
    }

    /**
     * Returns how many files each database may keep open. A get from a table that is not open must read that table's
     * index and filter again. The tables get at most half of the descriptors that nothing else uses.
     *
     * @param tables the number of table files of each database
     * @param limits the present limit of each
     */
    int[] openFileLimits(int[] tables, int[] limits) {
        long total = Arrays.stream(tables).asLongStream().sum();
        boolean anyLarge = Arrays.stream(tables).anyMatch(count -> count * SLOTS_PER_TABLE > MIN_OPEN_FILES);
        long budget = anyLarge ? budgetForTables(tables, limits) : 0;
        return Arrays.stream(tables)
                .map(count -> (int) Math.max(
                        MIN_OPEN_FILES, Math.min((long) count * SLOTS_PER_TABLE, budget * count / Math.max(1, total))))
                .toArray();
    }

    private long budgetForTables(int[] tables, int[] limits) {
        long max = limit.getAsLong();
        long used = open.getAsLong();
        if (max < 0 || used < 0) {
            return 0;
        }
        for (int i = 0; i < tables.length; i++) {
            used -= Math.min(tables[i], limits[i]);
        }
        return Math.min(Integer.MAX_VALUE, (max - Math.max(0, used)) / 2);
    }

    /**
     * Call before a database is opened. A new one must also leave the others room for their first tables. One that has
     * data need not, because a host must be able to open again all that it has run.
     *
     * @throws IOException if the descriptors do not suffice
     */
    synchronized void require(Path directory, boolean isNew) throws IOException {
        long nowNs = System.nanoTime();
        if (credit < PER_DATABASE + FOR_TABLES || nowNs - countedNs > RECOUNT_NS) {
            long max = limit.getAsLong();
            long used = open.getAsLong();
            int[] tables = tableCounts.get();
            long kept = SPARE
                    + PER_DATABASE
                    + Arrays.stream(tables)
                            .mapToLong(count -> Math.max(0, FOR_TABLES - count))
                            .sum();
            if (max >= 0 && used >= 0 && max - used < (isNew ? kept : SPARE + PER_DATABASE)) {
                throw new IOException("cannot open the RocksDB database in " + directory + ": the process uses " + used
                        + " of its " + max + " file descriptors, and has " + tables.length
                        + " databases, which need about "
                        + PER_DATABASE + " each; raise the limit (ulimit -n, or LimitNOFILE), or add a host");
            }
            countedNs = nowNs;
            credit = (max - used - kept) / 2;
        }
        credit -= PER_DATABASE + FOR_TABLES;
    }
}
