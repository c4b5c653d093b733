package io.flotilla.sim.check;

import org.agrona.collections.Long2ObjectHashMap;

/** One hash for each index and term of a group's entries. Consecutive entries share a page, to save memory. */
final class EntryHashes {
    private static final int PAGE_ENTRIES = 16;

    private final Long2ObjectHashMap<long[]> pages = new Long2ObjectHashMap<>();

    /** Returns 0 if the entry has no hash. */
    long get(long index, long term) {
        long[] page = pages.get(pageKey(index, term));
        return page == null ? 0 : page[(int) (index % PAGE_ENTRIES)];
    }

    /** Records a hash unless the entry has one, and returns the recorded one. */
    long record(long index, long term, long hash) {
        long[] page = pages.computeIfAbsent(pageKey(index, term), (long key) -> new long[PAGE_ENTRIES]);
        int slot = (int) (index % PAGE_ENTRIES);
        if (page[slot] == 0) {
            page[slot] = hash;
        }
        return page[slot];
    }

    private static long pageKey(long index, long term) {
        return Chain.mix(Chain.mix(1, term), index / PAGE_ENTRIES);
    }
}
