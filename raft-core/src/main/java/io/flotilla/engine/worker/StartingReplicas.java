package io.flotilla.engine.worker;

import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The groups of a step worker whose replica is not in {@link ActiveReplicas} yet. The lifecycle changes these
 * collections, and the request router reads them. All are keyed by group, and owned by the step worker.
 */
public final class StartingReplicas {
    /** Start commands that wait for their writes to become durable. */
    public final NavigableMap<Long, Control.Start> bootstrapping = new TreeMap<>();
    /** Start commands that wait for the other initial members. */
    public final NavigableMap<Long, Control.Start> waiting = new TreeMap<>();
    /** Those of {@link #waiting} whose store is accepted, and that wait for the answers about their group. */
    public final NavigableMap<Long, Control.Start> checking = new TreeMap<>();
    /** Why an initial member waits, or was deleted, because a peer has another group with its id. */
    public final NavigableMap<Long, String> refused = new TreeMap<>();
    /** Quarantined replicas: shown in the status, but not running. */
    public final NavigableMap<Long, Control.Start> quarantined = new TreeMap<>();
    /** Groups that this host waits to join. */
    public final Set<Long> joining = new TreeSet<>();
    /** Groups whose replica is installing a snapshot. */
    public final Set<Long> installing = new TreeSet<>();

    /**
     * Returns the start command of the group's waiting, bootstrapping or quarantined replica; null if there is none.
     */
    public Control.@Nullable Start find(long groupId) {
        Control.Start start = waiting.get(groupId);
        start = start != null ? start : bootstrapping.get(groupId);
        return start != null ? start : quarantined.get(groupId);
    }

    /** Removes and returns what {@link #find} returns. */
    public Control.@Nullable Start remove(long groupId) {
        Control.Start start = find(groupId);
        waiting.remove(groupId);
        Control.Start checked = checking.remove(groupId);
        if (checked != null && !checked.handle().isRemoved()) {
            refused.remove(groupId);
        }
        bootstrapping.remove(groupId);
        quarantined.remove(groupId);
        return start;
    }

    public boolean isInstalling(long groupId) {
        return installing.contains(groupId);
    }

    /** Whether a replica of the group is expected, although no start command has arrived yet. */
    public boolean isExpected(long groupId) {
        return joining.contains(groupId) || isInstalling(groupId);
    }
}
