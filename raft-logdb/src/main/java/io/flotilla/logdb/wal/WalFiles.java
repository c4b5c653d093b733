package io.flotilla.logdb.wal;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The two fixed-size WAL files of a {@link WalStore}, on disk or simulated. After an {@link IOException} from
 * {@link #write} or {@link #flush} their contents are unknown and neither is called again. {@link Full} invalidates
 * only the record being written. Used by one thread at a time.
 */
public interface WalFiles extends AutoCloseable {
    /** Number of the files. */
    int COUNT = 2;

    /** There is no room for a record: some file systems need new space for bytes that replace others. */
    final class Full extends IOException {
        private static final long serialVersionUID = 1;

        public Full(IOException cause) {
            super(cause.getMessage(), cause);
        }
    }

    /** What messages call file {@code 0} or {@code 1}. */
    String name(int file);

    /** Length of each, a multiple of {@link CommitRecord#PAGE_BYTES}. */
    int fileBytes();

    /**
     * Makes both anew, filled with zeros; they and their names are durable when it returns. Whatever it throws, it may be called again.
     *
     * @return a random number, never 0, that tells these files from all others
     */
    long make() throws IOException;

    /** The whole content of a file that was made earlier. */
    ByteBuffer read(int file) throws IOException;

    /**
     * Writes everything that {@code record} has left to {@code position} of a file.
     *
     * @throws Full if a part of it may be there, and never all
     */
    void write(int file, int position, ByteBuffer record) throws IOException;

    /** Returns when everything that was written to the file is durable. */
    void flush(int file) throws IOException;

    @Override
    void close();
}
