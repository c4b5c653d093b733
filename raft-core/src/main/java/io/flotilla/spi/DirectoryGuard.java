package io.flotilla.spi;

import java.io.IOException;
import java.nio.file.Path;

/** Ensures that only one host at a time uses a data directory. */
@FunctionalInterface
public interface DirectoryGuard {
    /**
     * Locks the directory, creating it if needed.
     *
     * @throws io.flotilla.FlotillaException.BadDirectory if it is locked by another host or unusable
     */
    Guarded guard(Path directory);

    /** A locked directory. */
    @FunctionalInterface
    interface Guarded {
        /** Releases the lock. */
        void release() throws IOException;
    }
}
