/**
 * The faults that a simulation injects. Each kind is a class, or an entry in {@code HostFaults} or {@code LinkFaults}.
 * {@link io.flotilla.sim.fault.Faults} lists them all.
 */
@NullMarked
package io.flotilla.sim.fault;

import org.jspecify.annotations.NullMarked;
