/**
 * API: a deterministic simulator. It runs production NodeHosts on one thread, with virtual time, network and disks,
 * from one seed. {@link io.flotilla.sim.Simulation} runs a {@link io.flotilla.sim.Scenario} in a {@link
 * io.flotilla.sim.World}.
 *
 * <p>To add a fault, add a class in {@code io.flotilla.sim.fault} and list it in {@code Faults}. To add an invariant,
 * add a constant in {@code Invariant} and a class in {@code io.flotilla.sim.check}, and list that in {@code Checkers}.
 * To add a check to the recovery phase, add a {@code LivenessScenario} and list it in {@code LivenessScenarios}. To
 * add a workload, add a class in {@code io.flotilla.sim.work}, pass it in a {@link io.flotilla.sim.Setup}, and run it
 * with {@link io.flotilla.sim.Seeds}.
 *
 * <p>A fault's class implements {@code FaultKind}. An invariant's class implements the {@code Checker} interfaces for
 * the events that it needs.
 *
 * <p>A test that scripts its own faults and checks uses a {@link io.flotilla.sim.Stage}.
 */
@NullMarked
package io.flotilla.sim;

import org.jspecify.annotations.NullMarked;
