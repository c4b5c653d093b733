package io.flotilla.shards.search;

import io.flotilla.rocksdb.ReadView;
import io.flotilla.shards.MatchPage;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.FindQuery;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.RowKeys;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.partition.HiddenKeys;
import io.flotilla.shards.partition.MustWait;
import io.flotilla.shards.partition.PartitionView;
import io.flotilla.statemachine.DamagedStateException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Answers the pages of listings and searches. A page ends with the range that it starts in. */
public final class KeyScans {
    /** A page of a search ends before it exceeds this, unless its first answer does. */
    private static final int PAGE_BYTES = 512 << 10;

    private static final int MAX_FAILURES = 100;

    private KeyScans() {}

    /** Answers where the next page starts, and the keys. */
    public static byte[] list(ReadView store, ShardState state, byte[] from, int limit) {
        byte[] end = RowKeys.start(state.owned.endOf(RowKeys.hashOf(from)));
        List<byte[]> keys = new ArrayList<>();
        byte[] next = from;
        while (keys.size() < limit && !Arrays.equals(next, end)) {
            byte[] prefix = firstPartition(store, next, end);
            if (prefix != null) {
                keys.add(RowKeys.routingKeyOf(prefix));
            }
            next = prefix == null ? end : after(prefix);
        }
        Wire.Writer out = Opcode.LIST.writer().bytes(next);
        keys.forEach(out::bytes);
        return out.toBytes();
    }

    /**
     * Answers the matches, the hash at which the next page starts, and the keys whose query has failed. A page ends
     * only between hashes, so that its cursor shows no key that the caller may not read.
     *
     * @param maxBytes the largest answer that can be sent
     */
    public static byte[] find(
            ReadView store,
            ShardState state,
            FindQuery query,
            PageLookups lookups,
            Predicate<byte[]> readable,
            int maxBytes) {
        long endHash = state.owned.endOf(query.from());
        Wire.Writer out = Opcode.FIND.writer();
        List<MatchPage.Failure> failures = new ArrayList<>();
        byte[] next = RowKeys.start(query.from());
        Matches matches = new Matches(store, query.term(), RowKeys.start(endHash));
        long lastHash = -1;
        int results = 0;
        for (int visited = 0; ; visited++) {
            byte[] prefix = matches.first(next);
            long hash = prefix == null ? endHash : RowKeys.hashOf(prefix);
            if (prefix == null
                    || (hash != lastHash
                            && (results >= query.limit()
                                    || visited >= ShardLimits.MAX_PAGE_KEYS
                                    || failures.size() >= MAX_FAILURES
                                    || (visited > 0 && lookups.isTimeUp())))) {
                return end(out, hash, failures);
            }
            byte[] key = RowKeys.routingKeyOf(prefix);
            boolean mayRead = readable.test(key.clone());
            try {
                byte[] answer = mayRead ? lookups.lookUp(query, new PartitionView(store, prefix), maxBytes) : null;
                if (answer != null) {
                    if (hash != lastHash
                            && results > 0
                            && (long) out.size() + key.length + answer.length > PAGE_BYTES) {
                        return end(out, hash, failures);
                    }
                    out.flag(true).bytes(key).bytes(answer);
                    results++;
                }
            } catch (DamagedStateException | MustWait e) {
                throw e;
            } catch (Exception | StackOverflowError | OutOfMemoryError e) {
                MatchPage.Failure failure = new MatchPage.Failure(key, Failures.shorten(e.toString()));
                if (!query.reportsFailures()) {
                    throw new IllegalStateException(Failures.describeFailedKey(failure, "findReportingFailures"), e);
                }
                failures.add(failure);
                results++;
            }
            lastHash = hash;
            next = after(prefix);
        }
    }

    private static byte[] end(Wire.Writer out, long next, List<MatchPage.Failure> failures) {
        out.flag(false).number(next);
        failures.forEach(failure -> out.bytes(failure.key()).text(failure.reason()));
        return out.toBytes();
    }

    /** Finds the partitions with a term, in rising order; with an empty term, those that have rows. */
    private static final class Matches {
        private final ReadView store;
        private final byte[] term;
        private final byte[] end;

        // The next prefix in each table of terms, or the end; empty before the first read.
        private byte[] plain = {};
        private byte[] sorted = {};

        Matches(ReadView store, byte[] term, byte[] end) {
            this.store = store;
            this.term = term;
            this.end = end;
        }

        /** Returns the prefix of the first partition from this key on. */
        byte @Nullable [] first(byte[] from) {
            if (term.length == 0) {
                return firstPartition(store, from, end);
            }
            plain = advance(HiddenKeys.TERMS, plain, from);
            sorted = advance(HiddenKeys.SORTED_TERMS, sorted, from);
            byte[] first = Arrays.compareUnsigned(plain, sorted) < 0 ? plain : sorted;
            return Arrays.equals(first, end) ? null : first;
        }

        private byte[] advance(byte table, byte[] known, byte[] from) {
            if (Arrays.compareUnsigned(known, from) >= 0) {
                return known;
            }
            List<ReadView.Entry> found =
                    store.scan(HiddenKeys.termEntry(table, term, from), HiddenKeys.termEntry(table, term, end), 1);
            return found.isEmpty()
                    ? end
                    : HiddenKeys.positionOfTermEntry(found.get(0).key());
        }
    }

    private static byte @Nullable [] firstPartition(ReadView store, byte[] from, byte[] to) {
        for (List<ReadView.Entry> found = store.scan(from, to, 1); !found.isEmpty(); ) {
            byte[] row = found.get(0).key();
            if (!HiddenKeys.isHidden(row)) {
                return RowKeys.prefix(RowKeys.hashOf(row), RowKeys.routingKeyOf(row));
            }
            found = store.scan(HiddenKeys.afterHidden(RowKeys.hashOf(row)), to, 1);
        }
        return null;
    }

    private static byte[] after(byte[] prefix) {
        byte[] end = Objects.requireNonNull(ReadView.prefixEnd(prefix));
        // A carry into the hash leaves a short key, which stands for the start of that hash or of none.
        return RowKeys.hasHash(end) || end[0] != prefix[0] ? end : Arrays.copyOf(end, RowKeys.START_BYTES);
    }
}
