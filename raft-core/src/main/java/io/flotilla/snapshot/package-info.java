/**
 * Internal: snapshot files. Each holds a state machine's state at one index, the membership at that index, and any
 * files that the state machine added. {@link io.flotilla.snapshot.SnapshotWriter} documents the format. Snapshots are
 * stored through the given {@link io.flotilla.spi.SnapshotStorage}.
 */
@NullMarked
package io.flotilla.snapshot;

import org.jspecify.annotations.NullMarked;
