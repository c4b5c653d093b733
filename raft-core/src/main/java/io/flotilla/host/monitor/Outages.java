package io.flotilla.host.monitor;

/**
 * Decides whether the link to one peer is bad: it is down, has just been down, or keeps failing. It gets one observation a
 * second. Not thread safe.
 */
final class Outages {
    private static final long SECOND_NS = 1_000_000_000L;
    /** A silence of this length makes a link bad. It does not depend on local settings, so that all hosts agree on a crash. */
    static final long DOWN_NS = Slowness.SECONDS_TO_BECOME_SLOW * SECOND_NS;

    private static final long RECOVERY_NS = Slowness.SECONDS_TO_RECOVER * SECOND_NS;
    /** An outage is a repeat if it begins within this time of the previous one, or of the wait after it. */
    private static final long REPEAT_NS = 60 * SECOND_NS;

    private static final long FIRST_WAIT_NS = 30 * SECOND_NS;
    private static final long MAX_WAIT_NS = 8 * FIRST_WAIT_NS;

    /**
     * What a host knows about a peer at one moment.
     *
     * @param down whether the peer has been silent for {@link #DOWN_NS}
     * @param silent whether it has been silent for longer than it should ever be
     * @param endedNs the length of such a silence that has ended since the last observation; 0 for none
     * @param process the incarnation of its process
     * @param draining whether it has announced a drain, as it does before it closes
     */
    record Observation(boolean down, boolean silent, long endedNs, long process, boolean draining) {}

    private long process;
    private boolean wasDraining;
    private boolean hadOutage;
    private long beganNs;
    private long endedNs;
    /** The wait after the last outage; 0 if that was no repeat. */
    private long waitNs;

    private long badUntilNs;

    Outages(long nowNs) {
        badUntilNs = nowNs;
    }

    /** Returns whether the link is bad. */
    boolean observe(Observation peer, long nowNs) {
        boolean restarted = peer.process != process;
        if (peer.endedNs > 0 && !(restarted && wasDraining)) {
            onSilenceEnded(nowNs - peer.endedNs, restarted, nowNs);
        }
        process = peer.process;
        wasDraining = peer.draining || (wasDraining && !restarted && (peer.silent || peer.down));
        boolean failsAgain = peer.silent && !wasDraining && isRepeat(nowNs) && !isContinued(nowNs - DOWN_NS / 2);
        return peer.down || failsAgain || nowNs - badUntilNs < 0;
    }

    private void onSilenceEnded(long startNs, boolean restarted, long nowNs) {
        if (!isContinued(startNs)) {
            waitNs = isRepeat(startNs) ? Math.min(MAX_WAIT_NS, Math.max(FIRST_WAIT_NS, 2 * waitNs)) : 0;
            beganNs = startNs;
        }
        if (restarted) {
            beganNs = nowNs; // the process was down, which says nothing about the link
        }
        hadOutage = true;
        endedNs = nowNs;
        long untilNs = nowNs + Math.max(waitNs, nowNs - beganNs >= DOWN_NS ? RECOVERY_NS : 0);
        badUntilNs = untilNs - badUntilNs > 0 ? untilNs : badUntilNs;
    }

    /** Whether a silence belongs to the previous outage. A connection or a process often falters while it recovers. */
    private boolean isContinued(long startNs) {
        return hadOutage && startNs - endedNs < DOWN_NS / 2;
    }

    private boolean isRepeat(long startNs) {
        return hadOutage && startNs - endedNs < waitNs + REPEAT_NS;
    }
}
