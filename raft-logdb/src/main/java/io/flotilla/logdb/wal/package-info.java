/**
 * Internal: a write-ahead log (WAL) in front of an ordered store. Its files are called commit files in the code.
 * Start at {@code WalStore}.
 */
@NullMarked
package io.flotilla.logdb.wal;

import org.jspecify.annotations.NullMarked;
