/** Tests of {@link io.flotilla.ClusterClient}, and of the servers' side of its connections. */
@NullMarked
package io.flotilla.fleet.clients;

import org.jspecify.annotations.NullMarked;
