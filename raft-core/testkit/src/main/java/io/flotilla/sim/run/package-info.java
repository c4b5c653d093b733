/**
 * Internal: runs of the simulator: fixed seeds and campaigns, the minimization of failures, and canaries that test the
 * checkers.
 */
@NullMarked
package io.flotilla.sim.run;

import org.jspecify.annotations.NullMarked;
