/** Internal: forwarding requests to a group's leader, with or without a local replica. */
@NullMarked
package io.flotilla.engine.routing;

import org.jspecify.annotations.NullMarked;
