package io.flotilla.rocksdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Remembers the empty start of forward scans, so that the head of a queue is found without passing all its deleted
 * keys again. It changes the cost of a scan, and never the result. Thread safe. Arrays are shared, and never modified.
 *
 * <p><b>Versions.</b> A snapshot's version rises with each batch that it includes. The one open batch has the number
 * after that of the newest snapshot.
 *
 * <p><b>Invariant.</b> A <em>claim</em> {@code (start, version, end)} says that no view of that version or a later one
 * has a key in {@code [start, end)}. That includes the open batch, with its writes so far.
 *
 * <ol>
 *   <li>Only a put can break a claim. {@link #beforePut} shortens the claims that cover its key before any view can
 *       see the key. No claim reaches beyond the next start, so all of them belong to one start.
 *   <li>An older snapshot may still have the deleted keys, so {@link #skip} ignores claims of later versions.
 *   <li>A scan proves a range empty only in its own view, and later views differ by later puts. If such a put came
 *       before the {@link Search} began, the search claims nothing. If it comes during the search, it lowers the
 *       search's limit. After the search, rule 1 applies. One lock orders these events.
 *   <li>A claim of the open batch may rest on its uncommitted deletes. By rule 2, no snapshot uses it before the
 *       commit. If the batch undoes writes or is abandoned, {@link #forget} drops the claims of its version. Earlier
 *       claims rest on none of its deletes.
 *   <li>A failed search claims nothing. Nothing is stored, so an opened database has no claims. Dropping or shortening
 *       a claim is always safe.
 * </ol>
 */
final class EmptyStarts {
    static final int MAX_STARTS = 1024;
    /** The older claims serve lookups that are a few batches behind. */
    private static final int MAX_CLAIMS_PER_START = 8;

    private static final int MAX_KEY_BYTES = 256;

    private static final class Claims {
        final NavigableMap<Long, byte[]> endByVersion = new TreeMap<>();
        long lastUse;

        byte[] reach(byte[] position, long version) {
            Map.Entry<Long, byte[]> claim = endByVersion.floorEntry(version);
            return claim != null && Keys.isBefore(position, claim.getValue()) ? claim.getValue() : position;
        }
    }

    /** One scan's search for its first key. */
    final class Search implements AutoCloseable {
        private final byte[] from;
        private final long version;
        /** No later version has put a key in {@code [from, limit)}. */
        private byte[] limit;

        private Search(byte[] from, byte[] limit, long version) {
            this.from = from;
            this.limit = limit;
            this.version = version;
        }

        /** Reports that the view has no key in {@code [from, end)}. */
        void emptyUntil(byte[] end) {
            synchronized (EmptyStarts.this) {
                claim(from, bounded(Keys.min(end, limit)), version);
            }
        }

        @Override
        public void close() {
            synchronized (EmptyStarts.this) {
                searches.remove(this);
            }
        }
    }

    private final NavigableMap<byte[], Claims> starts = new TreeMap<>(Arrays::compareUnsigned);
    private final List<Search> searches = new ArrayList<>();
    private long lastPutVersion;
    private long useCount;

    synchronized boolean isKnown(byte[] from) {
        return starts.containsKey(from);
    }

    /** Returns a position such that a view of {@code version} has no key in {@code [from, position)}. */
    synchronized byte[] skip(byte[] from, long version) {
        byte[] position = from;
        for (var start = starts.floorEntry(position); start != null; start = starts.floorEntry(position)) {
            start.getValue().lastUse = ++useCount;
            byte[] end = start.getValue().reach(position, version);
            if (!Keys.isBefore(position, end)) {
                break;
            }
            position = end;
        }
        return position;
    }

    synchronized Search search(byte[] from, byte[] to, long version) {
        Search search = new Search(from, lastPutVersion > version ? from : to, version);
        searches.add(search);
        return search;
    }

    synchronized void beforePut(byte[] key, long version) {
        lastPutVersion = version;
        endClaimsAt(key);
        for (int i = 0; i < searches.size(); i++) {
            Search search = searches.get(i);
            if (!Keys.isBefore(key, search.from)) {
                search.limit = Keys.min(search.limit, key);
            }
        }
    }

    synchronized void forget(long version) {
        starts.values().forEach(claims -> claims.endByVersion.remove(version));
    }

    private void endClaimsAt(byte[] key) {
        Map.Entry<byte[], Claims> start = starts.floorEntry(key);
        if (start != null) {
            start.getValue().endByVersion.replaceAll((version, end) -> Keys.min(end, bounded(key)));
        }
    }

    private void claim(byte[] from, byte[] end, long version) {
        if (from.length > MAX_KEY_BYTES || !Keys.isBefore(from, end)) {
            return;
        }
        if (!starts.containsKey(from)) {
            addStart(from);
        }
        starts.subMap(from, end).forEach((start, claims) -> {
            byte[] ownEnd = Keys.min(end, Objects.requireNonNullElse(starts.higherKey(start), end));
            claims.lastUse = ++useCount;
            if (Keys.isBefore(claims.reach(start, version), ownEnd)) {
                claims.endByVersion.put(version, ownEnd);
            }
            if (claims.endByVersion.size() > MAX_CLAIMS_PER_START) {
                claims.endByVersion.pollFirstEntry();
            }
        });
    }

    private void addStart(byte[] from) {
        if (starts.size() == MAX_STARTS) {
            starts.values()
                    .remove(Collections.min(starts.values(), Comparator.comparingLong(claims -> claims.lastUse)));
        }
        endClaimsAt(from);
        starts.put(from, new Claims());
    }

    /** Limits the memory of a claim. A prefix is never above its key, so this can only shorten the claim. */
    private static byte[] bounded(byte[] end) {
        return end.length > MAX_KEY_BYTES ? Arrays.copyOf(end, MAX_KEY_BYTES) : end;
    }
}
