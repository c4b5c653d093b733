/** Internal: the basic parts of a step worker: its replicas, timers, queues and events. */
@NullMarked
package io.flotilla.engine.worker;

import org.jspecify.annotations.NullMarked;
