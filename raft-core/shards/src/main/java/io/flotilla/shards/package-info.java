/**
 * Routes commands by key, and changes the number of groups online. Write a {@link io.flotilla.shards.PartitionMachine},
 * run it with {@link io.flotilla.shards.ShardServer}, and call it with {@link io.flotilla.shards.Shards}.
 *
 * @since 0.7
 */
@NullMarked
package io.flotilla.shards;

import org.jspecify.annotations.NullMarked;
