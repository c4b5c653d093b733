/**
 * The pure protocol under chaos, from seeds: {@link io.flotilla.chaos.ChaosRun} disturbs a group ({@code ChaosGroup})
 * of {@code ProtocolNode}s, also with old messages ({@code MessageReplayBuffer}) and forged ones ({@code Forger}). Each
 * rule is a small class of {@code Checks}, and {@code AllChecks} is all of them.
 *
 * <p>{@link io.flotilla.chaos.ScheduleRun} drives the same nodes by a list of actions, which jqwik generates ({@code
 * Schedules}) and shrinks. {@code ScheduleReport} prints a failure.
 */
@NullMarked
package io.flotilla.chaos;

import org.jspecify.annotations.NullMarked;
