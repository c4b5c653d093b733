package io.flotilla.rocksdb;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Refuses to open a database before the process runs out of file descriptors, which would fail the flushes of all
 * groups, and new connections. Thread safe.
 */
final class Descriptors {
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
