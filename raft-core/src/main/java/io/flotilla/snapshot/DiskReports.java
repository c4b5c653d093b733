package io.flotilla.snapshot;

import io.flotilla.codec.HostMessage.StateDisk;
import io.flotilla.statemachine.ReserveUse;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The state disks, of this host and its peers, that are near their reserve, and the bytes that this host's leaders have
 * admitted to each since it was measured. A host without a report has room, as far as is known. Thread safe.
 */
public final class DiskReports {
    /** A host repeats its report every second, and stops when it has plenty of space again. */
    private static final long EXPIRES_NS = 10_000_000_000L;

    /** One measurement of one host's disk. */
    public static final class Report {
        private final StateDisk disk;
        private final long atNs;
        /** Bytes admitted between the previous report and this one, which this measurement may not include. */
        private final long earlierBytes;

        private final AtomicLong admittedBytes = new AtomicLong();

        private Report(StateDisk disk, long atNs, long earlierBytes) {
            this.disk = disk;
            this.atNs = atNs;
            this.earlierBytes = earlierBytes;
        }

        public long freeBytes() {
            return disk.freeBytes();
        }

        public long reserveBytes() {
            return disk.reserveBytes();
        }

        public boolean isReserveOpen() {
            return disk.isReserveOpen();
        }

        /** Whether the followers on that disk pause. */
        public boolean isBelowFloor() {
            return disk.freeBytes() < DiskUsage.floorOf(disk.reserveBytes());
        }

        /** The free space that such a command must leave. */
        public long keptBytes(ReserveUse use) {
            long reserve = disk.reserveBytes();
            // With an open reserve, the deletions of delivered events and the compactions must still have room.
            return switch (use) {
                case NONE -> disk.isReserveOpen() ? reserve / 4 : reserve;
                case HALF -> disk.isReserveOpen() ? reserve / 4 : reserve / 2;
                case MOST -> reserve / 8;
            };
        }

        public void onAdmitted(long bytes) {
            admittedBytes.addAndGet(bytes);
        }
    }

    private final Map<String, Report> byHost = new ConcurrentSkipListMap<>();
    private volatile int count;

    /** Whether no disk is known to be near its reserve. It is cheap enough for each command. */
    public boolean isEmpty() {
        return count == 0;
    }

    public synchronized void put(String hostId, StateDisk disk, long nowNs) {
        Report before = byHost.get(hostId);
        byHost.put(hostId, new Report(disk, nowNs, before == null ? 0 : before.admittedBytes.get()));
        count = byHost.size();
    }

    /** Forgets the reports that were not repeated. Call it periodically. */
    public synchronized void expire(long nowNs) {
        byHost.values().removeIf(report -> nowNs - report.atNs >= EXPIRES_NS);
        count = byHost.size();
    }

    public @Nullable Report of(String hostId) {
        return byHost.get(hostId);
    }

    /**
     * The bytes that may be on their way to that disk. The leaders on other hosts see the same free space, so each host
     * with such a disk is taken to have admitted as much as this one.
     */
    public long unmeasuredBytes(Report report) {
        return count * (report.earlierBytes + report.admittedBytes.get());
    }
}
