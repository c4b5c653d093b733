package io.flotilla.spi;

import java.nio.file.Path;

/** Opens log stores. */
public interface LogDbFactory {
    /**
     * Opens the store in {@code directory}, creating it if needed. Blocks. The caller holds the lock on the host's data
     * directory.
     *
     * @throws LogDbException with reason FOREIGN, UNUSABLE or CORRUPT, and a message that gives the remedy
     */
    LogDb open(Path directory) throws LogDbException;
}
