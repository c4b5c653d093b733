package io.flotilla;

import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.host.offline.OfflineParts;
import io.flotilla.host.offline.StoredHost;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Offline maintenance of a host's data directory: {@linkplain #repair repairs} groups that have lost their quorum,
 * {@linkplain #importSnapshot bootstraps} groups from exported snapshots, and {@linkplain #discard discards} replicas.
 * The directory stays locked until {@link #close}.
 *
 * <p>Every method blocks on disk I/O. A change is durable when the method returns; if it throws, nothing has changed.
 * Not thread safe.
 */
public final class StoppedHost implements AutoCloseable {
    private final OfflineParts parts;

    private StoppedHost(OfflineParts parts) {
        this.parts = parts;
    }

    /**
     * Opens the data directory, given the host's usual configuration. Does not use the network. A host that has never
     * run can be opened to import snapshots.
     *
     * @throws FlotillaException.BadDirectory if the host is running, or the directory is corrupt, has a newer format or
     *     belongs to another host
     */
    public static StoppedHost open(NodeHostConfig config) {
        return new StoppedHost(OfflineParts.of(StoredHost.open(config)));
    }

    /** Returns a repair plan for every local replica, ordered by group id. Changes nothing. */
    public List<RepairPlan> plans() {
        return parts.repairs().plans();
    }

    /**
     * Returns the repair plan for one group. Changes nothing.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public RepairPlan plan(long groupId) {
        return parts.repairs().plan(groupId);
    }

    /**
     * Makes the local replica the only member of a group that has permanently lost a majority of its voters. After the
     * host restarts, the group continues with the whole local log; add members with {@link NodeHost#addMember}. Writes
     * that only the lost members acknowledged are lost.
     *
     * <p>Never repair a group on two hosts, or while its other members are running: that causes a split brain. Former
     * members that reconnect to this host are quarantined and keep their logs. They can rejoin after {@link #discard}
     * on their hosts.
     *
     * @param plan this host's current plan; passing it confirms that the caller accepts the data loss
     * @throws FlotillaException.InvalidRequest if the plan is not the current one, or has an obstacle
     */
    public void repair(RepairPlan plan) {
        parts.repairs().repair(plan, 0);
    }

    /**
     * Permanently deletes the local replica with its log and snapshots. The host can rejoin as a new member
     * ({@link GroupConfig#joining}). The directory of a {@code DirectoryStateMachine} is deleted too. The caller
     * must delete the data of any other on-disk state machine.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public void discard(long groupId) {
        parts.repairs().discard(groupId);
    }

    /**
     * Lets a host run again that a peer has disabled, so that its data can be read or exported. Does nothing if the
     * host is not disabled. The peer's knowledge stays, so keep the host away from the former cluster, or it is
     * disabled again.
     *
     * @throws FlotillaException.InvalidRequest if the host was rolled back and still shares a group with other hosts.
     *     Its votes cannot be trusted, so {@link #repair} or {@link #discard} each group first
     */
    public void reenable() {
        parts.repairs().reenable(Set.of());
    }

    /**
     * Bootstraps a new group from a file written by {@link NodeHost#exportSnapshot}. Call this on every initial
     * member's host with the same file and members, then start the replicas with {@code founding}, as for any new
     * group. The old group's logs and membership do not carry over.
     *
     * @param founding the local replica and all initial members
     * @return the snapshot that the group starts from
     * @throws FlotillaException.BadSnapshot if the file is corrupt, truncated, not a snapshot, or from another group or
     *     a newer release
     * @throws FlotillaException.InvalidRequest if this host has a replica of the group, had one with the same or a
     *     higher id, or has no replica in {@code founding}
     * @throws FlotillaException.SnapshotFailed if the file cannot be copied into the data directory
     */
    public SnapshotInfo importSnapshot(GroupConfig founding, Path file) {
        return parts.imports().importSnapshot(founding, file);
    }

    /**
     * As {@link #importSnapshot}, from a state that the application supplies, such as one from its own backup. The
     * group starts with a {@linkplain LeaderInfo#repairCount repair count} of 1.
     */
    public SnapshotInfo importState(GroupConfig founding, InitialData data) {
        return parts.imports().importState(founding, data);
    }

    /**
     * Reads a replica's whole log and snapshot, and verifies their checksums.
     *
     * @throws FlotillaException.BadDirectory if something is damaged or missing
     */
    public void verify(long groupId) {
        parts.logs().verify(groupId);
    }

    /**
     * As {@link #verify(long)}, and checks that the log can be replayed on top of the state of an on-disk state
     * machine.
     *
     * @param appliedIndex the index that the state machine's {@code open} would return; 0 if it has no data
     * @throws FlotillaException.BadDirectory if something is damaged or missing, or the replica could not start with
     *     that state
     */
    public void verify(long groupId, long appliedIndex) {
        parts.logs().verify(groupId, appliedIndex);
    }

    /**
     * Lets a replica start although its state covers a command that a failed {@code update} did not complete. Use this
     * if the state is correct, for example because release 0.5 has replayed the command after a rollback. Does not lift
     * a quarantine, and does nothing if no such command is recorded.
     *
     * <p>A command that the state lacks stays lost, so replicas may differ. If no replica has a correct state, accept
     * one, {@link #repair} the group on its host, and {@link #discard} the others.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public void acceptState(long groupId) {
        parts.logs().acceptState(groupId);
    }

    /**
     * Drops the log entries and the snapshot that an on-disk state machine no longer needs. A member that lacks those
     * entries will be sent a snapshot. Does nothing while the replica has a snapshot to install.
     *
     * @param appliedIndex the index that the state machine's {@code open} would return; its state must be durable
     * @throws FlotillaException.InvalidRequest if the state machine is not on disk, or the index is beyond the log
     */
    public void truncateLog(long groupId, long appliedIndex) {
        parts.logs().truncate(groupId, appliedIndex);
    }

    /**
     * Returns why a replica was quarantined, its state was found damaged, or its state failed to open at its last
     * start; empty if none of these is recorded.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public Optional<String> failure(long groupId) {
        return parts.records().failure(groupId);
    }

    /**
     * The operations that only Flotilla's own modules use.
     *
     * @hidden
     */
    @SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
    public OfflineParts parts() {
        return parts;
    }

    /** Unlocks the directory so that the host can be started. Idempotent. */
    @Override
    public void close() {
        parts.host().close();
    }
}
