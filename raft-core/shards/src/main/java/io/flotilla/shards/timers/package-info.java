/**
 * Internal: fires the timers of partitions, and expires request ids. It runs on the thread of the update or the
 * preparation that calls it.
 *
 * <p>Invariant: a timer fires only if it is stored, and its deadline is not after the entry's time.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.timers;

import org.jspecify.annotations.NullMarked;
