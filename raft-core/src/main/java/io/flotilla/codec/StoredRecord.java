package io.flotilla.codec;

import io.flotilla.config.GroupConfig;
import io.flotilla.model.MemberRole;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import io.flotilla.model.internal.StorePoint;
import java.util.List;

/** The metadata records that a host keeps in its log store. {@link RecordCodec} encodes them. */
public sealed interface StoredRecord {
    /**
     * The identity of this store's host.
     *
     * @param version of the layout of all records in the store, within 0..65535
     * @param storeIncarnation generated when the store was created
     */
    record HostRecord(int version, String deployment, String hostId, long storeIncarnation) implements StoredRecord {}

    /** Where this host listened when it was last opened. */
    record AddressRecord(String address) implements StoredRecord {}

    /**
     * A replica is disabled until its quarantine is lifted. {@code reason} is truncated to {@code
     * Limits.MAX_REASON_BYTES}.
     */
    record QuarantineRecord(long groupId, long replicaId, String reason) implements StoredRecord {}

    /** The store incarnation that this host requires of a peer, as learned in a handshake. */
    record PinRecord(String hostId, long storeIncarnation) implements StoredRecord {}

    /** A peer has confirmed that it persisted this host's store incarnation. */
    record PinnedByRecord(String hostId, long storeIncarnation) implements StoredRecord {}

    /** The groups that a peer last reported to have without this host. */
    record PeerGroupsRecord(String hostId, GroupIdRanges groups) implements StoredRecord {}

    /** The position that this host's store reached during one opening (the time from open to close). */
    record OpeningRecord(StorePoint point) implements StoredRecord {}

    /**
     * A store position that a peer reported. It describes either the peer's store or, as evidence of a rollback, this
     * host's store.
     */
    record SeenRecord(String hostId, StorePoint point) implements StoredRecord {}

    /**
     * A replica of this host.
     *
     * @param kindCode of its state machine, within 0..255
     * @param initialMembership the group's initial membership
     */
    record GroupRecord(long groupId, long replicaId, long groupUid, int kindCode, Membership initialMembership)
            implements StoredRecord {}

    /** This host's replica was permanently removed from the group. Its id is never started again. */
    record RemovedRecord(long groupId, long replicaId, long groupUid) implements StoredRecord {}

    /** The settings with which a replica was last started, without initial members. Absent for the defaults. */
    record SettingsRecord(GroupConfig config) implements StoredRecord {}

    /**
     * This host is replacing a replica by a new one. The record outlives the old replica.
     *
     * @param settings those of the old replica, with its id
     * @param role the role that the new replica gets: voter, learner or witness
     * @param added whether the group has added this host again
     */
    record RebuildRecord(long groupUid, MemberRole role, boolean added, GroupConfig settings) implements StoredRecord {}

    /**
     * Where a replica's directory state machine keeps its files. The record outlives the replica until they are
     * deleted.
     *
     * @param hostDirectory empty if the root is inside the host's directory, else that directory's absolute path
     * @param root relative to the host's directory if it is inside it, else a URI
     * @param shared whether the state is a part of the root's shared store, and has no directory of its own
     */
    record DirectoryRecord(long groupId, long replicaId, String hostDirectory, String root, boolean shared)
            implements StoredRecord {}

    /**
     * The replica's state machine reads its batches, so it may never skip one.
     *
     * @param unreadIndex the first command that a failed {@code update} did not complete, if a stored state may cover
     *     it; otherwise 0
     */
    record ReadingRecord(long groupUid, long replicaId, long unreadIndex) implements StoredRecord {}

    /** The feature bits of another host's last handshake. They stay valid while that host is down. */
    record FeaturesRecord(String hostId, long features) implements StoredRecord {}

    /** The feature bits of another host and the opening that announced them, from its handshake or a peer's report. */
    record FeatureReportRecord(HostMessage.PeerFeatures report) implements StoredRecord {}

