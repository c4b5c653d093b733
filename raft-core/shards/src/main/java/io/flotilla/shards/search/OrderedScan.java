package io.flotilla.shards.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.SearchAnswer;
import io.flotilla.shards.format.SearchQuery;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.SortPositions;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.MustWait;
import io.flotilla.shards.partition.PartitionView;
import io.flotilla.statemachine.DamagedStateException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Answers one group's part of an ordered search. Its cost grows with the entries scanned, and not with the number of
 * keys that have the term.
 */
public final class OrderedScan {
    /** An answer ends before it exceeds this, unless its first result does. A client waits for many groups at once. */
    private static final int PAGE_BYTES = 128 << 10;

    /** The most entries that one scan visits, including those of keys that the caller may not read. */
    static final int MAX_ENTRIES = 100_000;

    private static final int ENTRIES_PER_READ = 256;
    private static final byte[] NOTHING = {};

    private final ReadView store;
    private final SearchQuery query;
    private final Ranges served;
    private final PageLookups page;
    private final Predicate<byte[]> readable;

    /** The byte budget for all results of one answer. */
    private final int maxBytes;

    private final List<SearchAnswer.Hit> hits = new ArrayList<>();
    private byte[] reached = NOTHING;
    private boolean stopped;
    private int entries;
    private int lookups;
    private long bytes;

    private OrderedScan(
            ReadView store,
            ShardState state,
            SearchQuery query,
            PageLookups page,
            Predicate<byte[]> readable,
            int maxBytes) {
        this.store = store;
        this.query = query;
        this.served = state.owned.merge(query.hashes(), (owned, wanted) -> wanted == Ranges.IN ? owned : Ranges.NONE);
        this.page = page;
        this.readable = readable;
        this.maxBytes =
                maxBytes - new SearchAnswer(served, List.of(), NOTHING).encode().length - 2 * SortPositions.MAX_BYTES;
    }

    /**
     * Returns a {@link SearchAnswer} or an error, in its envelope.
     *
     * @param maxBytes the largest answer that can be sent
     */
    public static byte @Nullable [] run(
            ReadView store,
            ShardState state,
            SearchQuery query,
            PageLookups page,
            Predicate<byte[]> readable,
            int maxBytes) {
        OrderedScan scan = new OrderedScan(store, state, query, page, readable, maxBytes);
        scan.scan(query.descending());
        scan.scan(!query.descending());
        if (scan.stopped && scan.reached.length == 0) {
            return Envelope.error(
                    "the search has passed " + MAX_ENTRIES
                            + " keys that this client may not read, and a cursor would reveal one; narrow its range, or give each tenant its own terms");
        }
        return Envelope.answer(
                new SearchAnswer(scan.served, scan.hits, scan.stopped ? scan.reached : NOTHING).encode());
    }

    /** Visits the terms that have a sort key, or else those without one, which all sort before them. */
    private void scan(boolean withSortKeys) {
        byte table = withSortKeys ? HiddenKeys.ORDER : HiddenKeys.TERMS;
        byte[] from =
                HiddenKeys.termEntry(table, query.find().term(), withSortKeys ? query.low() : prefixBound(query.low()));
        byte[] to = HiddenKeys.termEntry(
                table, query.find().term(), withSortKeys ? query.high() : prefixBound(query.high()));
        int limit = Math.min(query.find().limit() + 1, ENTRIES_PER_READ);
        while (!stopped && Arrays.compareUnsigned(from, to) < 0) {
            List<byte[]> found = read(from, to, limit);
            for (int i = 0; i < found.size() && !stopped; i++) {
                byte[] rest = HiddenKeys.positionOfTermEntry(found.get(i));
                stopped = !visit(withSortKeys ? rest : SortPositions.of(NOTHING, rest));
            }
            if (found.size() < limit) {
                return;
            }
            byte[] last = found.get(limit - 1);
            from = query.descending() ? from : Arrays.copyOf(last, last.length + 1);
            to = query.descending() ? last : to;
            limit = Math.min(2 * limit, ENTRIES_PER_READ);
        }
    }

    /** No cursor may be open while the application runs, because a query that hangs loses its snapshot. */
    private List<byte[]> read(byte[] from, byte[] to, int limit) {
        List<byte[]> found = new ArrayList<>();
        ReadView.Visitor visitor = (entry, empty) -> found.add(entry) && found.size() < limit;
        if (query.descending()) {
            store.scanBackward(from, to, visitor);
        } else {
            store.scan(from, to, visitor);
        }
        return found;
    }

    /** Turns a bound of positions into one of the prefixes of keys without a sort key. */
    private static byte[] prefixBound(byte[] bound) {
        int start = Math.min(bound.length, 2);
        return Arrays.equals(bound, 0, start, new byte[start], 0, start)
                ? Arrays.copyOfRange(bound, start, bound.length)
                : RowKeys.start(Ranges.END);
    }

    /** Returns false, and leaves the entry to the next scan, if the answer is full or its time is up. */
    private boolean visit(byte[] position) {
        if (hits.size() >= query.find().limit() || lookups >= ShardLimits.MAX_PAGE_KEYS || ++entries > MAX_ENTRIES) {
            return false;
        }
        if (reached.length > 0 && page.isTimeUp()) { // without a position, the next scan would start here again
            return false;
        }
        byte[] prefix = SortPositions.prefixOf(position);
        if (!readable.test(RowKeys.routingKeyOf(prefix))) {
            return true;
        }
        SearchAnswer.Hit hit = served.at(RowKeys.hashOf(prefix)) == Ranges.IN ? lookUp(position, prefix) : null;
        if (hit != null) {
            if (!hits.isEmpty() && bytes + hit.size() > Math.min(PAGE_BYTES, maxBytes)) {
                return false;
            }
            hits.add(hit);
            bytes += hit.size();
        }
        reached = position;
        return true;
    }

    private SearchAnswer.@Nullable Hit lookUp(byte[] position, byte[] prefix) {
        lookups++;
        try {
            byte[] answer = page.lookUp(query.find(), new PartitionView(store, prefix), maxBytes);
            return answer == null ? null : new SearchAnswer.Hit(position, false, answer);
        } catch (DamagedStateException | MustWait e) {
            throw e;
        } catch (Exception | StackOverflowError | OutOfMemoryError e) {
            return new SearchAnswer.Hit(
                    position, true, Failures.shorten(e.toString()).getBytes(UTF_8));
        }
    }
}
