package io.flotilla.entities;

import org.jspecify.annotations.Nullable;

/**
 * A record that asks an entity for an answer, and changes nothing. Its handler may run on any replica.
 *
 * @param <R> the answer, of a type that {@link io.flotilla.json.JsonCodecs} lists. A search leaves out a null answer
 */
public interface Query<R extends @Nullable Object> {}
