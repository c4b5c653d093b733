package io.flotilla.sim.fleet;

import io.flotilla.GroupCaller;
import java.util.IdentityHashMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A host or a client, across its restarts. */
interface Caller {
    /** The process, also while it closes; null if there is none. */
    @Nullable
    GroupCaller node();

    boolean isUp();

    /** Increases when a process ends. */
    long process();

    /** The end of the latest pause of its process. */
    long pausedUntilMs();

    /** The calls to the current process that have not completed. */
    IdentityHashMap<CompletableFuture<?>, String> pending();

    /** The number of its machine. */
    int number();
}
