package io.flotilla.shards.recording;

import io.flotilla.shards.format.RowKeys;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Names the key of a handler that may be filling the heap, while the server can still log. */
final class HeapGrowth {
    private static final Logger LOG = LoggerFactory.getLogger(HeapGrowth.class);
    /** Beside a call that has run for longer, the garbage of other calls explains any growth. */
    private static final int MAX_CHECKS = 1_000;

    private HeapGrowth() {}

    /** Called at each check of a running call. */
    static void check(RunningCall call) {
        Runtime runtime = Runtime.getRuntime();
        long usedBytes = runtime.totalMemory() - runtime.freeMemory();
        if (call.checks == 1) {
            call.firstHeapBytes = usedBytes;
        } else if (!call.loggedHeap
                && call.checks < MAX_CHECKS
                && usedBytes > runtime.maxMemory() / 2
                && usedBytes - call.firstHeapBytes > runtime.maxMemory() / 8
                && call.thread.getState() == Thread.State.RUNNABLE) {
            call.loggedHeap = true;
            LOG.warn(
                    "the heap has grown to {} of {} MiB during one {} of key {}; if it fills, check that handler first",
                    usedBytes >> 20,
                    runtime.maxMemory() >> 20,
                    call.kind.text(),
                    RowKeys.describe(call.key));
        }
    }
}
