package io.flotilla.raft;

import io.flotilla.raft.Support.Heartbeats;
import io.flotilla.raft.Support.Liveness;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Aggregates the {@link Support} of all members for a leader. */
final class Supporters {
    private Supporters() {}

    /** Whether the leader and its supporters are a quorum, so that it needs no quorum check. */
    static boolean areQuorum(Replication replication, Replicas replicas) {
        return isQuorum(replication, replicas, progress -> progress.liveness() == Liveness.PULSES);
    }

    private static boolean isQuorum(Replication replication, Replicas replicas, Predicate<Progress> counts) {
        @Nullable Progress[] progresses = replication.progresses();
        boolean[] counted = new boolean[progresses.length];
        for (int i = 0; i < counted.length; i++) {
            Progress progress = progresses[i];
            counted[i] = progress == null || counts.test(progress);
        }
        return Quorum.active(counted, replicas.incoming(), replicas.outgoing());
    }

    /** The heartbeats that the members need. A probe that commits are waiting for is not paced. */
    static Heartbeats heartbeats(Replication replication, Replicas replicas) {
        Heartbeats needed = Heartbeats.NONE;
        boolean probesSupporter = false;
        for (Progress progress : replication.progresses()) {
            if (progress != null && progress.needsRounds()) {
                if (progress.liveness() == Liveness.HEARTBEATS) {
                    return Heartbeats.REGULAR;
                }
                needed = Heartbeats.PACED;
                probesSupporter |= progress.liveness() == Liveness.PULSES && progress.state() == Progress.State.PROBE;
            }
        }
        return probesSupporter && !isQuorum(replication, replicas, each -> each.state() != Progress.State.PROBE)
                ? Heartbeats.REGULAR
                : needed;
    }

    /** The fewest rounds that any recipient of the next one has left unanswered; 0 if it has no recipient. */
    static int unansweredRounds(Replication replication, boolean toAll) {
        int fewest = Integer.MAX_VALUE;
        for (Progress progress : replication.progresses()) {
            if (progress != null && (toAll || progress.needsRounds())) {
                fewest = Math.min(fewest, progress.unansweredRounds());
            }
        }
        return fewest == Integer.MAX_VALUE ? 0 : fewest;
    }

    /** Call before the log grows. */
    static void creditPulses(Replication replication, long lastIndex, long nowNs) {
        for (Progress progress : replication.progresses()) {
            if (progress != null) {
                progress.creditPulses(lastIndex, nowNs);
            }
        }
    }

    static long unansweredSinceNs(Replication replication, long lastIndex) {
        long earliest = Long.MAX_VALUE;
        for (Progress progress : replication.progresses()) {
            if (progress != null) {
                earliest = Math.min(earliest, progress.unansweredSinceNs(lastIndex));
            }
        }
        return earliest;
    }
}
