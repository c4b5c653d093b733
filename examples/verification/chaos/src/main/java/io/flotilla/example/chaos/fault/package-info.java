/**
 * Injectable faults, one class each. To add one, implement {@link io.flotilla.example.chaos.fault.Fault} and list it in
 * {@code Faults}.
 */
@NullMarked
package io.flotilla.example.chaos.fault;

import org.jspecify.annotations.NullMarked;
