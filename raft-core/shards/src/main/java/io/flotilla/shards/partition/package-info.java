/**
 * Internal: the rows of one routing key, and its hidden rows with their lookup tables. It runs on the thread of the
 * update or the lookup that calls it.
 *
 * <p>Invariant: the lookup tables have exactly one entry for each hidden row of the hashes that the group owns.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.partition;

import org.jspecify.annotations.NullMarked;
