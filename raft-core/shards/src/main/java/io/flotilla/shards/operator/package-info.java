/** Internal: the tool's calls that look inside keys and queues. They run as the calls of {@code Shards} do. */
@NullMarked
package io.flotilla.shards.operator;

import org.jspecify.annotations.NullMarked;
