/**
 * API: the state machine interfaces that an application implements. They do not depend on the Raft engine.
 *
 * <p>{@link io.flotilla.statemachine.StateMachine} keeps its state in memory and needs no locking.
 * {@link io.flotilla.statemachine.ConcurrentStateMachine} also serves reads and snapshots during updates. Both restart
 * from a snapshot and the log. {@link io.flotilla.statemachine.OnDiskStateMachine} persists its own state.
 *
 * <p>Every state machine must be deterministic. To test one, extend {@code StateMachineContract} from
 * {@code flotilla-testkit}.
 */
@NullMarked
package io.flotilla.statemachine;

import org.jspecify.annotations.NullMarked;
