/** Internal: starts, records, stops and deletes a host's replicas. */
@NullMarked
package io.flotilla.host.replicas;

import org.jspecify.annotations.NullMarked;
