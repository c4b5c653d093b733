package io.flotilla.statemachine.directory;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The engine's view of a database that holds the states of many replicas. Its files are in
 * {@link ReplicaDirectory#ofSharedStore}. Thread safe; methods do not block, unless they say so.
 */
public interface SharedStore {
    /** An absolute, normalized path. */
    Path root();

    StateHome homeOf(long groupId, long replicaId);

    /** The damage that the store has found, with the next step; null if there is none. Only an open clears it. */
    @Nullable
    String damage();

    /**
     * Why the store can take no new replica, with the remedy; null if it can, or only lacks space. Meanwhile, none of
     * its replicas is rebuilt on this host, and they hand over their leaderships.
     */
    @Nullable
    String refusal();

    /** Whether the next step of its {@link #refusal} or its {@link #damage} is a restart of the process. */
    boolean needsRestart();

    /** The free space that belongs to the store's ballast, and that no replica may use. Blocks. */
    long missingBallastBytes(long reserveBytes);

    /** The other lines for the host's health, each with its remedy. */
    List<String> problems();
}
