/**
 * Internal: the engine's uniform interface to state machines, with one adapter per kind that enforces its threading
 * rules.
 *
 * <p>Close waits for running calls, except for lookups of the concurrent and on-disk kinds, whose contracts allow the
 * overlap. Later calls throw {@link java.lang.IllegalStateException}.
 */
@NullMarked
package io.flotilla.statemachine.managed;

import org.jspecify.annotations.NullMarked;
