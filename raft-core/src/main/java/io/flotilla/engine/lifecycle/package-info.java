/** How replicas enter and leave a step worker, and the requests that wait for them meanwhile. */
@NullMarked
package io.flotilla.engine.lifecycle;

import org.jspecify.annotations.NullMarked;
