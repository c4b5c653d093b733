package io.flotilla;

import io.flotilla.config.GroupConfig;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.host.offline.OfflineImport;
import io.flotilla.host.offline.OfflineLogs;
import io.flotilla.host.offline.OfflineRecords;
import io.flotilla.host.offline.OfflineRepair;
import io.flotilla.host.offline.PeerProbe;
import io.flotilla.host.offline.StoredHost;
import io.flotilla.spi.StoreInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * Offline maintenance of a host's data directory: {@linkplain #repair repairs} groups that have lost their quorum,
 * {@linkplain #importSnapshot bootstraps} groups from exported snapshots, and {@linkplain #discard discards} replicas.
 * The directory stays locked until {@link #close}.
 *
 * <p>Every method blocks on disk I/O. A change is durable when the method returns; if it throws, nothing has changed.
 * Not thread safe.
 */
public final class StoppedHost implements AutoCloseable {
    private final StoredHost host;
    private final OfflineRepair repairs;
    private final OfflineImport imports;
    private final OfflineLogs logs;
    private final OfflineRecords records;

    private StoppedHost(StoredHost host) {
        this.host = host;
        this.repairs = new OfflineRepair(host);
        this.imports = new OfflineImport(host);
        this.logs = new OfflineLogs(host);
        this.records = new OfflineRecords(host);
    }

    /**
     * Opens the data directory, given the host's usual configuration. Does not use the network. A host that has never
     * run can be opened to import snapshots.
     *
     * @throws FlotillaException.BadDirectory if the host is running, or the directory is corrupt, has a newer format or
     *     belongs to another host
     */
    public static StoppedHost open(NodeHostConfig config) {
        return new StoppedHost(StoredHost.open(config));
    }

    /** Returns a repair plan for every local replica, ordered by group id. Changes nothing. */
    public List<RepairPlan> plans() {
        return repairs.plans();
    }

    /**
     * Returns the repair plan for one group. Changes nothing.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public RepairPlan plan(long groupId) {
        return repairs.plan(groupId);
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
        repairs.repair(plan, 0);
    }

    /**
     * As {@link #repair(RepairPlan)}, for a recovery to the generation of {@code cluster}. The group then assigns
     * higher replica ids than the repairs of earlier generations did, also those that this host has missed. A host that
     * has deleted a replica refuses all ids up to that replica's.
     */
    public void repair(RepairPlan plan, ClusterId cluster) {
        repairs.repair(plan, cluster.generation());
    }

    /**
     * Permanently deletes the local replica with its log and snapshots. The host can rejoin as a new member
     * ({@link GroupConfig#joining}). The directory of a {@code DirectoryStateMachine} is deleted too. The caller
     * must delete the data of any other on-disk state machine.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public void discard(long groupId) {
        repairs.discard(groupId);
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
        reenable(Set.of());
    }

    /**
     * As {@link #reenable()}, but these groups may still have other members. The caller must keep their local replicas
     * from starting, with {@link ClusterGuard#mayStart}, until it has deleted or repaired them.
     */
    public void reenable(Set<Long> keptStopped) {
        repairs.reenable(keptStopped);
    }

    /**
     * Forgets how far the log stores of these peers had got, so that this host no longer disables them as rolled back.
     * That is safe only if each of their replicas is repaired or deleted before it runs again.
     */
    public void acceptRollbackOf(Collection<String> hostIds) {
        records.forgetPositions(hostIds);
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
        return imports.importSnapshot(founding, file);
    }

    /**
     * Reads a whole export, and checks it as {@link #importSnapshot} does.
     *
     * @throws FlotillaException.BadSnapshot if it is corrupt, truncated, not a snapshot, or from a newer release
     */
    public static SnapshotInfo verifySnapshot(Path file) {
        return OfflineImport.verify(file);
    }

    /**
     * Checks that the disks have room to import all these exports, and to unpack them. If the state directory
     * has a directory {@code imports}, on-disk states wait there for their first start, and not on the log's disk.
     *
     * @throws FlotillaException.SnapshotFailed with the missing space
     */
    public void requireRoomFor(Collection<Path> files) {
        imports.requireRoom(files);
    }

    /**
     * As {@link #importSnapshot}, from a state that the application supplies, such as one from its own backup. The
     * group starts with a {@linkplain LeaderInfo#repairCount repair count} of 1.
     */
    public SnapshotInfo importState(GroupConfig founding, InitialData data) {
        return imports.importState(founding, data);
    }

    /**
     * Reads a replica's whole log and snapshot, and verifies their checksums.
     *
     * @throws FlotillaException.BadDirectory if something is damaged or missing
     */
    public void verify(long groupId) {
        logs.verify(groupId);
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
        logs.verify(groupId, appliedIndex);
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
        logs.acceptState(groupId);
    }

    /**
     * Drops the log entries and the snapshot that an on-disk state machine no longer needs. A member that lacks those
     * entries will be sent a snapshot. Does nothing while the replica has a snapshot to install.
     *
     * @param appliedIndex the index that the state machine's {@code open} would return; its state must be durable
     * @throws FlotillaException.InvalidRequest if the state machine is not on disk, or the index is beyond the log
     */
    public void truncateLog(long groupId, long appliedIndex) {
        logs.truncate(groupId, appliedIndex);
    }

    /**
     * Replaces the timeouts and limits with which {@link Groups#startAll} starts these replicas. Their replica ids and
     * initial members are ignored.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of one of the groups
     */
    public void configure(Collection<GroupConfig> replicas) {
        records.configure(replicas);
    }

    /**
     * Records that these groups were destroyed, so that a restored cluster cannot use their ids again. Call it before
     * the first start. Skips each group of which this host has or had a replica.
     */
    public void markDestroyed(Collection<Long> groupIds) {
        records.markDestroyed(groupIds);
    }

    /** Returns the groups that this host has recorded as destroyed, in ascending order. */
    public List<Long> destroyedGroups() {
        return records.destroyedGroups();
    }

    /**
     * Records that these groups are destroyed, although this host has replicas of them. Those no longer start, and keep
     * their data until they are deleted. The host reports the destruction to its peers and to the group registry.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of one of the groups
     */
    public void abandon(Collection<Long> groupIds) {
        records.abandon(groupIds);
    }

    /**
     * Forgets that these groups were destroyed, so that this host no longer destroys their replicas on other hosts, and
     * can join them under a new replica id. Use it only if the history that has destroyed them is given up.
     */
    public void forgetDestruction(Collection<Long> groupIds) {
        records.forgetDestruction(groupIds);
    }

    /**
     * Forgets all tombstones of these groups, so that their ids can be used again. Use it only if the history that has
     * created them is given up, and none of their replicas can run again.
     */
    public void forgetGroups(Collection<Long> groupIds) {
        records.forgetGroups(groupIds);
    }

    /**
     * Returns the {@linkplain Groups#uid uid} of a group.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public long groupUid(long groupId) {
        return records.groupUid(groupId);
    }

    /** Returns the random id of the log store, by which memberships name it. */
    public long storeIncarnation() {
        return records.storeIncarnation();
    }

    /** Whether a peer has disabled this host; see {@link #reenable}. */
    public boolean isDisabled() {
        return records.isDisabled();
    }

    /**
     * Returns why a replica was quarantined, its state was found damaged, or its state failed to open at its last
     * start; empty if none of these is recorded.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public Optional<String> failure(long groupId) {
        return records.failure(groupId);
    }

    /**
     * Whether a replica is expected to start and vote: it is not quarantined, and its state did not fail to open at its
     * last start. A damaged state does not keep it from voting.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     */
    public boolean canRun(long groupId) {
        return records.canRun(groupId);
    }

    /**
     * Returns the outline of a replica's log.
     *
     * @throws FlotillaException.UnknownGroup if this host has no replica of the group
     * @throws FlotillaException.BadDirectory if the log is damaged or missing
     */
    public LogOutline outline(long groupId) {
        return logs.outline(groupId);
    }

    /**
     * Returns the state of each group in the registry, including the destroyed ones, as the local replica of the
     * metadata group has it at the end of its log.
     *
     * @throws FlotillaException.UnknownGroup if this host has no such replica
     * @throws FlotillaException.BadDirectory if its log or snapshot is damaged
     */
    public SortedMap<Long, GroupState> registeredGroups() {
        return logs.registeredGroups();
    }

    /**
     * Returns the ids of the hosts in the last placement configuration that this host has known, in ascending order.
     */
    public List<String> placedHosts() {
        return List.copyOf(PeerProbe.placedHosts(host).keySet());
    }

    /**
     * Dials peers with this host's transport and certificate, and returns those that answer, ordered by id. It tries
     * all their known addresses, and skips a peer without any. A peer is listed again for each address that gives
     * another answer. Neither side records anything. Only the probes use the network.
     *
     * @param timeout the longest wait for all peers together
     * @throws FlotillaException.InvalidRequest if the transport cannot start, for example without its certificate
     */
    public List<RunningPeer> probe(Collection<String> hostIds, Duration timeout) {
        return new PeerProbe(host)
                .run(hostIds::contains, timeout).stream()
                        .filter(peer -> peer.unresponsiveAt().isEmpty())
                        .toList();
    }

    /**
     * As {@link #probe(Collection, Duration)}, for every peer of which this host knows an address. It also lists the
     * peers that are {@linkplain RunningPeer#unresponsiveAt unresponsive}.
     */
    public List<RunningPeer> probe(Duration timeout) {
        return new PeerProbe(host).run(any -> true, timeout);
    }

    /** Returns the size of the log store. */
    public StoreInfo storeInfo() {
        return logs.storeInfo();
    }

    /** Unlocks the directory so that the host can be started. Idempotent. */
    @Override
    public void close() {
        host.close();
    }
}
