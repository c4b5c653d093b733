package io.flotilla.engine.identity;

import io.flotilla.codec.GroupIdRanges;
import io.flotilla.codec.RecordCodec;
import io.flotilla.codec.StoredRecord.PeerGroupsRecord;
import io.flotilla.spi.WriteBatch.RecordWrite;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The groups that each peer last reported to have without this host. This host must not bootstrap one of those ids with
 * that peer while the peer is down. Thread safe.
 */
public final class PeerGroups {
    private final Map<String, GroupIdRanges> byHost = new ConcurrentSkipListMap<>();

    void restore(Map<String, byte[]> records) {
        records.forEach((key, bytes) -> {
            if (key.startsWith(RecordKeys.PEER_GROUPS_PREFIX)) {
                PeerGroupsRecord record = HostIdentity.decode(key, bytes, PeerGroupsRecord.class);
                byHost.put(record.hostId(), record.groups());
            }
        });
    }

    /** Sets the groups of a peer. Returns the write that persists them; null if they have not changed. */
    public @Nullable RecordWrite put(String hostId, GroupIdRanges groups) {
        String key = RecordKeys.PEER_GROUPS_PREFIX + hostId;
        if (groups.isEmpty()) {
            return byHost.remove(hostId) == null ? null : new RecordWrite(key, null);
        }
        return groups.equals(byHost.put(hostId, groups))
                ? null
                : new RecordWrite(key, RecordCodec.encode(new PeerGroupsRecord(hostId, groups)));
    }

    public boolean contains(String hostId, long groupId) {
        GroupIdRanges groups = byHost.get(hostId);
        return groups != null && groups.contains(groupId);
    }
}
