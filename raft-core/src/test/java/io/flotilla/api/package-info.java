/**
 * A stateful property over the public API, on virtual time. {@code PublicApiProperties} generates sequences of
 * operations, runs them on a {@code ModelledCluster} and compares every answer with a {@code GroupModel}.
 *
 * <p>Faults persist across operations, but between operations every group has a quorum and an agreed leader. Valid
 * calls must therefore succeed at the first attempt. Only {@code InFlightWrites}, which race with a fault or a leader
 * change, may fail, and their reported outcome is checked.
 *
 * <p>To cover a new feature, write a method that takes a {@code Step}, calls the API and updates the model, and list it
 * in the {@code ALL} field of an {@code ...Operations} class. List a new class in {@code PublicApiProperties}.
 */
@NullMarked
package io.flotilla.api;

import org.jspecify.annotations.NullMarked;
