package io.flotilla.sim.liveness;

import io.flotilla.sim.World;

/**
 * One disturbance in the recovery phase, with checks of its effects. It leaves the world healthy again.
 * {@link LivenessScenarios} lists all of them.
 */
interface LivenessScenario {
    /** Runs the disturbance and its checks. Does nothing if it does not fit the world. */
    void run(World world, Liveness phase);
}
