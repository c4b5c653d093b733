/**
 * API: the invariant checkers. {@link io.flotilla.sim.check.Invariant} lists the invariants, and {@link
 * io.flotilla.sim.check.Checkers} has a class for most of them.
 */
@NullMarked
package io.flotilla.sim.check;

import org.jspecify.annotations.NullMarked;
