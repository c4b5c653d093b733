/** API: automatic placement of replicas and leaders. Start with {@link io.flotilla.placement.Placement}. */
@NullMarked
package io.flotilla.placement;

import org.jspecify.annotations.NullMarked;
