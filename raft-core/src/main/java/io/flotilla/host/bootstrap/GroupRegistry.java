package io.flotilla.host.bootstrap;

import io.flotilla.GroupState;
import java.time.Duration;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The calls of {@link io.flotilla.Groups} that use the metadata group. Placement implements them. */
public interface GroupRegistry {
    CompletableFuture<@Nullable Void> create(long groupId, Duration timeout);

    CompletableFuture<GroupState> state(long groupId, Duration timeout);

    /** The caller owns the map. */
    CompletableFuture<SortedMap<Long, GroupState>> list(boolean withDestroyed, Duration timeout);

    /** Destroys a group, and records that if the registry is on. */
    CompletableFuture<@Nullable Void> destroy(long groupId, Duration timeout);

    CompletableFuture<@Nullable Void> forceDestroy(long groupId, Duration timeout);

    /** Whether the registry is on. A host without a configuration asks its peers, for at most {@code timeout}. */
    CompletableFuture<Boolean> isEnabled(Duration timeout);

    /** Records a group that is about to be imported. Fails if its id belongs to a group with another uid. */
    CompletableFuture<@Nullable Void> recordImport(long groupId, long groupUid, Duration timeout);
}
