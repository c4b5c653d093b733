/**
 * Internal: the journal that stores the Raft logs of all groups as chunks in an ordered store, with its in-memory
 * index, compaction and recovery. Start at {@code Journal}.
 */
@NullMarked
package io.flotilla.logdb.journal;

import org.jspecify.annotations.NullMarked;
