/**
 * Internal: the state machines of the map and of the groups with keys. Updates run on the host's apply threads, one at
 * a time for each replica. Lookups may overlap them.
 *
 * <p>Invariant: ownership is stored with the rows, and every command, timer and query checks it. Only {@code Step} and
 * {@code ShardMachine} write the fields of a {@code ShardState}.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.machine;

import org.jspecify.annotations.NullMarked;
