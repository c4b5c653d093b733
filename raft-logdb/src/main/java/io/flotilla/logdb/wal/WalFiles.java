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

    /** There is no space for a record. On copy-on-write file systems, even an overwrite needs space. */
    final class Full extends IOException {
        private static final long serialVersionUID = 1;

        public Full(IOException cause) {
            super(cause.getMessage(), cause);
        }
    }

    /** The name of file {@code 0} or {@code 1}, for error messages. */
    String name(int file);

    /** The length of each file, a multiple of {@link CommitRecord#PAGE_BYTES}. */
    int fileBytes();

    /**
     * Creates or replaces both files, filled with zeros. They and their names are durable on return. It may be retried
     * after any exception.
     *
     * @return a random id for these files, never 0
     */
    long create() throws IOException;

    /** Reads the whole content of an existing file. */
    ByteBuffer read(int file) throws IOException;

    /**
     * Writes the remaining bytes of {@code record} at {@code position} of a file.
     *
     * @throws Full if space ran out; the record may be written in part, but never in full
     */
    void write(int file, int position, ByteBuffer record) throws IOException;

    /** Returns when everything that was written to the file is durable. */
    void flush(int file) throws IOException;

    @Override
    void close();
}
