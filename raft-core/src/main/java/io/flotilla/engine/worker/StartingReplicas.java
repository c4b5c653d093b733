package io.flotilla.engine.worker;

import io.flotilla.replica.ReplicaPhase;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The groups of a step worker whose replica is not in {@link ActiveReplicas} yet. The lifecycle changes them, and the
 * request router reads them. Owned by the step worker.
 */
public final class StartingReplicas {
    /** By group: the start of a replica that has not run yet. Its handle has its {@link ReplicaPhase}. */
    private final Map<Long, Control.Start> starts = new TreeMap<>();
    /** An index of the starts that wait for other initial members, because every iteration asks for them. */
    private final NavigableSet<Long> waiting = new TreeSet<>();

    private final NavigableSet<Long> waitingView = Collections.unmodifiableNavigableSet(waiting);
    /** Why an initial member waits, or was deleted, because a peer has another group with its id. */
    private final Map<Long, String> refusals = new TreeMap<>();

    private final Set<Long> joining = new TreeSet<>();
    private final Set<Long> installing = new TreeSet<>();

    /** The start of the group's starting, waiting or quarantined replica; null if there is none. */
    public Control.@Nullable Start find(long groupId) {
        return starts.get(groupId);
    }

    /** Whether that start is still pending. Its replica may have been stopped, deleted or activated. */
    public boolean contains(Control.Start start) {
        Control.Start found = find(start.groupId());
        return found != null && found.handle() == start.handle();
    }

    public void add(Control.Start start) {
        starts.put(start.groupId(), start);
    }

    /** Adds a start that is {@code AWAITING_MEMBERS} or {@code CHECKING}. */
    public void addWaiting(Control.Start start) {
        add(start);
        waiting.add(start.groupId());
    }

    /** Removes and returns what {@link #find} returns. The refusal of a deleted replica stays. */
    public Control.@Nullable Start remove(long groupId) {
        waiting.remove(groupId);
        Control.Start start = starts.remove(groupId);
        if (start != null && start.handle().status().phase() == ReplicaPhase.CHECKING) {
            refusals.remove(groupId);
        }
        return start;
    }

    /** A live view of the groups whose replica waits for other initial members. */
    public NavigableSet<Long> waitingGroups() {
        return waitingView;
    }

    /** The number of starts that are not quarantined. */
    public long pendingCount() {
        return starts.values().stream()
                .filter(start -> start.quarantine() == null)
                .count();
    }

    public @Nullable String refusalOf(long groupId) {
        return refusals.get(groupId);
    }

    /** Sets or clears the refusal of a group, and returns the previous one. */
    public @Nullable String setRefusal(long groupId, @Nullable String reason) {
        return reason == null ? refusals.remove(groupId) : refusals.put(groupId, reason);
    }

    /** Whether this host waits for an invitation to the group. */
    public boolean isJoining(long groupId) {
        return joining.contains(groupId);
    }

    public void setJoining(long groupId, boolean value) {
        var unused = value ? joining.add(groupId) : joining.remove(groupId);
    }

    /** Whether the group's replica is installing a snapshot. */
    public boolean isInstalling(long groupId) {
        return installing.contains(groupId);
    }

    public void setInstalling(long groupId, boolean value) {
        var unused = value ? installing.add(groupId) : installing.remove(groupId);
    }

    /** Whether a replica of the group is expected, although no start command has arrived yet. */
    public boolean isExpected(long groupId) {
        return isJoining(groupId) || isInstalling(groupId);
    }
}
