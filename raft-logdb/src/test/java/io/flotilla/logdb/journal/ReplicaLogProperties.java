package io.flotilla.logdb.journal;

import io.flotilla.logdb.workload.StoreSeeds;
import io.flotilla.model.ReplicaKey;
import io.flotilla.testkit.AllocationMeter;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/**
 * The places of a log's blocks against a plain list, while blocks come at the end and go at both ends. They cost memory
 * for those that are there.
 */
class ReplicaLogProperties {
    private static final int STEPS = 60_000;

    /** Bytes allocated, for each block that a log had at once. */
    private static final int FACTOR = 200;

    @Property(tries = 20, shrinking = ShrinkingMode.OFF)
    void blocksAreWhereTheyWereAddedAndCostNothingWhenTheyAreGone(@ForAll long drawn) {
        StoreSeeds.run(ReplicaLogProperties.class, drawn, seed -> {
            int most = 2 + new Random(seed).nextInt(200);
            AllocationMeter.bounded(most, FACTOR, () -> live(new Random(seed), most));
        });
    }

    private static void live(Random random, int most) {
        ReplicaLog log = new ReplicaLog(new ReplicaKey(1, 1));
        long[] firsts = new long[most];
        long next = 1;
        int head = 0;
        int count = 0;
        for (int i = 0; i < STEPS; i++) {
            if (count <= 1 || (count < most && random.nextBoolean())) {
                next += 1 + random.nextInt(9);
                log.add(next, next + 1, (int) next, 5);
                firsts[(head + count++) % most] = next;
            } else if (random.nextInt(4) != 0) {
                log.dropFirst();
                head = (head + 1) % most;
                count--;
            } else {
                log.dropLast();
                count--;
            }
            int block = random.nextInt(count);
            long first = firsts[(head + block) % most];
            if (log.first(block) != first || log.blockAt(first, first + 1, (int) first) != block) {
                throw new AssertionError("block " + block + " of " + count + " must begin at " + first);
            }
        }
    }
}
