package io.flotilla.engine.identity;

import io.flotilla.model.ReplicaKey;
import java.util.List;

/** The keys of the metadata records in the log store. */
public final class RecordKeys {
    static final String PIN_PREFIX = "pin/";
    static final String PINNED_BY_PREFIX = "pinned-by/";
    static final String PEER_GROUPS_PREFIX = "peer-groups/";
    private static final String GROUP_PREFIX = "group/";
    private static final String QUARANTINE_PREFIX = "quarantine/";
    private static final String MEMBERSHIPS_PREFIX = "members/";
    private static final String REMOVED_PREFIX = "removed/";
    private static final String SUPERSEDED_PREFIX = "superseded/";
    private static final String SNAPSHOT_PREFIX = "snapshot/";
    private static final String SETTINGS_PREFIX = "settings/";
    static final String FEATURES_PREFIX = "features/";
    public static final String DESTROYED_PREFIX = "destroyed/";
    private static final String CLEANUP_PREFIX = "cleanup/";
    private static final String REBUILD_PREFIX = "rebuild/";
    private static final String AWAITED_PREFIX = "awaited/";
    private static final String DIRECTORY_PREFIX = "directory/";
    static final String INITIAL_STORES_PREFIX = "initial-stores/";

    private RecordKeys() {}

    /** Key of a peer's store incarnation. */
    public static String pinKey(String hostId) {
        return PIN_PREFIX + hostId;
    }

    /** Key of the record stating that a peer has persisted this host's store incarnation. */
    public static String pinnedByKey(String hostId) {
        return PINNED_BY_PREFIX + hostId;
    }

    /** Key of a replica's record. */
    public static String groupKey(long groupId) {
        return GROUP_PREFIX + groupId;
    }

    /** Key of a replica's quarantine. */
    public static String quarantineKey(long groupId) {
        return QUARANTINE_PREFIX + groupId;
    }

    /** Key of the record of a group's memberships. */
    public static String membershipsKey(long groupId) {
        return MEMBERSHIPS_PREFIX + groupId;
    }

    /** Key of the tombstone of a removed replica. */
    public static String removedKey(long groupId) {
        return REMOVED_PREFIX + groupId;
    }

    /** Key of a copy of a tombstone, made when a group with the same id and another uid gets a replica on this host. */
    public static String supersededKey(long groupId, long groupUid) {
        return SUPERSEDED_PREFIX + groupId + "/" + groupUid;
    }

    public static boolean isSupersededKey(String key) {
        return key.startsWith(SUPERSEDED_PREFIX);
    }

    public static boolean isRemovedKey(String key) {
        return key.startsWith(REMOVED_PREFIX);
    }

    /** Key of the record of a group's newest snapshot. */
    public static String snapshotKey(long groupId) {
        return SNAPSHOT_PREFIX + groupId;
    }

    public static boolean isGroupKey(String key) {
        return key.startsWith(GROUP_PREFIX);
    }

    /** Key of a replica's settings. */
    public static String settingsKey(long groupId) {
        return SETTINGS_PREFIX + groupId;
    }

    /** Whether this is one of the {@link #replicaKeys} of some group. */
    public static boolean isReplicaKey(String key) {
        return replicaKeys(0).contains(key.substring(0, key.indexOf('/') + 1) + 0);
    }

    /** Keys of all records that are deleted together with a replica. */
    public static List<String> replicaKeys(long groupId) {
        return List.of(
                groupKey(groupId),
                membershipsKey(groupId),
                snapshotKey(groupId),
                quarantineKey(groupId),
                settingsKey(groupId),
                sessionsKey(groupId),
                retainedLogKey(groupId),
                clockKey(groupId),
                readingKey(groupId),
                damageKey(groupId),
                differsKey(groupId),
                unopenedKey(groupId),
                initialStoresKey(groupId));
    }

    /** Key of the mark of a damaged state. Its record has the layout of a quarantine. */
    public static String damageKey(long groupId) {
        return "damage/" + groupId;
    }

    /** Key of the mark of a replica that differs from its group. Its record has the layout of a quarantine. */
    public static String differsKey(long groupId) {
        return "differs/" + groupId;
    }

    /** Key of the mark of a state that failed to open at its last start. Its record has the layout of a quarantine. */
    public static String unopenedKey(long groupId) {
        return "unopened/" + groupId;
    }

    /** Key of the record of a replica's group clock. */
    public static String clockKey(long groupId) {
        return "clock/" + groupId;
    }

    /** Key of the record of how a replica's state machine reads its batches. */
    public static String readingKey(long groupId) {
        return "reading/" + groupId;
    }

    /** Key of a replica's session checkpoint. */
    public static String sessionsKey(long groupId) {
        return "sessions/" + groupId;
    }

    /** Key of the record that describes the log behind a replica's snapshot. */
    public static String retainedLogKey(long groupId) {
        return "retained/" + groupId;
    }

    /** Key of a replica's record in {@link InitialStores}. */
    static String initialStoresKey(long groupId) {
        return INITIAL_STORES_PREFIX + groupId;
    }

    /** Key of the record stating that peers have accepted this store as a new member, or in place of a lost store. */
    public static String joinedKey() {
        return "joined";
    }

    /** Key of the feature bits of another host. */
    public static String featuresKey(String hostId) {
        return FEATURES_PREFIX + hostId;
    }

    /** Key of the tombstone of a destroyed group. */
    public static String destroyedKey(long groupId) {
        return DESTROYED_PREFIX + groupId;
    }

    /** Key of the reminder that the application has yet to delete the state of a deleted replica. */
    public static String cleanupKey(long groupId) {
        return CLEANUP_PREFIX + groupId;
    }

    public static boolean isCleanupKey(String key) {
        return key.startsWith(CLEANUP_PREFIX);
    }

    /**
     * Key of the record of an unfinished rebuild. It is not among the {@link #replicaKeys}, because it outlives the
     * replica.
     */
    public static String rebuildKey(long groupId) {
        return REBUILD_PREFIX + groupId;
    }

    /** Key of the members that an unfinished rebuild must reach. */
    public static String rebuildMembersKey(long groupId) {
        return "rebuild-members/" + groupId;
    }

    /** Key of the record stating that an unfinished rebuild has no removal outstanding. */
    public static String rebuildWithdrawnKey(long groupId) {
        return "rebuild-withdrawn/" + groupId;
    }

    /** Key of the record stating that groups may still count on the replicas of an earlier store of this host. */
    public static String lostReplicasKey() {
        return "lost-replicas";
    }

    /** Key of the record stating that this store has finished waiting for the replicas of an earlier one. */
    public static String lostReplicasEndedKey() {
        return "lost-replicas-ended";
    }

    /** Key of the record stating that a group may wait for the successor of a deleted replica. */
    public static String awaitedKey(long groupId) {
        return AWAITED_PREFIX + groupId;
    }

    public static boolean isAwaitedKey(String key) {
        return key.startsWith(AWAITED_PREFIX);
    }

    /** Key of the record that disables a host. It names the peer that revealed the rollback or the earlier store. */
    public static String rollbackKey() {
        return "went-back";
    }

    public static boolean isRebuildKey(String key) {
        return key.startsWith(REBUILD_PREFIX);
    }

    /**
     * Key of the record of a replica's directory. It is not among the {@link #replicaKeys}, because it outlives the
     * replica.
     */
    public static String directoryKey(ReplicaKey replica) {
        return DIRECTORY_PREFIX + replica.groupId() + "/" + replica.replicaId();
    }

    public static boolean isDirectoryKey(String key) {
        return key.startsWith(DIRECTORY_PREFIX);
    }
}
