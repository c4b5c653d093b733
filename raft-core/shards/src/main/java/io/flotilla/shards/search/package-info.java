/**
 * Internal: reads pages of keys: listings, and searches of the index. It runs on the thread of the lookup that calls
 * it.
 *
 * <p>Invariant: a page has only keys of the hashes that the group owns, and changes no row.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.search;

import org.jspecify.annotations.NullMarked;
