/** Internal: taking, sending, fetching and installing snapshots. */
@NullMarked
package io.flotilla.engine.snapshot;

import org.jspecify.annotations.NullMarked;
