/** Tests of snapshots, their transfer, and log compaction. */
@NullMarked
package io.flotilla.fleet.snapshots;

import org.jspecify.annotations.NullMarked;
