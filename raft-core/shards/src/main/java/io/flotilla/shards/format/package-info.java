/**
 * Internal: the stored and transmitted formats, and the limits and failures that all parts share. It has no thread of
 * its own; each reader decodes its own copy of a mutable value.
 *
 * <p>Invariant: released bytes keep their meaning. {@code ShardFormatsTest} pins them.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.format;

import org.jspecify.annotations.NullMarked;
