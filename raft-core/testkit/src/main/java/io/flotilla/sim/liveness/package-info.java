/**
 * Internal: the recovery phase that follows fault injection ({@link io.flotilla.sim.liveness.Liveness}), and its
 * liveness scenarios, one per class.
 */
@NullMarked
package io.flotilla.sim.liveness;

import org.jspecify.annotations.NullMarked;
