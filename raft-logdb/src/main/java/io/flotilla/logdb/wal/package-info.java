/** Internal: a write-ahead log (WAL) in front of an ordered store. Start at {@code WalStore}. */
@NullMarked
package io.flotilla.logdb.wal;

import org.jspecify.annotations.NullMarked;
