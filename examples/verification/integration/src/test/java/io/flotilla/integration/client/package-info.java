/** A {@link io.flotilla.ClusterClient} and its servers on real sockets and threads. */
@NullMarked
package io.flotilla.integration.client;

import org.jspecify.annotations.NullMarked;
