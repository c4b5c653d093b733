package io.flotilla.engine.flow;

import io.flotilla.config.GroupConfig;
import io.flotilla.config.Limits;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The times after which a host gives up on a peer or on its disk. Those for peers grow with the election timeout and
 * the measured round trip. Thread safe.
 */
public final class Timings {
    /**
     * After a log store stall of this length, a host gives up its leaderships and is not ready. A slow disk stays below
     * it.
     */
    public static final long STORE_STALL_NS = 5_000_000_000L;

    private static final long DEFAULT_ELECTION_NS = GroupConfig.DEFAULT_ELECTION_TIMEOUT_MS * 1_000_000L;
    private static final int ROUND_TRIPS_PER_RESPONSE = 4;

    private final AtomicLong shortestElectionNs = new AtomicLong(Long.MAX_VALUE);
    private volatile long longestRoundTripNs;

    /** Called for each replica that starts. */
    public void onReplicaStarted(long electionTimeoutNs) {
        shortestElectionNs.accumulateAndGet(electionTimeoutNs, Math::min);
    }

    void setLongestRoundTripNs(long ns) {
        longestRoundTripNs = ns;
    }

    /**
     * The shortest election timeout of the replicas that this host has started, or the default if it has started none.
     */
    public long electionTimeoutNs() {
        long shortest = shortestElectionNs.get();
        return shortest == Long.MAX_VALUE ? DEFAULT_ELECTION_NS : shortest;
    }

    /**
     * The time for a peer to answer by itself. A short election timeout does not lower it below the default, because
     * the answer may wait for a connection or an apply thread. A round trip counts only up to the election timeout, so
     * one faulty peer cannot stretch it without limit.
     */
    public long responseTimeoutNs() {
        long electionNs = electionTimeoutNs();
        return Math.max(
                Math.max(DEFAULT_ELECTION_NS, electionNs),
                ROUND_TRIPS_PER_RESPONSE * Math.min(electionNs, longestRoundTripNs));
    }

    /** The time for one attempt of a request that may need a leader lookup and a commit. */
    public long attemptTimeoutNs() {
        return 2 * responseTimeoutNs();
    }

    /** The time without an answer to a probe after which a long call to that host fails, and its connection is dead. */
    public long probeTimeoutNs() {
        return 3 * responseTimeoutNs();
    }

    /**
     * How long a host keeps dialling a peer that it needs only while connected. That covers the replacement of a dead
     * connection: one probe timeout to detect it, a lost attempt to connect, and the next attempt.
     */
    public long peerExpiryNs() {
        return 5 * probeTimeoutNs();
    }

    /**
     * Until when a request or a response may wait for credit. It leaves time for the answer to arrive: otherwise an
     * overloaded link would carry only messages that miss their deadlines.
     */
    public long sendDeadlineNs(long deadlineNs, long nowNs) {
        return deadlineNs - Math.min(responseTimeoutNs(), (deadlineNs - nowNs) / 2);
    }

    /** The longest queue in a socket. Heartbeats wait behind it, and three are sent per election timeout. */
    long maxQueueingDelayNs() {
        return electionTimeoutNs() / 3;
    }

    /**
     * The time that an attempt gets on top of its usual timeout: a second for each whole MiB, because a retry starts
     * from the first byte.
     */
    public static long transferAllowanceNs(int bytes) {
        return bytes / Limits.MAX_FRAME_BYTES * 1_000_000_000L;
    }
}
