package io.flotilla.entities;

import io.flotilla.FlotillaException;

/**
 * A message that its receiver has rejected. Its sender gets it once. If that handler rejects it too, the sender keeps
 * it for {@code flotilla events}. Without a handler, the sender keeps it until a later build has one.
 *
 * @param id the receiver's id, without its kind
 * @param code the {@linkplain FlotillaException.Rejected#code code} of the rejection
 */
public record Returned<M>(M message, String id, String code) {}
