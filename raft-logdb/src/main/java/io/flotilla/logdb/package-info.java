/**
 * API: the durable log store: one journal for all groups, kept in LMDB behind a write-ahead log (WAL). Applications
 * need only {@link io.flotilla.logdb.LmdbLogDb}. The other public classes help state machines that use LMDB themselves.
 *
 * <p>This package does all file and LMDB access. It combines the internal packages {@code journal} and {@code wal},
 * which share only {@code store}. A store has one writer and any number of readers. See {@code FORMAT.md} for the
 * format.
 */
@NullMarked
package io.flotilla.logdb;

import org.jspecify.annotations.NullMarked;
