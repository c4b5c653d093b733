/** Internal: periodic checks of each running host's status, by a simulated operator. */
@NullMarked
package io.flotilla.sim.watch;

import org.jspecify.annotations.NullMarked;
