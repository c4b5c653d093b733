/**
 * Internal: the transactional ordered map below the journal and the WAL, and the byte layout that they share.
 */
@NullMarked
package io.flotilla.logdb.store;

import org.jspecify.annotations.NullMarked;
