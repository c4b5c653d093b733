package io.flotilla.raft;

import io.flotilla.model.internal.Message;
import io.flotilla.raft.Support.Liveness;

/**
 * A leader's replication state for one other member. It is discarded when the leader steps down.
 *
 * <pre>
 *            ┌────────── ack ─────────┐
 *            │                        ▼
 *  start ─▶ PROBE                 REPLICATE ◀── RangeRead ──┐
 *            ▲ │                   │  │                     │
 *            │ │                   │  └─ next not in ───▶ READING
 *            │ └─ needed entry ──┐ │     memory             │
 *            │    is compacted   ▼ ▼                        │
 *            │                 SNAPSHOT                     │
 *            └── reject, unreachable ───────────────────────┘ (also from REPLICATE)
 *
 *  PROBE      one message, then paused until an answer; finds where the logs agree
 *  REPLICATE  sends ahead of acknowledgements, within the window and the credit of the link
 *  READING    waits for a range from the store; nothing is sent but heartbeats
 *  SNAPSHOT   needs compacted entries; after each heartbeat, one empty message checks that again
 * </pre>
 *
 * <p>Always {@code match < next}; a late rejection never causes acknowledged entries to be resent.
 */
final class Progress {
    private final long id;
    private final Inflights inflights;
    private State state = State.PROBE;
    /** The highest index known to be durable on the member and to match this log. */
    private long match;
    /** Whether the member has acknowledged {@link #match} only while its state machine was restoring a snapshot. */
    private boolean restoring;

    /** The last lag that the member reported for its state machine; 0 if it is within the limit. */
    private long applyLagNs;
    /** The next index to send. In PROBE, the probe tests the entry before it. */
    private long next;
    /** The highest index that was ever sent. */
    private long highestSent;
    /** Whether the link has refused credit, and has not offered it since. */
    private boolean waitsForCredit;
    /** In PROBE and SNAPSHOT: whether sending is paused until the message in flight is answered. */
    private boolean paused;
    /**
     * In PROBE and SNAPSHOT: whether a heartbeat round has begun since the last probe. If so, a heartbeat response may
     * end the pause.
     */
    private boolean mayResume;
    /** Whether the member has acknowledged entries since the last heartbeat round. */
    private boolean progressed;
    /** Whether the member has responded since the last heartbeat round. */
    private boolean answered;
    /**
     * The number of consecutive heartbeat rounds that the member answered without acknowledging any entry in flight.
     */
    private int idleRounds;
    /** The highest commit index that the member can learn from the messages sent to it. */
    private long sentCommit;
    /** The highest ReadIndex round that the member has answered. */
    private long readAnswered;
    /** Whether the member has ever caught up. If so, {@link #caughtUpAtNs} is the most recent time. */
    private boolean caughtUp;

    private long caughtUpAtNs;
    /** When the member last responded in this term. */
    private long heardAtNs;

    /** When the member was last seen to keep up with the log. A new leader assumes that every member does. */
    private long inSyncAtNs;

    private Liveness liveness = Liveness.HEARTBEATS;

    private boolean hasAnswered;

    /**
     * The number of unanswered heartbeats. A flag is not enough: a response to one heartbeat does not confirm the
     * commit index sent in the next.
     */
    private short heartbeatsPending;

    /** The number of heartbeat rounds since the member last responded. */
    private byte unansweredRounds;

    /** The highest ReadIndex round sent to the member. */
    private long readAsked;

    /** When the member last had no response outstanding, made progress, or asked for heartbeats. */
    private long progressAtNs;

    Progress(long id, long next, Inflights inflights, long nowNs) {
        this.id = id;
        this.next = next;
        this.inflights = inflights;
        inSyncAtNs = nowNs;
        heardAtNs = nowNs;
        progressAtNs = nowNs;
    }

    long id() {
        return id;
    }

    State state() {
        return state;
    }

    long match() {
        return match;
    }

    long next() {
        return next;
    }

    boolean isPaused() {
        return paused && (state == State.PROBE || state == State.SNAPSHOT);
    }

    Inflights inflights() {
        return inflights;
    }

    long heardAtNs() {
        return heardAtNs;
    }

    void markActive(long nowNs) {
        heardAtNs = nowNs;
        answered = true;
        hasAnswered = true;
        unansweredRounds = 0;
        if (liveness == Liveness.SILENT) {
            heartbeatsPending = 0;
            liveness = Liveness.HEARTBEATS;
        }
    }

    /** Whether the member has answered in this term. */
    boolean hasAnswered() {
        return hasAnswered;
    }

    boolean wasHeardSince(long sinceNs, long lastIndex) {
        return heardAtNs - sinceNs >= 0 || isAliveByPulses(lastIndex);
    }

    /** Whether the member has neither answered nor asked for heartbeats since {@code sinceNs}. */
    boolean isSilentSince(long sinceNs, long lastIndex) {
        return !wasHeardSince(sinceNs, lastIndex) && progressAtNs - sinceNs < 0;
    }

    // ---- host liveness ----------------------------------------------------------------------------------------------

    Liveness liveness() {
        return liveness;
    }

