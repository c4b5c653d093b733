package io.flotilla.engine.identity;

import io.flotilla.codec.StoredRecord.RemovedRecord;
import io.flotilla.model.internal.SortedLongMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/** The tombstones of destroyed groups that had a replica on this host. Thread safe. */
public final class DestroyedGroups {
    private final SortedLongMap uids = new SortedLongMap();
    private final List<Long> unreported = new ArrayList<>();

    private LongConsumer listener = groupId -> {};

    public DestroyedGroups(Map<String, byte[]> records) {
        records.forEach((key, bytes) -> {
            if (key.startsWith(RecordKeys.DESTROYED_PREFIX)) {
                RemovedRecord tombstone = HostIdentity.decode(key, bytes, RemovedRecord.class);
                uids.put(tombstone.groupId(), tombstone.groupUid());
            }
        });
    }

    public synchronized void add(long groupId, long groupUid) {
        boolean isNew = !contains(groupId);
        uids.put(groupId, groupUid);
        if (isNew) {
            unreported.add(groupId);
            listener.accept(groupId);
        }
    }

    /** Sets the callback for each newly destroyed group. It runs under this object's lock, and must not block. */
    public synchronized void setListener(LongConsumer newListener) {
        listener = newListener;
    }

    /** Returns the groups that were destroyed since the last call. */
    public synchronized List<Long> takeUnreported() {
        List<Long> taken = List.copyOf(unreported);
        unreported.clear();
        return taken;
    }

    /** The uid of the destroyed group with this id; 0 if there is none. */
    public synchronized long uidOf(long groupId) {
        return uids.get(groupId);
    }

    public synchronized boolean isEmpty() {
        return uids.isEmpty();
    }

    public boolean contains(long groupId) {
        return uidOf(groupId) != 0;
    }
}
