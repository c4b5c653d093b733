/** Internal: the caller's side of named groups, and the services that a host offers for them. */
@NullMarked
package io.flotilla.host.names;

import org.jspecify.annotations.NullMarked;
