package io.flotilla.engine.runtime;

import io.flotilla.snapshot.SnapshotMeter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Watches the progress of replicas that are starting. They run on their caller's thread, which no pool watches. Thread safe. */
public final class StartWatch {
    /**
     * One start.
     *
     * @param onSlowRestore runs once, on a step worker, if the restore of a snapshot is slow or hangs; must not block
     */
    public record Start(SnapshotMeter meter, Runnable onSlowRestore) {
        /** A start for which no other start waits. */
        public static Start alone() {
            return new Start(new SnapshotMeter(), () -> {});
        }
    }

    private static final class Watched {
        final Start start;
        final SnapshotPace pace;
        boolean isSlow;

        Watched(Start start, long nowNs) {
            this.start = start;
            this.pace = new SnapshotPace(start.meter, nowNs);
        }

        boolean isRestoring() {
            return start.meter.bytes() > 0 || start.meter.isInStorage();
        }
    }

    private final Map<Long, Watched> byGroup = new TreeMap<>();
    private final long patienceNs;

    /** @param patienceNs for how long a start may be slow, or make no progress, before this class acts */
    public StartWatch(long patienceNs) {
        this.patienceNs = patienceNs;
    }

    public synchronized void begin(long groupId, Start start, long nowNs) {
        byGroup.put(groupId, new Watched(start, nowNs));
    }

    /** Ends the watch, unless a later start of the group has replaced it. */
    public synchronized void end(long groupId, Start start) {
        byGroup.computeIfPresent(groupId, (id, each) -> each.start.equals(start) ? null : each);
    }

    /** Call several times a second. */
    public synchronized void sample(long nowNs) {
        for (Watched each : byGroup.values()) {
            each.pace.sample(nowNs);
            if (!each.isSlow && each.isRestoring() && each.pace.slowNs() >= patienceNs) {
                each.isSlow = true;
                each.start.onSlowRestore.run();
            }
        }
    }

    /** Describes each start that makes no progress. */
    public synchronized List<String> describeStalledStarts() {
        List<String> text = new ArrayList<>(0);
        byGroup.forEach((groupId, each) -> {
            long stalledNs = each.pace.stalledNs();
            if (stalledNs >= patienceNs) {
                text.add("group " + groupId
                        + (each.isRestoring()
                                ? " has made no progress in restoring a snapshot at its start for "
                                : " has been opening for ")
                        + stalledNs / 1_000_000 + " ms; it waits for "
                        + (each.start.meter.isInStorage() ? "the snapshot storage" : "the state machine"));
            }
        });
        return text;
    }
}
