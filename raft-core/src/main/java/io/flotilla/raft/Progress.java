package io.flotilla.raft;

import io.flotilla.raft.Support.Liveness;

/**
 * What a leader knows of one other member, and how it sends to it. Dies with the leader.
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
 *  SNAPSHOT   needs entries that the log has no more; after each heartbeat one empty message asks whether that is still so
 * </pre>
 *
 * <p>Always {@code match < next}; what is acknowledged is never sent again by a late refusal.
 */
final class Progress {
    private final long id;
    private final Inflights inflights;
    private State state = State.PROBE;
    /** Highest index known to be durable there and equal to this log. */
    private long match;
    /** Whether the member has acknowledged {@link #match} only while its state machine was restoring a snapshot. */
    private boolean restoring;
    /** Next index to send; in PROBE the one whose predecessor is being tried. */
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
    /** Highest commit index that a message sent there lets it know. */
    private long sentCommit;
    /** Highest ReadIndex round answered. */
    private long readAnswered;
    /** Has had the log's end once, last at {@link #currentAtNs}. */
    private boolean current;

    private long currentAtNs;
    /** When it was last heard in this term. */
    private long heardAtNs;

    /** When it was last seen to keep up with the log. A new leader assumes that every member does. */
    private long inSyncAtNs;

    private Liveness liveness = Liveness.HEARTBEATS;

    private boolean hasAnswered;

    /** Heartbeats without a response. Counted, because the answer to one says nothing about the commit index in the next. */
    private short heartbeatsPending;

    /** Heartbeat rounds since it was last heard. */
    private byte unansweredRounds;

    /** Highest ReadIndex round that it was asked for. */
    private long readAsked;

    /** When it last owed no answer, came closer to that, or asked for heartbeats. */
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

    /** Whether its silence means nothing, because it supports this leader and has answered everything. */
    private boolean isAliveByPulses(long lastIndex) {
        return liveness == Liveness.PULSES && !owesAnswer(lastIndex);
    }

    /** Counts it as heard until now, if only its pulses are expected. Call before it is given something to answer. */
    void creditPulses(long lastIndex, long nowNs) {
        if (isAliveByPulses(lastIndex)) {
            heardAtNs = nowNs;
            inSyncAtNs = nowNs;
            progressAtNs = nowNs;
        }
    }

    /** {@code Long.MAX_VALUE} unless it supports this leader, is being streamed to, and owes an answer. */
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

    /** It has the log's end, or had it a heartbeat ago. */
    void markCaughtUp(long nowNs) {
        current = true;
        currentAtNs = nowNs;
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

    boolean isCurrentSince(long sinceNs) {
        return current && currentAtNs - sinceNs >= 0;
    }

    /** A probe has left: nothing more until its answer. */
    void probed() {
        paused = true;
        mayResume = false;
    }

    /** A message up to {@code lastIndex} has left; send on from there. */
    void sent(long lastIndex, int bytes) {
        inflights.add(lastIndex, bytes);
        next = lastIndex + 1;
    }

    /** A range was asked of the store. */
    void reading() {
        state = State.READING;
    }

    /** The range has come. */
    void read() {
        state = State.REPLICATE;
    }

    void needsSnapshot() {
        state = State.SNAPSHOT;
        probed();
        inflights.clear();
    }

    /** Everything up to {@code index} is there. @return true if match rose */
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

    /** True if a refusal of {@code rejectedIndex} answers what is being tried now. */
    boolean isRefusalCurrent(long rejectedIndex) {
        return switch (state) {
            case PROBE -> rejectedIndex == next - 1 && rejectedIndex > match;
            case REPLICATE, READING -> rejectedIndex > match;
            case SNAPSHOT -> false;
        };
    }

    /** Tries again from {@code from}, at once. */
    void probe(long from) {
        state = State.PROBE;
        next = Math.max(from, match + 1);
        paused = false;
        idleRounds = 0;
        inflights.clear();
    }

    /** Messages were lost: tries again once it is heard after the next heartbeat. */
    void unreachable() {
        if (state == State.REPLICATE || state == State.READING) {
            probe(match + 1);
            paused = true;
            mayResume = false;
        }
    }

    /**
     * A heartbeat round begins. Two rounds answered, with messages out and none acknowledged, mean that messages were lost.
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

    /** Answered a heartbeat: a probe that got no answer may be lost. */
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

    /** In words, for status. */
    String describe() {
        return id + " " + state + " match " + match + " next " + next + (isPaused() ? " paused" : "")
                + (inflights.isEmpty() ? "" : " inflight " + inflights.count());
    }

    /** See the drawing. */
    enum State {
        PROBE,
        REPLICATE,
        READING,
        SNAPSHOT
    }
}
