package io.flotilla.engine.runtime;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.snapshot.SnapshotMeter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Watches the progress of replicas that are starting, on whichever thread. Thread safe. */
public final class StartWatch {
    private final Map<Long, SnapshotPace> byGroup = new TreeMap<>();
    private volatile boolean watching;

    public synchronized void begin(long groupId, SnapshotMeter meter, long nowNs) {
        byGroup.put(groupId, new SnapshotPace(meter, nowNs));
        watching = true;
    }

    /** Ends the watch, unless a later start of the group has replaced it. */
    public synchronized void end(long groupId, SnapshotMeter meter) {
        byGroup.computeIfPresent(groupId, (id, pace) -> pace.meter == meter ? null : pace);
        watching = !byGroup.isEmpty();
    }

    /** Whether a step worker must keep calling {@link #sample}. */
    public boolean isWatching() {
        return watching;
    }

    /** Call several times a second. */
    public synchronized void sample(long nowNs) {
        byGroup.values().forEach(pace -> pace.sample(nowNs));
    }

    /** Describes each start that has made no progress for {@code stalledNs}. */
    public synchronized List<Problem> describeStalledStarts(long stalledNs) {
        List<Problem> problems = new ArrayList<>(0);
        byGroup.forEach((groupId, pace) -> {
            if (pace.stalledNs() >= stalledNs) {
                boolean isRestoring = pace.meter.bytes() > 0 || pace.meter.isInStorage();
                problems.add(Problem.ofGroup(
                        ProblemKind.NO_PROGRESS,
                        groupId,
                        "group " + groupId
                                + (isRestoring
                                        ? " has made no progress in restoring a snapshot at its start for "
                                        : " has been opening for ")
                                + pace.stalledNs() / 1_000_000 + " ms; it waits for "
                                + (pace.meter.isInStorage() ? "the snapshot storage" : "the state machine")));
            }
        });
        return problems;
    }
}
