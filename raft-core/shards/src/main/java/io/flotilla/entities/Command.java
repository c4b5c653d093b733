package io.flotilla.entities;

import org.jspecify.annotations.Nullable;

/**
 * A record that asks an entity for a change. Clients and entities may send it. Its constructor may refuse values, which
 * fails a client's call with {@code InvalidRequest}.
 *
 * @param <R> the answer: {@code Void}, or a type that {@link io.flotilla.json.JsonCodecs} lists
 */
public interface Command<R extends @Nullable Object> {}
