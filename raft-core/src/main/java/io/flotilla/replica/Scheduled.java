package io.flotilla.replica;

/** A replica's timer and its places on the lists of its step worker. A base class, to save an object per replica. */
public abstract class Scheduled {
    // These four belong to the TimerWheel.
    long timerDeadlineNs = Long.MAX_VALUE;
    short timerBucket;
    Scheduled nextTimer = this;
    Scheduled previousTimer = this;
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

    /** {@code Long.MAX_VALUE} if the replica has no timer. */
    public long timerDeadlineNs() {
        return timerDeadlineNs;
    }
}
