package io.flotilla.example.kv.store;

import org.jspecify.annotations.Nullable;

/** The store, a snapshot or a command is unusable. The message gives the actual and the expected value. */
public final class KvStoreException extends Exception {
    public KvStoreException(String message) {
        this(message, null);
    }

    public KvStoreException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
