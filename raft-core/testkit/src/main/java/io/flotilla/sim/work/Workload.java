package io.flotilla.sim.work;

import io.flotilla.sim.SeededNumbers;
import io.flotilla.sim.World;

/** Generates the clients' operations. One instance per world. */
public interface Workload {
    /** Returns a client's next operation. */
    Operation next(World world, SeededNumbers numbers);

    /** Returns a harmless command, with which the recovery phase tests that a group accepts writes. */
    Operation probe(World world, long group);

    /** As {@link #probe}, but with a large payload if the workload has one. */
    default Operation large(World world, long group) {
        return probe(world, group);
    }

    /** Returns a linearizable read, with which the recovery phase tests every replica. */
    Operation look(World world, long group);

    /** Called when an operation is sent. */
    default void called(World world, Operation operation) {}

    /** Called when an operation has succeeded or failed. */
    default void ended(World world, Operation operation) {}

    /**
     * Called at the end of the run, to check the clients' history. Returns false if the check was too expensive to
     * finish.
     */
    default boolean finished(World world) {
        return true;
    }
}
