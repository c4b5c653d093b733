package io.flotilla.host.bootstrap;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Tells the registry which application version the cluster requires of a new group. Thread safe. */
@FunctionalInterface
public interface VersionSource {
    /** For bare hosts, which require a version only of single groups. */
    VersionSource NONE = (groupId, timeout) -> CompletableFuture.completedFuture(0);

    /** Reads the version linearizably; 0 for none. Must not block. After a failure, the creation is tried again. */
    CompletableFuture<Integer> read(long groupId, Duration timeout);
}
