package io.flotilla.codec;

import io.flotilla.config.GroupConfig;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.StorePoint;
import java.util.List;

/** The small records that a host keeps in its store beside the logs. {@link RecordCodec} makes bytes of them. */
public sealed interface StoredRecord {
    /**
     * Whose store this is.
     *
     * @param version of the layout of all records in the store, within 0..65535
     * @param storeIncarnation made when the store was
     */
    record HostRecord(int version, String deployment, String hostId, long storeIncarnation) implements StoredRecord {}

    /** Where this host listened when it was last opened. */
    record AddressRecord(String address) implements StoredRecord {}

    /** A replica of this host takes no part until somebody ends that; {@code reason} is cut to {@code Limits.MAX_REASON_BYTES}. */
    record QuarantineRecord(long groupId, long replicaId, String reason) implements StoredRecord {}

    /** The store incarnation of another host that this one has met and holds to. */
    record PinRecord(String hostId, long storeIncarnation) implements StoredRecord {}

    /** Another host has said that it pinned this store incarnation of ours. */
    record PinnedByRecord(String hostId, long storeIncarnation) implements StoredRecord {}

    /** One opening of this host's store, and how far the store came in it. */
    record OpeningRecord(StorePoint point) implements StoredRecord {}

    /** How far a store had come as another host knows it: that host's own store, or, where it contradicts this one, ours. */
    record SeenRecord(String hostId, StorePoint point) implements StoredRecord {}

    /**
     * A replica of this host.
     *
     * @param kindCode of its state machine, within 0..255
     * @param founding membership the group was founded with
     */
    record GroupRecord(long groupId, long replicaId, long groupUid, int kindCode, Membership founding)
            implements StoredRecord {}

    /** The group has removed this replica of the host for good: nothing is ever started again under its id. */
    record RemovedRecord(long groupId, long replicaId, long groupUid) implements StoredRecord {}

    /** The settings with which a replica was last started, without initial members. Absent for the defaults. */
    record SettingsRecord(GroupConfig config) implements StoredRecord {}

    /** The feature bits of another host's last handshake. They stay valid while that host is down. */
    record FeaturesRecord(String hostId, long features) implements StoredRecord {}

    /**
     * A checkpoint of the session table of a replica with an on-disk state machine.
     *
     * @param index the last entry that the table includes
     * @param commandIndex the last command at or below {@code index}; the state machine has synced it
     */
    @SuppressWarnings("ArrayRecordComponent") // a carrier, never compared
    record SessionsRecord(long index, long commandIndex, byte[] table) implements StoredRecord {}

    /**
     * The memberships of a group's log on this host, written with every write that changes them: opening reads no entries. A group without this record
     * has its founding membership.
     *
     * @param entries ascending by index, at least one
     */
    record MembershipsRecord(long groupId, long groupUid, List<MembershipEntry> entries) implements StoredRecord {}

    /**
     * The newest snapshot of a group's replica on this host: a file of the host's {@code SnapshotStorage}, which was durable before this record.
     *
     * @param name of the file
     * @param index last entry that it holds
     * @param term of that entry
     * @param commandIndex last command that it holds; entries behind it were none
     * @param length of the file in bytes
     * @param checksum of the file
     * @param installing it came from another host, and the state machine has not taken it over yet: whatever it holds counts for nothing
     */
    record SnapshotRecord(
            long groupId,
            long groupUid,
            String name,
            long index,
            long term,
            long commandIndex,
            long length,
            long checksum,
            boolean installing)
            implements StoredRecord {
        public SnapshotRecord withInstalling(boolean value) {
            return new SnapshotRecord(groupId, groupUid, name, index, term, commandIndex, length, checksum, value);
        }
    }
}
