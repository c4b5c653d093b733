/** Internal: applies committed entry blocks to the user's state machine and collects the results for callers. */
@NullMarked
package io.flotilla.rsm;

import org.jspecify.annotations.NullMarked;
