package io.flotilla.example.kv.api;

import io.flotilla.example.kv.store.KvValue;
import org.jspecify.annotations.Nullable;

/**
 * The result of one operation of a batch.
 *
 * @param value what a get found; for a write no value, and its revision or 0 if that is no longer known
 * @param failure null if the operation succeeded
 */
public record OpResult(KvValue value, @Nullable Failure failure) {}
