package io.flotilla.internal;

import io.flotilla.FlotillaException;
import io.flotilla.OpenSnapshot;
import java.io.Closeable;

/**
 * The state of a replica at one moment, from {@code HostGroups.cutSnapshot}. Until it is closed, it keeps the files
 * that the replica has replaced meanwhile. Thread safe.
 */
public interface SnapshotCut extends Closeable {
    /**
     * Waits until the state is verified, and returns its export. Closing either object closes both. Blocks.
     *
     * @throws FlotillaException.SnapshotFailed if the state is damaged, or a later snapshot has replaced the cut
     */
    OpenSnapshot open();
}
