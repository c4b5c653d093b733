package io.flotilla;

import java.io.Closeable;
import java.io.IOException;

/**
 * An export that is read in place; see {@link Groups#openSnapshot}. Until it is closed, it keeps the files that the
 * replica has replaced meanwhile. Thread safe.
 */
public interface OpenSnapshot extends Closeable {
    /** Its index and length. */
    SnapshotInfo info();

    /**
     * Returns {@code length} bytes from {@code position}, or fewer at the end. Neither may be negative. Blocks.
     *
     * @throws IOException if it is closed, or its files cannot be read, as after the deletion of the replica
     */
    byte[] read(long position, int length) throws IOException;
}