    /** @param aliveNs when a pulse (host-level heartbeat) last showed that the member was alive */
    void setLiveness(Liveness next, long lastIndex, long aliveNs) {
        markActiveByPulses(lastIndex, aliveNs);
        // A member that has returned gets a full timeout to answer.
        boolean hasReturned = liveness == Liveness.LOST && next != Liveness.LOST;
        if (next == Liveness.PULSES || next == Liveness.HEARTBEATS || hasReturned) {
            progressAtNs = aliveNs;
        }
        if (next != Liveness.PULSES) {
            heartbeatsPending = 0; // the next round replaces the lost heartbeats
        }
        if (next == Liveness.LOST && liveness != next) {
            onUnreachable(); // stops appends, which would be lost
        }
        liveness = next;
    }

    private boolean hasOutstandingResponse(long lastIndex) {
        return match < lastIndex || heartbeatsPending > 0 || readAnswered < readAsked;
    }

    /** Whether the member is tracked by pulses (see {@link Support}) and has no response outstanding. */
    private boolean isAliveByPulses(long lastIndex) {
        return liveness == Liveness.PULSES && !hasOutstandingResponse(lastIndex);
    }

    /** Marks the member as active now if {@link #isAliveByPulses} holds. Call before sending the member a request. */
    void markActiveByPulses(long lastIndex, long nowNs) {
        if (isAliveByPulses(lastIndex)) {
            heardAtNs = nowNs;
            inSyncAtNs = nowNs;
            progressAtNs = nowNs;
        }
    }

    /**
     * When the leader began to wait for the member's response. Returns {@code Long.MAX_VALUE} unless the member is
     * tracked by pulses, is in REPLICATE, and has a response outstanding.
     */
    long unansweredSinceNs(long lastIndex) {
        return liveness == Liveness.PULSES
                        && state == State.REPLICATE
                        && hasOutstandingResponse(waitsForCredit ? next - 1 : lastIndex)
                ? progressAtNs
                : Long.MAX_VALUE;
    }

    /**
     * Whether a broken connection cannot have lost a message: the member is tracked by pulses, is in REPLICATE, and has
     * answered everything.
     */
    boolean isUpToDate(long lastIndex) {
        return isAliveByPulses(lastIndex) && state == State.REPLICATE;
    }

    /** Whether the member needs heartbeat rounds to return to normal replication. */
    boolean needsHeartbeatRounds() {
        return liveness != Liveness.PULSES || state == State.PROBE || state == State.SNAPSHOT || restoring;
    }

    int unansweredRounds() {
        return unansweredRounds;
    }

    void onHeartbeatSent(long readSequence) {
        heartbeatsPending = (short) Math.min(Short.MAX_VALUE, heartbeatsPending + 1);
        readAsked = Math.max(readAsked, readSequence);
    }

    /** Records a heartbeat response, which does not acknowledge any entries in flight. */
    void onHeartbeatAnswered(long lastIndex, boolean readsPending, long nowNs) {
        heartbeatsPending = (short) Math.max(0, heartbeatsPending - 1);
        if (!readsPending) {
            readAsked = 0; // other voters have confirmed the round, so this member is not asked again
        }
        if (match == lastIndex) {
            progressAtNs = nowNs;
        }
    }

    /** Whether the member has the whole log, or has stored more of it since {@code sinceNs}. */
    boolean isStoringSince(long sinceNs, long lastIndex) {
        return match >= lastIndex || progressAtNs - sinceNs >= 0;
    }

    void onProgress(long nowNs) {
        progressAtNs = nowNs;
    }

    // ---- replication ------------------------------------------------------------------------------------------------

    /** Records that the member has all entries that the leader had at the last heartbeat. */
    void markCaughtUp(long nowNs) {
        caughtUp = true;
        caughtUpAtNs = nowNs;
        inSyncAtNs = nowNs;
    }

    void markInSync(long nowNs) {
        inSyncAtNs = nowNs;
    }

    /** Moves the timestamps forward by {@code ns}, a period in which the member was not expected to answer. */
    void shiftTimers(long ns, long nowNs) {
        if (liveness == Liveness.HEARTBEATS) {
            heardAtNs = Math.min(heardAtNs + ns, nowNs);
            inSyncAtNs = Math.min(inSyncAtNs + ns, nowNs);
        }
    }

    boolean isInSyncSince(long sinceNs, long lastIndex) {
        return inSyncAtNs - sinceNs >= 0 || isAliveByPulses(lastIndex);
    }

    boolean isCaughtUpSince(long sinceNs) {
        return caughtUp && caughtUpAtNs - sinceNs >= 0;
    }

    /** A probe was sent. Pauses replication until the member answers it or a later heartbeat. */
    void onProbeSent() {
        paused = true;
        mayResume = false;
    }

    /** Records that entries up to {@code lastIndex} were sent. */
    void onEntriesSent(long lastIndex, int bytes) {
        inflights.add(lastIndex, bytes);
        next = lastIndex + 1;
        highestSent = Math.max(highestSent, lastIndex);
    }

    /** Whether the next entry has been sent before. */
    boolean isResending() {
        return next <= highestSent;
    }

