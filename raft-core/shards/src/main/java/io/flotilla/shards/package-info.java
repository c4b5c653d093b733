/**
 * API: routes commands by key, and changes the number of groups online. Write a {@link
 * io.flotilla.shards.PartitionMachine}, run it with {@link io.flotilla.shards.ShardServer}, and call it with {@link
 * io.flotilla.shards.Shards}.
 *
 * <p>The subpackages are internal. Each uses only those after it: {@code operator}, {@code host}, {@code move},
 * {@code repair}, {@code events}, {@code messages}, {@code machine}, {@code recording}, {@code inspection},
 * {@code search}, {@code mailbox}, {@code timers}, {@code partition}, {@code client}, {@code format}. A client needs
 * neither RocksDB nor the server.
 */
@NullMarked
package io.flotilla.shards;

import org.jspecify.annotations.NullMarked;
