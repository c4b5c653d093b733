package io.flotilla.host;

import io.flotilla.replica.ReplicaHandle;
import java.util.ArrayList;
import java.util.Collection;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A host's replicas by group id. Lookups, which every request needs, are lock-free; listings are ordered by group id.
 * Thread safe.
 */
public final class ReplicaRegistry {
    private final ConcurrentHashMap<Long, ReplicaHandle> byGroup = new ConcurrentHashMap<>();
    /** The same, in order; guarded by itself. */
    private final TreeMap<Long, ReplicaHandle> inOrder = new TreeMap<>();

    public @Nullable ReplicaHandle get(long groupId) {
        return byGroup.get(groupId);
    }

    /** As {@link #get}, but null for a replica that was removed from its group. */
    @Nullable
    ReplicaHandle member(long groupId) {
        ReplicaHandle handle = byGroup.get(groupId);
        return handle == null || handle.isRemoved() ? null : handle;
    }

    void put(ReplicaHandle handle) {
        long groupId = handle.config().groupId();
        synchronized (inOrder) {
            byGroup.put(groupId, handle);
            inOrder.put(groupId, handle);
        }
    }

    /** Takes a replica out; null if there is none. */
    @Nullable
    ReplicaHandle remove(long groupId) {
        synchronized (inOrder) {
            byGroup.remove(groupId);
            return inOrder.remove(groupId);
        }
    }

    /** All of them now, by group id. */
    public Collection<ReplicaHandle> all() {
        synchronized (inOrder) {
            return new ArrayList<>(inOrder.values());
        }
    }
}
