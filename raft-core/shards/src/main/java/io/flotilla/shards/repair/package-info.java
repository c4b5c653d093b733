/**
 * Internal: restores one owner for each hash after a quorum repair or a restore, and enables a group's features. It
 * runs on leaders, in the scheduler's tasks and in callbacks, and never blocks.
 *
 * <p>Invariant: the group that serves a hash has the highest rank of all that have held it; see {@link
 * io.flotilla.shards.repair.Reconciliation}.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.repair;

import org.jspecify.annotations.NullMarked;
