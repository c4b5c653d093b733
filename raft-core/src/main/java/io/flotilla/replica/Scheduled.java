package io.flotilla.replica;

/** A replica's timer and its places on the lists of its step worker. A base class, to save an object per replica. */
public abstract class Scheduled {
    private long timerId;
    private long timerDeadlineNs = Long.MAX_VALUE;
    /** On the worker's list of replicas where callers wait. */
    private boolean listedAsPending;
    /** On the worker's list of leaders whose commit index some member does not know. */
    private boolean listedAsLagging;
    /** On the worker's list of those that wait for a snapshot thread. */
    private boolean listedAsSaver;
    /** On the worker's list of leaders. */
    private boolean listedAsLeader;

    /** Notes that the replica is on (off) the worker's list of those where callers wait; true if that is a change. */
    public boolean listAsPending(boolean listed) {
        boolean change = listedAsPending != listed;
        listedAsPending = listed;
        return change;
    }

    /** As {@link #listAsPending}, for leaders whose commit index some member does not know. */
    public boolean listAsLagging(boolean listed) {
        boolean change = listedAsLagging != listed;
        listedAsLagging = listed;
        return change;
    }

    /** As {@link #listAsPending}, for replicas that wait for a snapshot thread. */
    public boolean listAsSaver(boolean listed) {
        boolean change = listedAsSaver != listed;
        listedAsSaver = listed;
        return change;
    }

    /** As {@link #listAsPending}, for leaders. */
    public boolean listAsLeader(boolean listed) {
        boolean change = listedAsLeader != listed;
        listedAsLeader = listed;
        return change;
    }

    /** The worker's timer of this replica; 0 for none. */
    public long timerId() {
        return timerId;
    }

    public long timerDeadlineNs() {
        return timerDeadlineNs;
    }

    /** Notes the worker's timer. */
    public void setTimer(long id, long deadlineNs) {
        timerId = id;
        timerDeadlineNs = deadlineNs;
    }
}
