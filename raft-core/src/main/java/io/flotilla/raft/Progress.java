package io.flotilla.raft;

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
 *            └── reject, unreachable, no progress ──────────┘ (also from REPLICATE)
 *
 *  PROBE      one message, then paused until an answer; finds where the logs agree
 *  REPLICATE  sends ahead of acknowledgements, within the window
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
    /** The next index to send. In PROBE, the probe tests the entry before it. */
    private long next;
    /** In PROBE and SNAPSHOT: a message is out and its answer is awaited. */
    private boolean paused;
    /** In PROBE and SNAPSHOT: a heartbeat round began since the last message, so its answer may end the pause. */
    private boolean mayResume;
    /** Acknowledged something since the last heartbeat round. */
    private boolean progressed;
    /** Answered something since the last heartbeat round. */
    private boolean answered;
    /** Heartbeat rounds answered in a row without progress of a non-empty window. */
    private int idleRounds;
    /** The highest commit index that the member can learn from the messages sent to it. */
    private long sentCommit;
    /** Highest ReadIndex round answered. */
    private long readAnswered;
    /** Whether the member has ever caught up, last at {@link #caughtUpAtNs}. */
    private boolean caughtUp;

    private long caughtUpAtNs;
    /** When the member last responded in this term. */
    private long heardAtNs;

    /** When it was last seen to keep up with the log. A new leader assumes that every member does. */
    private long inSyncAtNs;

    private Liveness liveness = Liveness.HEARTBEATS;

    private boolean hasAnswered;

    /** Heartbeats without a response. Counted, because the answer to one says nothing about the commit index in the next. */
    private short heartbeatsPending;

    /** Heartbeat rounds since the member last responded. */
    private byte unansweredRounds;

    /** Highest ReadIndex round that it was asked for. */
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

    /** Whether it has answered in this term. */
    boolean hasAnswered() {
        return hasAnswered;
    }

    boolean wasHeardSince(long sinceNs, long lastIndex) {
        return heardAtNs - sinceNs >= 0 || isAliveByPulses(lastIndex);
    }

    /** Whether it has neither answered nor asked for heartbeats since then. */
    boolean isSilentSince(long sinceNs, long lastIndex) {
        return !wasHeardSince(sinceNs, lastIndex) && progressAtNs - sinceNs < 0;
    }

    // ---- host liveness ----------------------------------------------------------------------------------------------

    Liveness liveness() {
        return liveness;
    }

    /** @param aliveNs when its pulses last showed that it was alive */
    void setLiveness(Liveness next, long lastIndex, long aliveNs) {
        creditPulses(lastIndex, aliveNs);
        boolean hasReturned = liveness == Liveness.LOST && next != Liveness.LOST; // it gets a whole timeout to answer
        if (next == Liveness.PULSES || next == Liveness.HEARTBEATS || hasReturned) {
            progressAtNs = aliveNs;
        }
        if (next != Liveness.PULSES) {
            heartbeatsPending = 0; // the next round replaces those that were lost
        }
        if (next == Liveness.LOST && liveness != next) {
            unreachable(); // so that appends are not sent in vain
        }
        liveness = next;
    }

    private boolean owesAnswer(long lastIndex) {
        return match < lastIndex || heartbeatsPending > 0 || readAnswered < readAsked;
    }

    /** Whether no response is expected, because the member supports this leader and has answered everything. */
    private boolean isAliveByPulses(long lastIndex) {
        return liveness == Liveness.PULSES && !owesAnswer(lastIndex);
    }

    /** Counts the member as active until now, if only its pulses are expected. Call before sending it a request. */
    void creditPulses(long lastIndex, long nowNs) {
        if (isAliveByPulses(lastIndex)) {
            heardAtNs = nowNs;
            inSyncAtNs = nowNs;
            progressAtNs = nowNs;
        }
    }

    /**
     * Since when a response is outstanding. {@code Long.MAX_VALUE} unless the member supports this leader, is in
     * REPLICATE, and owes one.
     */
    long unansweredSinceNs(long lastIndex) {
        return liveness == Liveness.PULSES && state == State.REPLICATE && owesAnswer(lastIndex)
                ? progressAtNs
                : Long.MAX_VALUE;
    }

    /** Whether a broken connection cannot have lost anything. */
    boolean isUpToDate(long lastIndex) {
        return isAliveByPulses(lastIndex) && state == State.REPLICATE;
    }

    /** Whether only heartbeat rounds can bring it back to normal replication. */
    boolean needsRounds() {
        return liveness != Liveness.PULSES || state == State.PROBE || state == State.SNAPSHOT || restoring;
    }

    int unansweredRounds() {
        return unansweredRounds;
    }

    void onHeartbeatSent(long readSequence) {
        heartbeatsPending = (short) Math.min(Short.MAX_VALUE, heartbeatsPending + 1);
        readAsked = Math.max(readAsked, readSequence);
    }

    /** A heartbeat response says nothing about entries that are in flight. */
    void onHeartbeatAnswered(long lastIndex, boolean readsPending, long nowNs) {
        heartbeatsPending = (short) Math.max(0, heartbeatsPending - 1);
        if (!readsPending) {
            readAsked = 0; // others have confirmed the round, so it is not asked again
        }
        if (match == lastIndex) {
            progressAtNs = nowNs;
        }
    }

    void onProgress(long nowNs) {
        progressAtNs = nowNs;
    }

    // ---- replication ------------------------------------------------------------------------------------------------

    /** The member has the leader's last index, as of the last heartbeat. */
    void markCaughtUp(long nowNs) {
        caughtUp = true;
        caughtUpAtNs = nowNs;
        inSyncAtNs = nowNs;
    }

    void inSync(long nowNs) {
        inSyncAtNs = nowNs;
    }

    /** Discounts a time in which the member was not expected to answer. */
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

    /** A probe was sent. Pauses until its response. */
    void probed() {
        paused = true;
        mayResume = false;
    }

    /** Entries up to {@code lastIndex} were sent. */
    void sent(long lastIndex, int bytes) {
        inflights.add(lastIndex, bytes);
        next = lastIndex + 1;
    }

    /** Entries were requested from the log store. */
    void reading() {
        state = State.READING;
    }

    /** The requested entries have arrived. */
    void onEntriesLoaded() {
        state = State.REPLICATE;
    }

    void needsSnapshot() {
        state = State.SNAPSHOT;
        probed();
        inflights.clear();
    }

    /** Records an acknowledgement up to {@code index}. Returns true if the match index advanced. */
    boolean acknowledged(long index, long firstIndex) {
        if (index < match) {
            return false;
        }
        boolean rose = index > match;
        match = index;
        progressed |= rose;
        inflights.freeTo(index);
        if (state == State.PROBE || (state == State.SNAPSHOT && match + 1 >= firstIndex)) {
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
     * Notes what an acknowledgement says about the state machine. Call before {@link #acknowledged}. Installing a
     * snapshot always raises the index, and at one index the state machine can only finish restoring. So the result does
     * not depend on the order in which acknowledgements arrive.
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

    /** Whether a rejection of {@code rejectedIndex} applies to the current attempt, and so is not stale. */
    boolean isRejectionCurrent(long rejectedIndex) {
        return switch (state) {
            case PROBE -> rejectedIndex == next - 1 && rejectedIndex > match;
            case REPLICATE, READING -> rejectedIndex > match;
            case SNAPSHOT -> false;
        };
    }

    /** Probes again from {@code from}, without a pause. */
    void probe(long from) {
        state = State.PROBE;
        next = Math.max(from, match + 1);
        paused = false;
        idleRounds = 0;
        inflights.clear();
    }

    /** Messages were lost. Probes again once the member answers the next heartbeat. */
    void unreachable() {
        if (state == State.REPLICATE || state == State.READING) {
            probe(match + 1);
            paused = true;
            mayResume = false;
        }
    }

    /**
     * Starts a heartbeat round. If the member answers two rounds but acknowledges none of the entries in flight, those
     * were lost.
     */
    void beginRound() {
        mayResume = true;
        unansweredRounds = (byte) Math.min(Byte.MAX_VALUE, unansweredRounds + 1);
        if (state != State.REPLICATE || inflights.isEmpty() || progressed || !answered) {
            idleRounds = 0;
        } else if (++idleRounds == 2) {
            probe(match + 1);
        }
        progressed = false;
        answered = false;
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
        return id + " " + state + " match " + match + " next " + next + (isPaused() ? " paused" : "")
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
