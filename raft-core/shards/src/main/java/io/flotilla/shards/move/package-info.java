/**
 * Internal: moves keys between groups, and suspends the moves for a backup. The drivers run on leaders, in the
 * scheduler's tasks and in callbacks, and never block.
 *
 * <p>Invariant: a driver keeps only hints. All progress is in the groups, so a former leader's round does no harm.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.move;

import org.jspecify.annotations.NullMarked;
