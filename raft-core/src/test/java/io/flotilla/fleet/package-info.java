/** Directed tests of sessions, group life cycle, routing, drain, leases and witnesses, through the public API. */
@NullMarked
package io.flotilla.fleet;

import org.jspecify.annotations.NullMarked;
