package io.flotilla.entities;

/**
 * A record that an entity {@linkplain Context#emit emits} to the service's sink; see {@link EmittedEvent}.
 *
 * @since 0.10
 */
public interface Event {}
