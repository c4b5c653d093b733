package io.flotilla.example.kv.client;

import io.flotilla.example.kv.thrift.Value;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * The operations that a {@link KvLock} needs, with the contracts of {@link KvClient}: thread safe, non-blocking, and
 * failing with {@link io.flotilla.example.kv.thrift.KeyValueException}.
 */
public interface LockStore {
    CompletableFuture<Value> get(String key);

    CompletableFuture<Long> putIf(String key, byte[] value, long ifRevision, Duration ttl);

    CompletableFuture<Long> removeIf(String key, long ifRevision);

    CompletableFuture<Value> awaitChange(String key, long afterRevision, Duration wait);
}
