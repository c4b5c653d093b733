package io.flotilla.placement;

import java.util.ArrayList;
import java.util.List;

/** A host while a plan is computed. Ordered by load. */
final class PlannedHost implements Comparable<PlannedHost> {
    final String id;
    final int number;
    final int zone;
    final ClusterView.Host state;
    /** It is leaving, or is not in the configuration. */
    final boolean leaving;
    /** The groups counted in {@link #load} that may be moved away. */
    final List<PlannedGroup> movable = new ArrayList<>();
    /** Its replicas are to be rebuilt elsewhere. */
    boolean dead;
    /** The number of its replicas, or of its leaderships while those are balanced. */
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

    /** It is up and stays. */
    boolean isAvailable() {
        return state.up() && !leaving;
    }

    @Override
    public int compareTo(PlannedHost other) {
        return load != other.load ? Integer.compare(load, other.load) : Integer.compare(number, other.number);
    }
}
