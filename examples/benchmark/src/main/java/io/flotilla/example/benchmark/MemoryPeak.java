package io.flotilla.example.benchmark;

/**
 * Measures the peak growth of live heap and off-heap memory during an operation. It collects garbage continuously, so
 * nothing else can be measured meanwhile. It needs {@code AlwaysPreTouch}, or newly touched heap pages count as
 * off-heap.
 */
final class MemoryPeak implements AutoCloseable {
    private static final int COLLECTIONS = 2;
    private static final int PAUSE_MS = 20;
    private static final double KIB = 1024.0;

    private final long heapBefore = Meter.heapAfterCollection();
    private final long anonymousKbBefore = Meter.anonymousKb();
    private final Thread watcher = new Thread(this::sampleLoop, "memory-peak");
    private long heap = heapBefore;
    private long anonymousKb = anonymousKbBefore;
    private volatile boolean ended;

    private MemoryPeak() {}

    /** Starts sampling. Blocks for a few collections. */
    static MemoryPeak begin() {
        MemoryPeak peak = new MemoryPeak();
        peak.watcher.setDaemon(true);
        peak.watcher.start();
        return peak;
    }

    private void sampleLoop() {
        try {
            while (!ended) {
                heap = Math.max(heap, Meter.heapAfterCollections(COLLECTIONS));
                anonymousKb = Math.max(anonymousKb, Meter.anonymousKb());
                Thread.sleep(PAUSE_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Stops sampling, and waits for the current sample. */
    void end() throws InterruptedException {
        ended = true;
        watcher.join();
    }

    /** Returns the peak growth of the heap. Call it after {@link #end}. */
    double heapMb() {
        return (heap - heapBefore) / KIB / KIB;
    }

    /** Returns the peak growth outside the heap. Call it after {@link #end}. */
    double offHeapMb() {
        return (anonymousKb - anonymousKbBefore) / KIB;
    }

    @Override
    public void close() {
        ended = true;
    }
}
