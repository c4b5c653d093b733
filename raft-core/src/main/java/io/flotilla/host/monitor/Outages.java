package io.flotilla.host.monitor;

/**
 * Decides for how long leaders avoid a peer or its link after outages. An outage that ends with a new process counts
 * against the peer, and any other against the link. It gets one observation a second. Not thread safe.
 */
final class Outages {
    private static final long SECOND_NS = 1_000_000_000L;
    /**
     * A silence of this length makes a link bad. It does not depend on local settings, so that all hosts agree on a
     * crash.
     */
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

    /** The outages that have the same cause, and the wait after them. */
    private static final class Series {
        boolean hadOutage;
        long endedNs;
        /** The wait after the last outage; 0 if that was no repeat. */
        long waitNs;

        long untilNs;

        Series(long nowNs) {
            untilNs = nowNs;
        }

        boolean isRepeat(long startNs) {
            return hadOutage && startNs - endedNs < waitNs + REPEAT_NS;
        }

        boolean waits(boolean inNewOutage, long nowNs) {
            return nowNs - untilNs < 0 || (inNewOutage && isRepeat(nowNs));
        }
    }

    private final Series silences;
    private final Series restarts;
    /** The series of the last outage. */
    private Series last;

    private long process;
    private boolean wasDraining;
    private boolean inNewOutage;
    private long beganNs;

    Outages(long nowNs) {
        silences = new Series(nowNs);
        restarts = new Series(nowNs);
        last = silences;
    }

    void observe(Observation peer, long nowNs) {
        boolean restarted = peer.process != process;
        if (peer.endedNs > 0 && !(restarted && wasDraining)) {
            onSilenceEnded(nowNs - peer.endedNs, restarted, nowNs);
        }
        process = peer.process;
        wasDraining = peer.draining || (wasDraining && !restarted && (peer.silent || peer.down));
        inNewOutage = peer.silent && !wasDraining && !isContinued(nowNs - DOWN_NS / 2);
    }

    /** Whether the link has just been down, or keeps failing. Either end may be the cause. */
    boolean isUnstable(long nowNs) {
        return silences.waits(inNewOutage, nowNs);
    }

    /** Whether the peer's process keeps failing. That says nothing about the link, or about this host. */
    boolean keepsRestarting(long nowNs) {
        return restarts.waits(inNewOutage, nowNs);
    }

    private void onSilenceEnded(long startNs, boolean restarted, long nowNs) {
        if (!isContinued(startNs)) {
            last = restarted ? restarts : silences;
            last.waitNs = last.isRepeat(startNs) ? Math.min(MAX_WAIT_NS, Math.max(FIRST_WAIT_NS, 2 * last.waitNs)) : 0;
            beganNs = startNs;
        }
        if (restarted) {
            beganNs = nowNs; // the process was down, which says nothing about the link
        }
        last.hadOutage = true;
        last.endedNs = nowNs;
        long untilNs = nowNs + Math.max(last.waitNs, nowNs - beganNs >= DOWN_NS ? RECOVERY_NS : 0);
        last.untilNs = untilNs - last.untilNs > 0 ? untilNs : last.untilNs;
    }

    /** Whether a silence belongs to the previous outage. A connection or a process often falters while it recovers. */
    private boolean isContinued(long startNs) {
        return last.hadOutage && startNs - last.endedNs < DOWN_NS / 2;
    }
}
