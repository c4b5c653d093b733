/**
 * The recovery phase that follows fault injection ({@link io.flotilla.sim.peace.Liveness}), and its liveness
 * scenarios, one per class.
 */
@NullMarked
package io.flotilla.sim.peace;

import org.jspecify.annotations.NullMarked;
