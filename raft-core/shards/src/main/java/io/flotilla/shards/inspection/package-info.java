/**
 * Internal: answers an operator's queries about a key or a backlog. It runs on the thread of the lookup that calls it.
 *
 * <p>Invariant: nothing here changes a row.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.inspection;

import org.jspecify.annotations.NullMarked;
