/** Internal: runs {@link io.flotilla.placement.Placement} on a host. */
@NullMarked
package io.flotilla.host.placement;

import org.jspecify.annotations.NullMarked;
