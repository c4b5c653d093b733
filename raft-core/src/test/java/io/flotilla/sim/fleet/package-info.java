/**
 * Simulates a fleet of hosts that is being operated: groups are created, moved and destroyed while faults occur.
 * {@link io.flotilla.sim.fleet.FleetSimulation} runs one seed. The hosts are driven through the public API, and
 * observed through it, their log stores and their state machines.
 *
 * <p>To add an operation or a fault, add an {@code Action}, its method, and its line in {@code Generator}. To add an
 * invariant, add its sentence to {@link io.flotilla.sim.check.Invariant} and check it where the fact is observed.
 *
 * <p>Everything runs in one thread. A call that blocks, such as {@code close} or a slow restore, runs further events
 * inside itself. Faults therefore end at a set time, and never wait for the code that started them.
 */
@NullMarked
package io.flotilla.sim.fleet;

import org.jspecify.annotations.NullMarked;
