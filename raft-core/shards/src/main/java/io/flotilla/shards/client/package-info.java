/**
 * Internal: routes calls to the owners of their keys. It runs on the caller's thread, in callbacks and in the
 * scheduler's tasks, and never blocks. It needs neither RocksDB nor the server.
 *
 * <p>Invariant: a command goes to another group only after a refusal, or the outcome {@code NOT_APPLIED}.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.client;

import org.jspecify.annotations.NullMarked;
