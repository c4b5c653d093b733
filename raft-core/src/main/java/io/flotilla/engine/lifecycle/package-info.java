/** Internal: starting and stopping replicas on a step worker, and deferring requests until the replicas are ready. */
@NullMarked
package io.flotilla.engine.lifecycle;

import org.jspecify.annotations.NullMarked;
