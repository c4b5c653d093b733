package io.flotilla.logdb.journal;

import io.flotilla.logdb.store.InMemoryOrderedStore;
import io.flotilla.logdb.workload.RandomHistory;
import io.flotilla.logdb.workload.StoreSeeds;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.Tag;

/**
 * The journal against its dumb twin under random appends, overwrites, compactions, removals and reopenings, with
 * batches between them that it must refuse and commits that fail.
 */
@Tag("long")
class JournalProperties {
    private static final int BATCHES = 150;

    /** Compacts all the time, a little at a time. */
    private static final Compactor.Effort EAGER = new Compactor.Effort(0, 3_000);

    /** Compacts now and then, much at a time. */
    private static final Compactor.Effort THOROUGH = new Compactor.Effort(200_000, 1 << 20);

    @Property(tries = 120, shrinking = ShrinkingMode.OFF)
    void eagerlyCompactedJournalIsLikeItsTwin(@ForAll long seed) {
        check(seed, EAGER);
    }

    @Property(tries = 60, shrinking = ShrinkingMode.OFF)
    void thoroughlyCompactedJournalIsLikeItsTwin(@ForAll long seed) {
        check(seed, THOROUGH);
    }

    @Property(tries = 25, shrinking = ShrinkingMode.OFF)
    void hardlyEverCompactedJournalIsLikeItsTwin(@ForAll long seed) {
        check(seed, Compactor.Effort.DEFAULT);
    }

    private static void check(long drawn, Compactor.Effort effort) {
        StoreSeeds.run(JournalProperties.class, drawn, seed -> {
            InMemoryOrderedStore store = new InMemoryOrderedStore();
            RandomHistory history = new RandomHistory(seed, () -> new JournalLogDb(store, effort, () -> {}));
            history.failCommitsOf(store::failNextCommit);
            history.run(BATCHES);
        });
    }
}
