/**
 * Internal: delivers stored events to the application's sink. The relay runs on leaders, in the scheduler's tasks and
 * in callbacks. Only the sink's own threads may block.
 *
 * <p>Invariant: an event is deleted only after the sink has accepted it.
 *
 * <p>Internal: this package can change in any release.
 */
@NullMarked
package io.flotilla.shards.events;

import org.jspecify.annotations.NullMarked;
