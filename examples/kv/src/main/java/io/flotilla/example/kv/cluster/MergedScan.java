package io.flotilla.example.kv.cluster;

import io.flotilla.example.kv.api.KeyGroups;
import io.flotilla.example.kv.store.KvPage;
import io.flotilla.example.kv.store.KvQuery;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;

/**
 * One page of a scan over several groups. It reads a few groups at a time and keeps only the first keys, so its memory
 * does not depend on the number of groups or keys.
 */
final class MergedScan {
    private static final int PARALLEL_GROUPS = 8;
    private static final int MAX_PAGE_BYTES = 2_000_000;

    /** The largest page of one group: a single item can exceed {@link KvPage#MAX_BYTES}. */
    private static final int GROUP_PAGE_BYTES = 1 << 20;

    private final KvQuery.Scan scan;
    private final KeyGroups.Range groups;
    private final long[] positions;
    private final BiFunction<Long, KvQuery.Scan, CompletableFuture<KvPage>> reader;
    private final LongConsumer neededBytes;
    private final CompletableFuture<KvPage> result = new CompletableFuture<>();
    private final TreeMap<byte[], KvPage.Item> items = new TreeMap<>(Arrays::compareUnsigned);
    /** Exclusive upper bound: {@link #items} has all smaller keys of the groups that were read so far. */
    private byte[] before;

    private boolean more;
    private long bytes;
    private long started;
    private int finished;

    /** @param neededBytes is told the most memory that the scan can still need, whenever a group has answered */
    MergedScan(
            KvQuery.Scan scan,
            KeyGroups.Range groups,
            BiFunction<Long, KvQuery.Scan, CompletableFuture<KvPage>> reader,
            LongConsumer neededBytes) {
        this.scan = scan;
        this.groups = groups;
        this.positions = new long[groups.size()];
        this.reader = reader;
        this.neededBytes = neededBytes;
        this.before = scan.before();
    }

    /** The most memory that a scan of this many groups holds at a time. */
    static long maxBytes(int groupCount) {
        return maxBytes(0, groupCount);
    }

    private static long maxBytes(long mergedBytes, int unreadGroups) {
        return Math.min(
                mergedBytes + (long) unreadGroups * GROUP_PAGE_BYTES,
                MAX_PAGE_BYTES + (long) PARALLEL_GROUPS * GROUP_PAGE_BYTES);
    }

    CompletableFuture<KvPage> run() {
        for (int i = 0; i < PARALLEL_GROUPS; i++) {
            readNext();
        }
        return result;
    }

    /** The {@link KvPage#position} at which each group was read. Call after the scan has completed. */
    synchronized long[] positions() {
        return positions;
    }

    private void readNext() {
        long group;
        KvQuery.Scan part;
        synchronized (this) {
            group = groups.first() + started++;
            part = new KvQuery.Scan(scan.prefix(), scan.after(), before, scan.limit(), true);
        }
        if (group < groups.end() && !result.isDone()) {
            var unused = reader.apply(group, part)
                    .thenAccept(page -> {
                        merge(group, page);
                        onMerged();
                    })
                    .exceptionally(failure -> {
                        result.completeExceptionally(failure);
                        return null;
                    });
        }
    }

    private synchronized void merge(long group, KvPage page) {
        positions[(int) group - groups.first()] = page.position();
        for (KvPage.Item item : page.items()) {
            items.put(item.key(), item);
            bytes += item.bytes();
        }
        if (page.more()) {
            cutAt(Arrays.copyOf(page.lastKey(), page.lastKey().length + 1));
        }
        while (!items.isEmpty()
                && (items.size() > scan.limit()
                        || bytes > MAX_PAGE_BYTES
                        || Arrays.compareUnsigned(items.lastKey(), before) >= 0)) {
            KvPage.Item dropped = items.pollLastEntry().getValue();
            bytes -= dropped.bytes();
            cutAt(dropped.key());
        }
    }

    private void onMerged() {
        KvPage whole;
        synchronized (this) {
            finished++;
            // Under the lock, so that no late report can shrink the memory of the finished response.
            neededBytes.accept(maxBytes(bytes, groups.size() - finished));
            whole = finished == groups.size() ? new KvPage(List.copyOf(items.values()), more) : null;
        }
        if (whole != null) {
            result.complete(whole);
        } else {
            readNext();
        }
    }

    private void cutAt(byte[] key) {
        more = true;
        before = Arrays.compareUnsigned(key, before) < 0 ? key : before;
    }
}
