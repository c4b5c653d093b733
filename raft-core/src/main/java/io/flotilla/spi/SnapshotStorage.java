package io.flotilla.spi;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/**
 * Stores a host's snapshots as immutable files, named by the engine. Thread safe; every call may block.
 *
 * <p>File creation is atomic: files that were incomplete when the process exited are gone when the storage is reopened.
 */
public interface SnapshotStorage {
    /** Names of all files, ascending. */
    List<String> names() throws IOException;

    /** Starts writing a file. {@link NewFile#commit} publishes it under {@code name}, replacing any existing file. */
    NewFile create(String name) throws IOException;

    /**
     * Opens a file for reading.
     *
     * @throws java.io.FileNotFoundException if it does not exist
     */
    StoredFile open(String name) throws IOException;

    /** Deletes a file if it exists. An open file stays readable until it is closed. */
    void delete(String name) throws IOException;

    /** A file that is being written. Closing it without {@link #commit} leaves nothing behind. */
    abstract class NewFile extends OutputStream {
        /** Publishes the file under its name. Once this returns, the file survives a power failure. */
        public abstract void commit() throws IOException;
    }

    /** A file that is being read. */
    interface StoredFile extends Closeable {
        /** Length in bytes. */
        long length();

        /** Reads up to {@code length} bytes at {@code position} into {@code target}; -1 at the end. */
        int read(long position, byte[] target, int offset, int length) throws IOException;
    }
}
