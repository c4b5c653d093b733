package io.flotilla.example.kv.cluster;

import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.api.ResponseMemory;
import io.flotilla.example.kv.api.ScanResult;
import io.flotilla.example.kv.api.WatchCursor;
import io.flotilla.example.kv.store.KeyFilter;
import io.flotilla.example.kv.store.KvPage;
import io.flotilla.example.kv.store.KvQuery;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/** Scans the groups that can hold a prefix, and adds the cursor for a watch. Thread safe. */
public final class KeyScans {
    /** A stale scan needs no quorum, so it waits only this long for the cluster id. */
    private static final long STALE_ID_WAIT_MS = 1_000;

    private final KeyGroups groups;
    private final KeyReads reads;
    private final ClusterId clusterId;
    private final UpgradeGate gate;

    public KeyScans(KeyGroups groups, KeyReads reads, ClusterId clusterId, UpgradeGate gate) {
        this.groups = groups;
        this.reads = reads;
        this.clusterId = clusterId;
        this.gate = gate;
    }

    /** Reads a page once the permit has reserved its memory. */
    public CompletableFuture<ScanResult> scan(KvQuery.Scan scan, boolean linearizable, ResponseMemory.Permit permit) {
        KeyGroups.Range range = groups.groupsOf(new KeyFilter(scan.prefix(), false));
        return permit.reserve(MergedScan.maxBytes(range.size()), () -> {
            if (clusterId.isKnown()) {
                return readPage(scan, range, linearizable, permit::reduceTo);
            }
            // Storing the id is a write to group 0. A restart would invalidate a cursor from before that write.
            return readPage(scan, range, linearizable, keptForTheSecondRead -> {})
                    .thenCompose(first -> first.cursor() == null
                            ? CompletableFuture.completedFuture(first)
                            : readPage(scan, range, linearizable, permit::reduceTo));
        });
    }

    private CompletableFuture<ScanResult> readPage(
            KvQuery.Scan scan, KeyGroups.Range range, boolean linearizable, LongConsumer neededBytes) {
        MergedScan merged =
                new MergedScan(scan, range, (group, part) -> reads.scan(group, part, linearizable), neededBytes);
        return merged.run().thenCompose(page -> {
            long[] positions = merged.positions();
            if (range.size() > WatchCursor.MAX_GROUPS
                    || !gate.outdatedNodes().isEmpty()
                    || Arrays.stream(positions).anyMatch(position -> position == KvPage.NO_POSITION)) {
                return CompletableFuture.completedFuture(new ScanResult(page, null));
            }
            CompletableFuture<Long> id = clusterId.get().copy();
            return (linearizable ? id : id.orTimeout(STALE_ID_WAIT_MS, TimeUnit.MILLISECONDS))
                    .handle((known, failure) -> new ScanResult(
                            page, failure != null ? null : new WatchCursor(known, range.first(), positions).encode()));
        });
    }
}
