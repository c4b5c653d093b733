package io.flotilla.host.replicas;

import io.flotilla.replica.ReplicaHandle;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * A host's replicas by group id. Lookups, which every request needs, are lock-free; listings are ordered by group id.
 * Thread safe.
 */
public final class LocalReplicas {
    private final ConcurrentHashMap<Long, ReplicaHandle> byGroup = new ConcurrentHashMap<>();
    /** The same replicas, ordered by group id. Guarded by itself. */
    private final TreeMap<Long, ReplicaHandle> inOrder = new TreeMap<>();

    private final Object changesLock = new Object();
    /** The groups that changed since the last call of {@link #takeChanges}; null before the first call. */
    private @Nullable LongHashSet changes;

    private final LongConsumer watcher = this::onChange;
    private volatile LongConsumer failureListener = groupId -> {};

    /**
     * Sets the callback for a group whose replica has failed, is damaged, or must be restarted to open its state
     * machine. It may be called repeatedly, on any thread, and must not block.
     */
    public void setFailureListener(LongConsumer listener) {
        failureListener = listener;
    }

    public @Nullable ReplicaHandle get(long groupId) {
        return byGroup.get(groupId);
    }

    /** As {@link #get}, but null for a replica that was removed from its group. */
    @Nullable
    public ReplicaHandle member(long groupId) {
        ReplicaHandle handle = byGroup.get(groupId);
        return handle == null || handle.isRemoved() ? null : handle;
    }

    void put(ReplicaHandle handle) {
        Long groupId = handle.config().groupId(); // boxed once for both maps
        synchronized (inOrder) {
            notifySubscriptions(byGroup.put(groupId, handle));
            inOrder.put(groupId, handle);
        }
        handle.setWatcher(watcher);
        onChange(groupId);
    }

    /** Removes a replica; null if there is none. */
    @Nullable
    ReplicaHandle remove(long groupId) {
        synchronized (inOrder) {
            notifySubscriptions(byGroup.remove(groupId));
            onChange(groupId);
            return inOrder.remove(groupId);
        }
    }

    private static void notifySubscriptions(@Nullable ReplicaHandle former) {
        if (former != null) {
            former.notifySubscriptions();
        }
    }

    /** A copy of all replicas, ordered by group id. */
    public Collection<ReplicaHandle> all() {
        synchronized (inOrder) {
            return new ArrayList<>(inOrder.values());
        }
    }

    /**
     * The replica with the lowest group id above {@code groupId}, or equal to it if {@code inclusive}; null for none.
     */
    public @Nullable ReplicaHandle next(long groupId, boolean inclusive) {
        synchronized (inOrder) {
            var entry = inclusive ? inOrder.ceilingEntry(groupId) : inOrder.higherEntry(groupId);
            return entry == null ? null : entry.getValue();
        }
    }

    /** Up to {@code count} replicas. The choice changes only when replicas are added or removed. */
    public List<ReplicaHandle> sample(int count) {
        synchronized (inOrder) {
            return inOrder.values().stream().limit(count).toList();
        }
    }

    private void onChange(long groupId) {
        ReplicaHandle handle = byGroup.get(groupId);
        if (handle != null && (handle.status().hasFailed() || handle.isOpenable() || handle.isDamaged())) {
            failureListener.accept(groupId);
        }
        synchronized (changesLock) {
            if (changes != null) {
                changes.add(groupId);
            }
        }
    }

    /**
     * Returns the groups whose replica was added, removed or changed since the last call, in order. The first call
     * returns all groups.
     */
    public List<Long> takeChanges() {
        LongHashSet taken;
        synchronized (changesLock) {
            taken = changes;
            changes = new LongHashSet();
        }
        return taken == null
                ? all().stream().map(handle -> handle.config().groupId()).toList()
                : taken.stream().sorted().toList();
    }
}
