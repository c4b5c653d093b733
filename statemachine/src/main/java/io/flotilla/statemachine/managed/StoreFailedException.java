package io.flotilla.statemachine.managed;

import java.io.IOException;

/**
 * The cause of a failure that belongs to a shared store, and has left the replica's state as it was. The engine stores
 * no quarantine, and starts the replica again once the store takes writes.
 */
public final class StoreFailedException extends IOException {
    public StoreFailedException(String message, Throwable cause) {
        super(message, cause);
    }
}
