package io.flotilla.example.benchmark;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/**
 * A sample of JVM and kernel counters. A counter that the system lacks is -1.
 *
 * @param nanos the time of the sample
 * @param cpuNanos CPU time of all threads of this process
 * @param threadCosts CPU time and heap allocation of the live threads
 * @param gcMillis time spent in garbage collection
 * @param deviceFlushes flushes of the directory's block device, by any process
 * @param deviceWrittenBytes bytes written to that device, by any process
 */
record Meter(
        long nanos,
        long cpuNanos,
        ThreadCosts threadCosts,
        long gcMillis,
        long deviceFlushes,
        long deviceWrittenBytes) {
    private static final int SECTOR_BYTES = 512;
    /** Zero-based field positions in /sys/dev/block/M:m/stat; see Linux's Documentation/admin-guide/iostats.rst. */
    private static final int SECTORS_WRITTEN = 6;

    private static final int FLUSHES = 15;
    private static final int MINOR_BITS = 8;
    /**
     * The parallel collector leaves some dead objects in place, but one of a few consecutive collections compacts
     * fully.
     */
    private static final int MAX_COLLECTIONS = 4;

    /** Reads all counters. {@code directory} selects the block device. */
    static Meter read(Path directory) {
        long[] device = deviceCounters(directory);
        return new Meter(
                System.nanoTime(),
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime(),
                ThreadCosts.read(),
                ManagementFactory.getGarbageCollectorMXBeans().stream()
                        .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                        .sum(),
                device[0],
                device[1]);
    }

    long allocatedBytes() {
        return threadCosts.totalAllocatedBytes();
    }

    double secondsSince(Meter earlier) {
        return (nanos - earlier.nanos) / 1e9;
    }

    /** Returns the device's flushes since {@code earlier}; -1 if it does not report them. */
    long deviceFlushesSince(Meter earlier) {
        return deviceFlushes < 0 ? -1 : deviceFlushes - earlier.deviceFlushes;
    }

    /**
     * Returns the bytes of heap in use after a full collection, as the collector reported them. The current usage
     * would include each thread's allocation buffer, which can be megabytes. Blocks for a few collections.
     */
    static long heapAfterCollection() {
        return heapAfterCollections(MAX_COLLECTIONS);
    }

    /** As {@link #heapAfterCollection}, with {@code count} collections, at least 1. */
    static long heapAfterCollections(int count) {
        long used = Long.MAX_VALUE;
        for (int i = 0; i < count; i++) {
            System.gc();
            used = Math.min(used, usedAfterLastCollection());
        }
        return used;
    }

    private static long usedAfterLastCollection() {
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .map(MemoryPoolMXBean::getCollectionUsage)
                .filter(Objects::nonNull)
                .mapToLong(MemoryUsage::getUsed)
                .sum();
    }

    /** Returns the resident set size in KiB; -1 if it is unavailable. */
    static long residentKb() {
        return procStatusValue("VmRSS:");
    }

    /**
     * Returns the anonymous resident memory in KiB, which is the touched heap plus native allocations; -1 if it is
     * unavailable.
     */
    static long anonymousKb() {
        return procStatusValue("RssAnon:");
    }

    /** The number of threads in this process, including the JVM's own. */
    static long threads() {
        return procStatusValue("Threads:");
    }

    private static long procStatusValue(String key) {
        try {
            for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
                if (line.startsWith(key)) {
                    return Long.parseLong(
                            line.substring(key.length()).replace("kB", "").strip());
                }
            }
        } catch (IOException e) {
            return -1;
        }
        return -1;
    }

    /** Returns the flushes and written bytes of a directory's device. */
    private static long[] deviceCounters(Path directory) {
        try {
            long id = ((Number) Files.getAttribute(directory, "unix:dev")).longValue();
            long major = (id >>> MINOR_BITS) & 0xfff;
            long minor = (id & 0xff) | ((id >>> 12) & 0xfff00);
            String[] fields = Files.readString(Path.of("/sys/dev/block/" + major + ":" + minor + "/stat"))
                    .strip()
                    .split("\\s+", -1);
            long flushes = fields.length > FLUSHES ? Long.parseLong(fields[FLUSHES]) : -1;
            return new long[] {flushes, Long.parseLong(fields[SECTORS_WRITTEN]) * SECTOR_BYTES};
        } catch (IOException | UnsupportedOperationException e) {
            return new long[] {-1, -1};
        }
    }
}
