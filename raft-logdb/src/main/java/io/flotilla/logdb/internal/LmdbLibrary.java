package io.flotilla.logdb.internal;

import org.lmdbjava.Meta;

/** Loads LMDB's native library, whatever the state of the calling thread. Thread safe. */
final class LmdbLibrary {
    private LmdbLibrary() {}

    /**
     * Loads the library unless it is loaded. Call this before the first use of lmdbjava: it unpacks the library in a
     * static initializer, which the JVM never retries after a failure.
     *
     * <p>An interrupt can break that initializer, so this call clears the interrupt flag temporarily.
     *
     * @throws LinkageError if the library cannot be unpacked or loaded
     */
    static void load() {
        boolean interrupted = Thread.interrupted();
        try {
            var unused = Meta.version();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
