/**
 * Schedules of the pure protocol. {@link io.flotilla.schedules.ScheduleRun} drives {@code ProtocolNode}s by a list of
 * actions, which jqwik generates ({@code Schedules}) and shrinks. {@code ScheduleReport} prints a failure. Each rule is
 * a small class of {@code Checks}, and {@code AllChecks} is all of them.
 *
 * <p>{@link io.flotilla.schedules.ChaosRun} draws longer schedules for the same nodes from a seed, also with old
 * messages ({@code MessageReplayBuffer}) and forged ones ({@code Forger}). They do not shrink.
 */
@NullMarked
package io.flotilla.schedules;

import org.jspecify.annotations.NullMarked;