    /**
     * A checkpoint of the session table of a replica with an on-disk state machine.
     *
     * @param index the last entry that the table includes
     * @param commandIndex the last command at or below {@code index}; the state machine has synced it
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record SessionsRecord(long index, long commandIndex, byte[] table) implements StoredRecord {}

    /**
     * The part of a replica's group clock that its log does not hold. An outdated record only makes timers later.
     *
     * @param commandIndex the last applied command or timer
     * @param timeMs the group time of that entry
     * @param elapsedMs at least this much time has passed since that entry was applied
     * @param graceCount the number of grace periods in a row that have delayed one deadline
     * @param graceEndMs the group time at which the last of them ends
     */
    record ClockRecord(
            long groupId,
            long replicaId,
            long groupUid,
            long commandIndex,
            long timeMs,
            long elapsedMs,
            int graceCount,
            long graceEndMs)
            implements StoredRecord {}

    /**
     * Describes the applied part of a replica's log, which a restart may not replay.
     *
     * @param skippedFrom the first index that {@code skipped} describes
     * @param appliedIndex the last index that {@code skipped} describes
     * @param skipped the session commands that did not run, as ascending pairs of a first and a last index
     * @param segments the sizes of consecutive parts of the log, as ascending pairs of a last index and bytes
     */
    @SuppressWarnings("ArrayRecordComponent") // instances are never compared
    record RetainedLogRecord(
            long replicaId, long groupUid, long skippedFrom, long appliedIndex, long[] skipped, long[] segments)
            implements StoredRecord {}

    /**
     * The memberships of a group's log on this host. They are written with every log write that changes them, so that
     * opening needs to read no entries. A group without this record has its initial membership.
     *
     * @param entries ascending by index, at least one
     */
    record MembershipsRecord(long groupId, long groupUid, List<MembershipEntry> entries) implements StoredRecord {}

    /**
     * The newest snapshot of a replica on this host. Its file in the {@code SnapshotStorage} is durable before this
     * record is.
     *
     * @param name the name of the file
     * @param index the last entry in the snapshot
     * @param term the term of that entry
     * @param commandIndex the last command in the snapshot; later entries are not commands
     * @param length the length of the file in bytes
     * @param checksum the checksum of the file
     * @param installing whether it came from another host and is not restored yet. The state machine's own data is
     *     invalid until then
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
        /** Ends the name of a file that an on-disk state machine needs only for a transfer or an export. */
        public static final String TRANSFER_SUFFIX = "-transfer";

        /** Ends the name of a directory state machine's checkpoint or download, which is no file of the storage. */
        public static final String DIRECTORY_SUFFIX = "-directory" + TRANSFER_SUFFIX;

        /** The name in a record whose file was deleted. No file has it. */
        private static final String NO_FILE = "deleted";

        public boolean isOnlyForTransfer() {
            return name.endsWith(TRANSFER_SUFFIX);
        }

        /** Whether the file is deleted once no transfer, export or recovery needs it. Its absence is no damage. */
        public boolean isDisposable() {
            return isOnlyForTransfer() && !installing;
        }

        public boolean isDirectory() {
            return name.endsWith(DIRECTORY_SUFFIX);
        }

        public boolean hasFile() {
            return !name.equals(NO_FILE);
        }

        /** The record outlives its file, because a start needs its indexes, and the log budget its length. */
        public SnapshotRecord withoutFile() {
            return new SnapshotRecord(groupId, groupUid, NO_FILE, index, term, commandIndex, length, checksum, false);
        }

        /**
         * The record once the snapshot is restored. A download has then become the state, and is no snapshot any more.
         */
        public SnapshotRecord restored() {
            return isDirectory() ? withoutFile() : withInstalling(false);
        }

        public SnapshotRecord withInstalling(boolean value) {
            return new SnapshotRecord(groupId, groupUid, name, index, term, commandIndex, length, checksum, value);
        }
    }
}
