package io.flotilla.rocksdb;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.LongFunction;

/** Runs the background write-backs and syncs only when the test says so. Used by one thread. */
final class DeferredTasks implements Executor {
    final List<Runnable> queued = new ArrayList<>();

    RowBudget budget(long bytes, LongFunction<RecentRows> recentRows) {
        return new RowBudget(bytes, recentRows, BloomBits::new, this, this);
    }

    @Override
    public void execute(Runnable task) {
        queued.add(task);
    }

    void runAll() {
        while (!queued.isEmpty()) {
            queued.remove(0).run();
        }
    }

    /** Runs a random task, in one call of eight. */
    void maybeRunOne(SplittableRandom random) {
        if (!queued.isEmpty() && random.nextInt(8) == 0) {
            queued.remove(random.nextInt(queued.size())).run();
        }
    }
}
