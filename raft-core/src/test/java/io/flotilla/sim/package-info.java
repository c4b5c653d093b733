/**
 * The whole system in one thread: NodeHosts that ship, on virtual time, network and disk, from one seed. {@link io.flotilla.sim.Simulation} runs a
 * {@link io.flotilla.sim.Scenario}; {@link io.flotilla.sim.World} is what happens in between.
 *
 * <p>To add a fault: a class in {@code io.flotilla.sim.fault} and its line in {@code Faults}. To add an invariant: its sentence in {@code Invariant}, a class in {@code
 * io.flotilla.sim.check} and its line in {@code Checkers}. To add what must hold in peace when something happens: a {@code Trial} and its line in
 * {@code Trials}. To add a workload: a class in {@code io.flotilla.sim.work}, put in by a
 * {@link io.flotilla.sim.Setup}; {@link io.flotilla.sim.Seeds} runs it.
 *
 * <p>{@link io.flotilla.sim.fleet.FleetSimulation} covers placement and the life cycle of groups.
 *
 * <p>A test that wants to say itself what happens, and judges it, puts its hosts on a {@link io.flotilla.sim.Stage}.
 */
@NullMarked
package io.flotilla.sim;

import org.jspecify.annotations.NullMarked;
