package io.flotilla.shards.partition;

import org.jspecify.annotations.Nullable;

/** Runs the application's queries. */
@FunctionalInterface
public interface Queries {
    /** Returns the answer, or throws what the application has thrown. */
    byte @Nullable [] lookUp(byte[] query, PartitionView partition) throws Exception;
}
