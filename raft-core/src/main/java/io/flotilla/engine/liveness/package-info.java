/** Internal: replaces the heartbeats of groups by pulses between hosts, and detects lost hosts and lost messages. */
@NullMarked
package io.flotilla.engine.liveness;

import org.jspecify.annotations.NullMarked;