    /** The last index that the member has, or that is on its way there. */
    long sentIndex() {
        return isReplicating() ? next - 1 : match;
    }

    /**
     * The highest index that the member may have got from this leader. Entries that were presumed lost may have
     * arrived.
     */
    long highestPossibleIndex() {
        return Math.max(match, highestSent);
    }

    /** Whether the member is sent entries, from memory or from the store. */
    boolean isReplicating() {
        return state == State.REPLICATE || state == State.READING;
    }

    boolean waitsForCredit() {
        return waitsForCredit;
    }

    void onCreditRefused() {
        waitsForCredit = true;
    }

    void onCreditAvailable(long nowNs) {
        if (waitsForCredit && !hasOutstandingResponse(next - 1)) {
            progressAtNs = nowNs; // the member has owed nothing until now
        }
        waitsForCredit = false;
    }

    /** Records that entries were requested from the log store. */
    void onEntriesRequested() {
        state = State.READING;
    }

    /** The requested entries have arrived. */
    void onEntriesLoaded() {
        state = State.REPLICATE;
    }

    void needsSnapshot() {
        state = State.SNAPSHOT;
        onProbeSent();
        inflights.clear();
    }

    /** Records an acknowledgement up to {@code index}. Returns true if the match index advanced. */
    boolean onAcknowledged(long index, long firstIndex) {
        if (index < match) {
            return false;
        }
        boolean rose = index > match;
        match = index;
        progressed |= rose;
        inflights.freeTo(index);
        // An acknowledgement below the probe is for an earlier message, and the member may have more.
        if ((state == State.PROBE && match + 1 >= next) || (state == State.SNAPSHOT && match + 1 >= firstIndex)) {
            state = State.REPLICATE;
            inflights.clear();
            next = match + 1;
        } else if (next <= match) {
            next = match + 1;
            if (state == State.READING) {
                state = State.REPLICATE;
            }
        }
        return rose;
    }

    /**
     * Records an acknowledgement's "restoring a snapshot" flag. Call before {@link #onAcknowledged}. Installing a
     * snapshot always raises the index, and at one index the state machine can only finish restoring. So the result
     * does not depend on the order in which acknowledgements arrive.
     */
    void noteRestoring(long index, boolean flag) {
        if (index > match) {
            restoring = flag;
        } else if (index == match) {
            restoring &= flag;
        }
    }

    /** Whether the member cannot lead or serve, because it is restoring a snapshot. */
    boolean isRestoring() {
        return restoring;
    }

    long applyLagNs() {
        return applyLagNs & ~Message.LagReport.DAMAGED;
    }

    boolean isDamaged() {
        return (applyLagNs & Message.LagReport.DAMAGED) != 0;
    }

    /** Whether its last report showed a lag or damage. */
    boolean hasReportedLag() {
        return applyLagNs > 0;
    }

    void setApplyLagNs(long lagNs) {
        applyLagNs = lagNs;
    }

    /** Whether a rejection of {@code rejectedIndex} applies to the current attempt, and so is not stale. */
    boolean isRejectionCurrent(long rejectedIndex) {
        return switch (state) {
            case PROBE -> rejectedIndex == next - 1 && rejectedIndex > match;
            case REPLICATE, READING -> rejectedIndex > match;
            case SNAPSHOT -> false;
        };
    }

    /** Probes again from {@code from}, which must be above the match index, without a pause. */
    void becomeProbe(long from) {
        state = State.PROBE;
        next = from;
        paused = false;
        idleRounds = 0;
        inflights.clear();
    }

    /** Messages were lost. Probes again once the member answers the next heartbeat. */
    void onUnreachable() {
        if (state == State.REPLICATE || state == State.READING) {
            becomeProbe(match + 1);
            paused = true;
            mayResume = false;
        }
    }

    /**
     * Starts a heartbeat round. Returns true if the member has answered two rounds but acknowledged none of the entries
     * in flight, so that the leader should ask whether they have arrived.
     */
    boolean beginRound() {
        mayResume = true;
        unansweredRounds = (byte) Math.min(Byte.MAX_VALUE, unansweredRounds + 1);
        boolean idle = state == State.REPLICATE && !inflights.isEmpty() && !progressed && answered;
        idleRounds = idle ? (idleRounds + 1) % 2 : 0;
        progressed = false;
        answered = false;
        return idle && idleRounds == 0;
    }

    /** The member answered a heartbeat, so an unanswered probe may have been lost and can be repeated. */
    void resume() {
        if (mayResume) {
            paused = false;
        }
    }

    long sentCommit() {
        return sentCommit;
    }

    void sentCommit(long commit) {
        sentCommit = Math.max(sentCommit, commit);
    }

    long readAnswered() {
        return readAnswered;
    }

    void readAnswered(long sequence) {
        readAnswered = Math.max(readAnswered, sequence);
    }

    String describe() {
        return state + " match " + match + " next " + next + (isPaused() ? " paused" : "")
                + (inflights.isEmpty() ? "" : " inflight " + inflights.count());
    }

    /** See the diagram in the class comment. */
    enum State {
        PROBE,
        REPLICATE,
        READING,
        SNAPSHOT
    }
}
