package io.flotilla.engine.flow;

import io.flotilla.codec.Receipt;
import io.flotilla.config.Limits;
import java.util.ArrayDeque;

/**
 * Sizes the window of one connection: the delivery rate times the base round trip plus a tolerated queueing delay. That
 * keeps the link full, and the socket's buffer so short that heartbeats stay on time. Not thread safe.
 *
 * <p>A sender that does not fill its window has room to at least double its rate in each round trip. An unused window
 * falls back to its floor, as TCP's does, because other peers may have taken over a shared line.
 *
 * <p>If a fast link suddenly becomes thin, up to one window of data is already queued ahead of the heartbeats. When
 * that takes longer than an election timeout to drain, the followers elect another leader.
 */
final class SendWindow {
    static final int MIN_BYTES = 64 << 10;

    /** The tolerated queueing delay is the base round trip plus this. */
    private static final long EXTRA_DELAY_NS = 50_000_000;

    /** A frame carries the data of about this time. */
    private static final long FRAME_NS = 20_000_000;

    /** Limits the growth per round trip, because a link may pass a short burst much faster than a long one. */
    private static final double MAX_GROWTH = 3;

    /** With at most this many bytes in flight, a measurement includes no queue of this connection. */
    private static final int DRAINED_BYTES = 4 << 10;

    /** Draining leaves the link idle for a round trip, so it happens at most once in this many. */
    private static final int ROUND_TRIPS_PER_DRAIN = 16;

    private static final long MAX_BASE_AGE_NS = 30_000_000_000L;

    /** Bounds the memory for a peer that repeats old receipts. */
    private static final int MAX_WAIT_STARTS = 1024;

    /** When each recent wait for a receipt began, oldest first. */
    private final ArrayDeque<Long> waitStartsNs = new ArrayDeque<>();

    private final RecentMaximum size = new RecentMaximum();
    private final IterationTimes iterations = new IterationTimes();
    private long limitBytes = Long.MAX_VALUE;
    /** 0 until the first receipt. */
    private long baseRoundTripNs;
    /** The time from here to the peer without a queue, plus the difference between the two clocks. */
    private long baseForwardNs;

    private long baseMeasuredNs;
    private long confirmedBytes;
    private long roundTripNs;
    /** The round trip at which the window stops growing. */
    private long targetNs = EXTRA_DELAY_NS;
    /** Whether the last receipt was late although little was in flight, which suggests a longer path. */
    private boolean baseIsSuspect;

    private boolean hasDrained;
    private long drainedNs;

    long bytes(long nowNs) {
        return Math.max(MIN_BYTES, Math.min(limitBytes, size.get(nowNs)));
    }

    /** The size at which a frame ends. A power of two, so that peers on similar links can share their messages. */
    int frameBytes(long nowNs) {
        long bytes = Long.highestOneBit(bytes(nowNs) * FRAME_NS / Math.max(targetNs, EXTRA_DELAY_NS));
        return (int) Math.max(MIN_BYTES / 4, Math.min(Limits.MAX_MESSAGE_BYTES, bytes));
    }

    /** Adapts the window to a receipt, within a limit on its size and one on its queueing delay. */
    void onReceipt(Receipt receipt, long maxBytes, long maxDelayNs, long nowNs) {
        long inFlightBytes = receipt.request().inFlightBytes();
        boolean littleWasAhead = inFlightBytes - (receipt.request().sentBytes() - confirmedBytes) <= MIN_BYTES;
        confirmedBytes = receipt.request().sentBytes();
        long forwardNs = receipt.receivedNs() - receipt.request().sentNs();
        roundTripNs = Math.max(1, nowNs - receipt.request().sentNs());
        // Only a drained window may raise the base. Otherwise the window's own queue would make it grow.
        if (inFlightBytes <= DRAINED_BYTES || baseRoundTripNs == 0) {
            baseRoundTripNs = roundTripNs;
            baseForwardNs = forwardNs;
            baseMeasuredNs = nowNs;
        } else {
            baseRoundTripNs = Math.min(baseRoundTripNs, roundTripNs);
            baseForwardNs += Math.min(0, forwardNs - baseForwardNs);
        }
        long busyNs = iterations.expectedWaitNs(nowNs);
        long toleratedNs = Math.min(baseRoundTripNs + EXTRA_DELAY_NS + busyNs, maxDelayNs);
        long delayNs = forwardDelayNs(forwardNs, toleratedNs);
        targetNs = roundTripNs - delayNs + toleratedNs;
        baseIsSuspect = littleWasAhead && delayNs > toleratedNs / 2;
        limitBytes = Math.min(maxBytes, receipt.windowBytes());
        double growth = Math.min(
                MAX_GROWTH,
                (double) targetNs / (roundTripNs + headStartNs(receipt.request().sentNs())));
        size.add((long) (inFlightBytes * growth), Math.max(targetNs, roundTripNs) + EXTRA_DELAY_NS, nowNs);
    }

    /**
     * Records how long a step worker has run without a break. Receipts that are late for that reason show no full link.
     */
    void onBusy(long durationNs, long nowNs) {
        iterations.add(durationNs, nowNs);
    }

    /** Called after each receipt, and when one is requested while none is outstanding. */
    void onWaitStarted(long nowNs) {
        if (waitStartsNs.size() == MAX_WAIT_STARTS) {
            waitStartsNs.remove();
        }
        waitStartsNs.add(nowNs);
    }

    /**
     * How long the link had been carrying unconfirmed bytes when a receipt was requested. That is part of their
     * delivery time: a request behind a large frame that has almost arrived returns quickly, however thin the link is.
     */
    private long headStartNs(long requestedNs) {
        long startNs = requestedNs;
        while (!waitStartsNs.isEmpty() && waitStartsNs.element() - requestedNs <= 0) {
            startNs = waitStartsNs.remove();
        }
        if (waitStartsNs.size() < MAX_WAIT_STARTS) {
            waitStartsNs.addFirst(startNs); // later requests may belong to the same wait
        }
        return requestedNs - startNs;
    }

    /**
     * The queueing delay towards the peer. The way back must not count, or the peer's own data would close this window.
     * Clock drift distorts the result, so it is kept within what the round trip allows.
     */
    private long forwardDelayNs(long forwardNs, long toleratedNs) {
        long bothWaysNs = roundTripNs - baseRoundTripNs;
        return Math.max(bothWaysNs - toleratedNs, Math.min(bothWaysNs, forwardNs - baseForwardNs));
    }

    /** Whether a full window should now drain, so that the base can be measured again. */
    boolean tryStartDrain(long nowNs) {
        if ((!baseIsSuspect && nowNs - baseMeasuredNs < MAX_BASE_AGE_NS)
                || (hasDrained && nowNs - drainedNs < ROUND_TRIPS_PER_DRAIN * roundTripNs)) {
            return false;
        }
        hasDrained = true;
        drainedNs = nowNs;
        return true;
    }
}
