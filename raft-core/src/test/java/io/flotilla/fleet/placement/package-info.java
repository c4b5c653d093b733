/** Tests of the placement of replicas and leaders. */
@NullMarked
package io.flotilla.fleet.placement;

import org.jspecify.annotations.NullMarked;
