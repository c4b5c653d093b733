/**
 * The pure protocol under chaos, from seeds: {@link io.flotilla.chaos.ChaosRun} disturbs a group ({@code ChaosGroup})
 * of {@code ProtocolNode}s, also with old messages ({@code MessageReplayBuffer}) and forged ones ({@code Forger}). Each
 * rule is a small class of {@code Checks}, and {@code AllChecks} is all of them.
 */
@NullMarked
package io.flotilla.chaos;

import org.jspecify.annotations.NullMarked;
