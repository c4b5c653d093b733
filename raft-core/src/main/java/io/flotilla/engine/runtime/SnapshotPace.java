package io.flotilla.engine.runtime;

import io.flotilla.snapshot.SnapshotMeter;

/**
 * Samples the meter of a save or a restore, to find out whether it loads the disk. It does if it moves data fast, or
 * mostly waits for a storage that still responds. Not thread safe.
 */
final class SnapshotPace {
    private static final long PERIOD_NS = 500_000_000L;
    /** This is 4 MiB a second. */
    private static final long FAST_BYTES_PER_PERIOD = 2 << 20;
    /** A storage that has moved no byte for this long is not loaded, but hangs. */
    private static final long HUNG_STORAGE_NS = 30_000_000_000L;

    final SnapshotMeter meter;

    private long periodNs;
    private long periodBytes;
    /** The samples of this period that were in the storage, less those that were not. */
    private int storageSamples;

    private long loadedNs;
    private long advancedNs;

    SnapshotPace(SnapshotMeter meter, long nowNs) {
        this.meter = meter;
        this.periodNs = nowNs;
        this.loadedNs = nowNs;
        this.advancedNs = nowNs;
    }

    /** Call several times a second. */
    void sample(long nowNs) {
        storageSamples += meter.isInStorage() ? 1 : -1;
        if (nowNs - periodNs < PERIOD_NS) {
            return;
        }
        long moved = meter.bytes() - periodBytes;
        advancedNs = moved > 0 ? nowNs : advancedNs;
        if (moved >= FAST_BYTES_PER_PERIOD || (storageSamples > 0 && nowNs - advancedNs < HUNG_STORAGE_NS)) {
            loadedNs = nowNs;
        }
        periodNs = nowNs;
        periodBytes += moved;
        storageSamples = 0;
    }

    /** For how long the task has not loaded the disk. */
    long slowNs() {
        return periodNs - loadedNs;
    }

    /** For how long the task has moved no byte. */
    long stalledNs() {
        return periodNs - advancedNs;
    }
}
