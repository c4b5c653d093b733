package io.flotilla.sim.fleet;

import io.flotilla.codec.StoredRecord.ClockRecord;
import io.flotilla.placement.Placement;
import io.flotilla.statemachine.StateMachineKind;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The simulation's model of one group. */
final class GroupModel {
    final long id;
    final StateMachineKind kind;
    final Creation creation;
    final History history;
    final Leaderships leaderships;
    final Copies copies;
    final Versions versions;
    /** The clock records that have become durable, by host id and oldest first. */
    final Map<String, List<ClockRecord>> clocks = new TreeMap<>();

    boolean destroyRequested;
    boolean destroyForced;
    /** A destruction was acknowledged, or some host has its tombstone. */
    boolean destroyed;
    /** Whether a caller was told of the destruction, so that the registry has recorded it, if there is one. */
    boolean destroyAcknowledged;
    /** The hosts that have deleted a replica of the destroyed group, and have not been wiped since. */
    final Set<String> tombstoneHosts = new TreeSet<>();

    boolean anyTombstoneWiped;
    /** The longest lease that was requested, in milliseconds. */
    long longestLeaseMs;

    int repairCount;

    private final Cluster cluster;

    private GroupModel(Cluster cluster, long id, List<FleetHost> members, StateMachineKind kind, ChainState initial) {
        this.cluster = cluster;
        this.id = id;
        this.kind = kind;
        this.creation = new Creation(cluster, this, members);
        this.history = new History(cluster, id, initial);
        this.leaderships = new Leaderships(cluster, id);
        this.copies = new Copies();
        this.versions = new Versions(cluster, id);
    }

    /** Registers a group. Its replicas are started by their hosts' operators. */
    static GroupModel add(
            Cluster cluster, long id, List<FleetHost> members, StateMachineKind kind, ChainState initial) {
        GroupModel group = new GroupModel(cluster, id, members, kind, initial);
        cluster.groups.put(id, group);
        cluster.log("create " + group + " on " + members + ", " + kind + ", from " + initial);
        return group;
    }

    /**
     * Forgets what the survivor's log lacks: higher indexes and later terms. That log may end with timer entries that
     * a later leader has replaced on the other members.
     */
    void onRepair(FleetHost survivor, long lastIndex, long lastTerm) {
        repairCount++;
        history.truncate(state -> state.index() > lastIndex || leaderships.termOf(state) > lastTerm);
        leaderships.truncateAfter(history.latest().count(), lastTerm);
        copies.onRepair(survivor.id);
        versions.onRepair(history.latest().count());
    }

    /**
     * Whether no host can tell the destroyed group from one whose replicas are stopped: the tombstones were wiped, or
     * the members were wiped before they wrote one. The registry announces a destruction only while a replica is left.
     */
    boolean isDestructionForgotten() {
        boolean isAnnounced = destroyAcknowledged && cluster.hasRegistry && copies.anyPresent();
        return !isAnnounced && tombstoneHosts.isEmpty() && (anyTombstoneWiped || copies.areAllMembersGone());
    }

    boolean isMetadata() {
        return id == Placement.METADATA_GROUP;
    }

    @Override
    public String toString() {
        return isMetadata() ? "the metadata group" : "group " + id;
    }
}
