package io.flotilla.example.kv.watch;

import io.flotilla.example.kv.store.Changes;
import java.util.concurrent.CompletableFuture;

/** The cluster, as watches need it. Thread safe and non-blocking; every future completes within seconds. */
public interface ChangeSource {
    /** Returns the id that cursors carry. */
    CompletableFuture<Long> clusterId();

    /** Whether this node has a replica of the group that serves reads. */
    boolean isLocal(int group);

    /**
     * Reads the {@linkplain io.flotilla.example.kv.store.Positions position} of the group's last command linearizably.
     */
    CompletableFuture<Long> confirmedPosition(int group);

    /**
     * Reads changes from any node that has them. The result's {@code through} is greater than {@code query.after()},
     * unless {@code query.waitMs()} elapsed first. The caller may cancel the future.
     *
     * @return fails with {@link io.flotilla.example.kv.api.HistoryGoneException} if no reachable node has them
     */
    CompletableFuture<Changes> fetch(ChangeQuery query);
}
