package io.flotilla.engine.flow;

import java.util.EnumMap;
import java.util.Map;

/**
 * Limits the work that all step workers start towards one peer, while control traffic congests the link. Guarded by its
 * {@link PeerLink}.
 *
 * <p>Control messages need no credit, so they are limited at their sources, which each take a {@link Turn}. A round
 * lasts from a request for a receipt until that receipt or a later one. It returns the turns that were taken before it,
 * and scales the window towards a target delay. The window applies from the first late round until it has refused
 * nothing for a while, so a link that keeps up has no limit.
 *
 * <p>Safety argument. A refused turn only postpones a timer, or the start of a read, and Raft is safe under any timing.
 * A read still gets its index after it has arrived. No vote, response or pulse waits here.
 *
 * <p>Liveness argument. Receipts need neither credit nor a turn, and their requests are repeated, so every round with a
 * peer that receives them ends. The window has a floor, and each kind of work has a share that the others cannot take.
 */
final class ControlWindow {
    static final int MIN_MESSAGES = 64;
    static final int INITIAL_MESSAGES = 256;
    /** A round with less control traffic than this has not caused its own delay. */
    static final int BUSY_BYTES = 16 << 10;

    /** A link is congested once control traffic delays it by the election timeout divided by this. */
    private static final int LIMIT_DIVISOR = 4;
    /** The window aims at half of that delay, because an election sends most of its messages in later rounds. */
    private static final int TARGET_DIVISOR = 8;
    /** Each kind of work may use the window divided by this, even if the others have filled it. */
    private static final int SHARE_DIVISOR = 4;

    private static final double MAX_GROWTH = 2;
    /** The window applies for this many election timeouts after the last late round or refusal. */
    private static final int ACTIVE_TIMEOUTS = 2;
    /** A delay that outlasts the smallest window by this many election timeouts belongs to the path. */
    private static final int REBASE_TIMEOUTS = 5;

    private final Timings timings;
    /** The messages of the turns that have not returned, by kind. */
    private final Map<Turn, Long> taken = new EnumMap<>(Turn.class);
    /** The part of {@link #taken} that the current round returns. */
    private final Map<Turn, Long> inRound = new EnumMap<>(Turn.class);

    private long messages = INITIAL_MESSAGES;
    private long activeUntilNs;
    private long aboveFloorNs;
    /** The round trip without a queue of control traffic; 0 until the first receipt. */
    private long baseNs;

    private boolean hasRound;
    private long roundStartNs;

    // These describe the time since the last round ended. Bytes count in both directions, as the round trip does.
    private boolean hasRefused;
    private long controlBytes;
    private long allBytes;

    ControlWindow(Timings timings, long nowNs) {
        this.timings = timings;
        this.activeUntilNs = nowNs;
    }

    boolean isActive(long nowNs) {
        return nowNs - activeUntilNs < 0;
    }

    long activeUntilNs() {
        return activeUntilNs;
    }

    /** Whether the work must wait. A refusal keeps the window active. */
    boolean refuses(Turn turn, long nowNs) {
        if (!isActive(nowNs) || taken.getOrDefault(turn, 0L) < messages / SHARE_DIVISOR || sum(taken) < messages) {
            return false;
        }
        hasRefused = true;
        activate(nowNs);
        return true;
    }

    void take(Turn turn, long nowNs) {
        if (isActive(nowNs)) {
            taken.merge(turn, (long) turn.messages, Long::sum);
        }
    }

    void onFrame(boolean isControl, int bytes) {
        controlBytes += isControl ? bytes : 0;
        allBytes += bytes;
    }

    /** Whether there is enough control traffic to congest a link. */
    boolean isBusy() {
        return controlBytes >= BUSY_BYTES;
    }

    /** Whether work waits for turns that no round is about to return. */
    boolean needsRoundNow() {
        return hasRefused && !hasRound;
    }

    void onReceiptRequested(long nowNs) {
        if (!hasRound) {
            hasRound = true;
            roundStartNs = nowNs;
            inRound.putAll(taken);
        }
    }

    /** Notices a late round before its receipt arrives. */
    void checkRound(long nowNs) {
        if (hasRound && isCongestedAt(nowNs - roundStartNs)) {
            activate(nowNs);
        }
    }

    /** @param shortestNs the shortest round trip of the last few seconds, including this one */
    void onReceipt(long requestedNs, long shortestNs, long nowNs) {
        if (!hasRound || requestedNs - roundStartNs < 0) {
            return;
        }
        updateBase(shortestNs, nowNs);
        if (isCongestedAt(nowNs - requestedNs)) {
            activate(nowNs);
        }
        if (isActive(nowNs)) {
            resize(nowNs - requestedNs, nowNs);
        }
        inRound.forEach((turn, count) -> taken.merge(turn, -count, Long::sum));
        endRound();
    }

    /** Returns all turns, because their connection is gone. The path has probably stayed, and so does the size. */
    void onConnectionChanged() {
        taken.clear();
        endRound();
    }

    /** Only a link with little control traffic may raise the base. Otherwise its own queue would make it grow. */
    private void updateBase(long shortestNs, long nowNs) {
        long timeoutNs = timings.electionTimeoutNs();
        boolean drained = isActive(nowNs)
                ? messages == MIN_MESSAGES && nowNs - aboveFloorNs >= REBASE_TIMEOUTS * timeoutNs
                : !isBusy();
        baseNs = drained ? shortestNs : Math.min(shortestNs, baseNs == 0 ? timeoutNs / LIMIT_DIVISOR : baseNs);
    }

    private void resize(long roundTripNs, long nowNs) {
        long targetNs = baseNs + timings.electionTimeoutNs() / TARGET_DIVISOR;
        double factor = Math.min(MAX_GROWTH, (double) targetNs / (baseNs + controlDelayNs(roundTripNs)));
        aboveFloorNs = messages > MIN_MESSAGES ? nowNs : aboveFloorNs;
        // A timely round vouches only for as many messages as were in flight.
        messages = factor < 1
                ? Math.max(MIN_MESSAGES, (long) (messages * factor))
                : Math.max(messages, (long) (Math.min(messages, sum(taken)) * factor));
    }

    private boolean isCongestedAt(long roundTripNs) {
        return isBusy() && controlDelayNs(roundTripNs) > timings.electionTimeoutNs() / LIMIT_DIVISOR;
    }

    /** Control traffic's share of the queue. The {@link SendWindow} limits the rest, which must not hold up reads. */
    private long controlDelayNs(long roundTripNs) {
        return (long) (Math.max(0, roundTripNs - baseNs) * ((double) controlBytes / Math.max(1, allBytes)));
    }

    private void activate(long nowNs) {
        if (!isActive(nowNs)) {
            messages = INITIAL_MESSAGES;
        }
        activeUntilNs = nowNs + ACTIVE_TIMEOUTS * timings.electionTimeoutNs();
    }

    private void endRound() {
        inRound.clear();
        hasRound = false;
        hasRefused = false;
        controlBytes = 0;
        allBytes = 0;
    }

    private static long sum(Map<Turn, Long> byKind) {
        long sum = 0;
        for (long count : byKind.values()) {
            sum += count;
        }
        return sum;
    }
}
