/** Internal: builds a host from the engine, the host services and placement. */
@NullMarked
package io.flotilla.host.assembly;

import org.jspecify.annotations.NullMarked;
