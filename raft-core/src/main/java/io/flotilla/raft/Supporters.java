package io.flotilla.raft;

import io.flotilla.raft.Support.Heartbeats;
import io.flotilla.raft.Support.Liveness;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Aggregates the {@link Support} of all members for a leader. */
final class Supporters {
    private Supporters() {}

    /** Whether the leader and its supporters are a quorum, so that it needs no quorum check. */
    static boolean areQuorum(Replication replication, IndexedMembership replicas) {
        return isQuorum(replication, replicas, progress -> progress.liveness() == Liveness.PULSES);
    }

    private static boolean isQuorum(Replication replication, IndexedMembership replicas, Predicate<Progress> counts) {
        @Nullable Progress[] progresses = replication.progresses();
        boolean[] counted = new boolean[progresses.length];
        for (int i = 0; i < counted.length; i++) {
            Progress progress = progresses[i];
            counted[i] = progress == null || counts.test(progress);
        }
        return Quorum.isQuorumActive(counted, replicas.incoming(), replicas.outgoing());
    }

    /** The kind of heartbeats that the members need. They are not rate-limited while commits wait for a probe. */
    static Heartbeats heartbeats(Replication replication, IndexedMembership replicas) {
        Heartbeats needed = Heartbeats.NONE;
        boolean probesSupporter = false;
        for (Progress progress : replication.progresses()) {
            if (progress != null && progress.needsHeartbeatRounds()) {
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

    /**
     * The lowest count of unanswered rounds among the recipients of the next heartbeat round; 0 if there are no
     * recipients.
     */
    static int unansweredRounds(Replication replication, boolean toAll) {
        int fewest = Integer.MAX_VALUE;
        for (Progress progress : replication.progresses()) {
            if (progress != null && (toAll || progress.needsHeartbeatRounds())) {
                fewest = Math.min(fewest, progress.unansweredRounds());
            }
        }
        return fewest == Integer.MAX_VALUE ? 0 : fewest;
    }

    /**
     * Marks members as active if they are tracked by pulses and have no response outstanding. Call before appending to
     * the log.
     */
    static void markActiveByPulses(Replication replication, long lastIndex, long nowNs) {
        for (Progress progress : replication.progresses()) {
            if (progress != null) {
                progress.markActiveByPulses(lastIndex, nowNs);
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
