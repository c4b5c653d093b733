package io.flotilla.placement;

import java.util.ArrayList;
import java.util.List;

/** A host while a plan is computed. Ordered by load. */
final class PlannedHost implements Comparable<PlannedHost> {
    final String id;
    final int number;
    final int zone;
    final ClusterView.Host state;
    /** Whether the host is leaving, or is not in the configuration. */
    final boolean leaving;
    /** The groups counted in {@link #load} that may be moved away. */
    final List<PlannedGroup> movable = new ArrayList<>();
    /** Whether the host has been down for so long that its replicas are to be rebuilt elsewhere. */
    boolean dead;
    /** The number of replicas on the host, or of its leaderships while leaders are being balanced. */
    int load;

    PlannedHost(String id, int number, int zone, ClusterView.Host state, boolean leaving) {
        this.id = id;
        this.number = number;
        this.zone = zone;
        this.state = state;
        this.leaving = leaving;
    }

    boolean acceptsReplicas() {
        return state.acceptsReplicas() && isAvailable();
    }

    /** Whether the host is up and not leaving. */
    boolean isAvailable() {
        return state.up() && !leaving;
    }

    @Override
    public int compareTo(PlannedHost other) {
        return load != other.load ? Integer.compare(load, other.load) : Integer.compare(number, other.number);
    }
}
