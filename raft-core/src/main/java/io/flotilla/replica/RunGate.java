package io.flotilla.replica;

import io.flotilla.model.GroupFeatures;
import io.flotilla.model.Member;
import io.flotilla.raft.RaftNode;

/** Keeps packed blocks out of a leader's log until its membership has recorded {@link GroupFeatures#RUNS}. */
final class RunGate {
    private static final int LONG_RUN = 16;

    private RunGate() {}

    /** Whether packing saves enough for the run to be worth a membership entry, or a block of its own. */
    static boolean isLong(int commands) {
        return commands >= LONG_RUN;
    }

    /** Records the feature if every member is connected, and can read packed blocks. */
    static void tryOpen(RaftNode raft, PeerStatus peers, long nowNs) {
        if (isOpen(raft)) {
            return;
        }
        for (Member member : raft.membership().members().values()) {
            if (!peers.isConnectedWithRuns(member.hostId())) {
                return;
            }
        }
        FeatureChange.tryRecord(GroupFeatures.RUNS, raft, nowNs);
    }

    /**
     * Whether the leader may pack blocks. They follow the membership entry in the log, so that need not be committed.
     */
    static boolean isOpen(RaftNode raft) {
        return raft.membership().features().supports(GroupFeatures.RUNS);
    }
}
