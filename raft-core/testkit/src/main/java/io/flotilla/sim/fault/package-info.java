/**
 * Internal: the kinds of fault. Each is a class, or a constant in {@code HostFaults}, {@code LinkFaults} or {@code
 * MemberFaults}. {@link io.flotilla.sim.fault.Faults} lists them all.
 */
@NullMarked
package io.flotilla.sim.fault;

import org.jspecify.annotations.NullMarked;
