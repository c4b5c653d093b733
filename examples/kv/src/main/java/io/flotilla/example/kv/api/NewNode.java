package io.flotilla.example.kv.api;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A node with an empty directory that has no cluster yet. Thread safe and non-blocking. */
public interface NewNode {
    /** Returns this node's response to the seeds and to {@code flotilla-kv init}. */
    SeedInfo info();

    /** Returns why this node has no cluster yet. */
    String waitingReason();

    /** Allows this node to form a cluster now. If that fails, the permission does not last. */
    CompletableFuture<@Nullable Void> init();
}
