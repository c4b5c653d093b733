package io.flotilla.statemachine;

/**
 * Thrown by {@link OnDiskStateMachine#sync}, {@code prepareSnapshot} or {@code saveSnapshot} when the disk is full but
 * no applied state was lost. The replica keeps running and the engine retries later. Until then, the log retains the
 * commands that are not durable.
 *
 * <p>As the cause of another exception, it {@linkplain DirectoryStateMachine restarts a directory state machine}.
 */
public final class StorageFullException extends Exception {
    /** @param message names the full storage and, if known, the space needed */
    public StorageFullException(String message, Throwable cause) {
        super(message, cause);
    }
}
