package io.flotilla.logdb.workload;

import io.flotilla.sim.run.Replay;

/** Runs a log store property with seeds; a failing seed is reported with the command that replays it. */
public final class StoreSeeds {
    /** The check to run for a seed. */
    public interface Trial {
        void run(long seed) throws Exception;
    }

    private StoreSeeds() {}

    /** Tries {@code drawn}, or the seed that the command line names with {@code -Dflotilla.logdb.seed=N}. */
    public static void run(Class<?> property, long drawn, Trial trial) {
        long seed = Long.getLong("flotilla.logdb.seed", drawn);
        try {
            trial.run(seed);
        } catch (Exception | AssertionError e) {
            String command = Replay.command("raft-logdb", property.getSimpleName()) + " -Dflotilla.logdb.seed=" + seed;
            throw new AssertionError(e + "\n  again: " + command, e);
        }
    }
}
