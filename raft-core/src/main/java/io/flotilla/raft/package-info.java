/**
 * Internal: the Raft protocol for one replica, as a deterministic component that turns inputs into an {@code Update}.
 * It has no threads, locks, clock, files, logger or random source of its own.
 */
@NullMarked
package io.flotilla.raft;

import org.jspecify.annotations.NullMarked;
