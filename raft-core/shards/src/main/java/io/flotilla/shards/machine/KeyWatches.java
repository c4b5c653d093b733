package io.flotilla.shards.machine;

import io.flotilla.model.internal.AwaitedChange;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Notes the changes of the keys for which queries wait, so that no other write runs those queries again. One thread
 * applies entries, while any may watch.
 */
final class KeyWatches {
    private static final class Watch {
        /** The entries up to this one may have been applied before the watch existed. */
        volatile long sinceIndex = Long.MAX_VALUE;

        volatile long changedIndex;
        /** Guarded by its entry in the map. */
        int queries;
    }

    /** By hash. */
    private final Map<Long, Watch> watches = new ConcurrentHashMap<>();

    /** It is set before an entry looks for watches, and a new watch reads it after it has become visible. */
    private volatile long applyingIndex;

    private volatile long lastStepIndex;

    void onEntry(long index) {
        applyingIndex = index;
    }

    /** The present entry may move or hold any key. */
    void onStep() {
        lastStepIndex = applyingIndex;
    }

    void onChange(long hash) {
        Watch watch = watches.get(hash);
        if (watch != null) {
            watch.changedIndex = applyingIndex;
        }
    }

    AwaitedChange watch(long hash) {
        Watch watch = watches.compute(hash, (_, known) -> {
            Watch used = known == null ? new Watch() : known;
            used.queries++;
            return used;
        });
        if (watch.sinceIndex == Long.MAX_VALUE) {
            watch.sinceIndex = applyingIndex;
        }
        return new AwaitedChange() {
            @Override
            public boolean mayHaveHappenedAfter(long index) {
                return Math.max(lastStepIndex, Math.max(watch.sinceIndex, watch.changedIndex)) > index;
            }

            @Override
            public void release() {
                watches.computeIfPresent(hash, (_, known) -> --known.queries == 0 ? null : known);
            }
        };
    }
}
