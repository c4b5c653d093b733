package io.flotilla.entities;

/**
 * A record that an entity {@linkplain Context#emit emits} to the service's {@link EventHandlers}, or to another sink.
 * Nest it in its entity, or name it in {@link Emits}.
 */
public interface Event {}
