/**
 * API: tests a state machine without the engine: extend {@link io.flotilla.statemachine.testkit.StateMachineContract}.
 */
@NullMarked
package io.flotilla.statemachine.testkit;

import org.jspecify.annotations.NullMarked;
