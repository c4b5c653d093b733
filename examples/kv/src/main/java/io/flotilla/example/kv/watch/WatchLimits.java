package io.flotilla.example.kv.watch;

import io.flotilla.example.kv.api.WatchCursor;

/**
 * The limits on a node's watches.
 *
 * @param watchers the most open watches and waits
 * @param sendBytes the memory for the changes that are being sent to all clients together
 */
public record WatchLimits(int watchers, long sendBytes) {
    private static final int MAX_WATCHERS = 10_000;

    // The estimated memory of a watcher with its connection, and of its positions and cursors.
    private static final int WATCHER_BYTES = 4096;
    private static final int BYTES_PER_GROUP = 32;

    /** Returns limits that keep the watchers within a quarter of the heap. */
    public static WatchLimits forHeap(int groups) {
        long heap = Runtime.getRuntime().maxMemory();
        long each = WATCHER_BYTES + (long) BYTES_PER_GROUP * Math.min(groups, WatchCursor.MAX_GROUPS);
        return new WatchLimits((int) Math.min(MAX_WATCHERS, heap / 4 / each), Math.min(64 << 20, heap / 32));
    }
}
