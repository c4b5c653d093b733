/** Internal: compares the states of a group's replicas. */
@NullMarked
package io.flotilla.host.consistency;

import org.jspecify.annotations.NullMarked;
