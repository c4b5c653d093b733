/** Internal: the parts of {@link io.flotilla.NodeHost} that accept requests, start replicas and report health. */
@NullMarked
package io.flotilla.host;

import org.jspecify.annotations.NullMarked;
