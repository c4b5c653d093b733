/** Runs {@link io.flotilla.placement.Placement} on a host. Internal. */
@NullMarked
package io.flotilla.host.placement;

import org.jspecify.annotations.NullMarked;
