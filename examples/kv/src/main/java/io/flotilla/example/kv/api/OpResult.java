package io.flotilla.example.kv.api;

import io.flotilla.example.kv.store.KvValue;
import org.jspecify.annotations.Nullable;

/**
 * The result of one operation of a batch.
 *
 * @param value for a get, the value found. For a write, only the revision, which is 0 if it is no longer known
 * @param failure null if the operation succeeded
 */
public record OpResult(KvValue value, @Nullable Failure failure) {}
