/**
 * Internal: runs the application on a group's leader, and records what it reads and does. Preparing runs in the
 * replica's apply task. A slow handler keeps that thread, and a watchdog in the scheduler's tasks ends its batch.
 *
 * <p>Invariant: nothing here decides what an entry does. {@link io.flotilla.shards.partition.Replays} checks each
 * recording again.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.recording;

import org.jspecify.annotations.NullMarked;
