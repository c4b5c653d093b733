/**
 * Runs the application on a group's leader, and records what it reads and does. Nothing here decides what an entry
 * does: {@link io.flotilla.shards.partition.Replays} checks each recording again. Internal: it can change in any
 * release.
 */
@NullMarked
package io.flotilla.shards.recording;

import org.jspecify.annotations.NullMarked;
