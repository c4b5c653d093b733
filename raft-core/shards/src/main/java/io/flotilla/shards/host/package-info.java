/**
 * Internal: connects the shards to a host: the checks of clients' requests, health, and the tasks of each replica. The
 * checks run on the gateway's threads, and health on any thread; nothing blocks.
 *
 * <p>Invariant: no client can send a step of a move, or any other internal command.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.host;

import org.jspecify.annotations.NullMarked;
