package io.flotilla.replica;

/**
 * A replica's timer, its deadlines, and its places on the lists of its step worker. A base class, to save an object per
 * replica. Deadlines are on the engine's clock; {@code Long.MAX_VALUE} means none. Owned by the step worker.
 */
public abstract class Scheduled {
    /** The lists of a step worker, as bits. */
    public enum WorkList {
        /** Leaders that send heartbeats at every interval. */
        REGULAR_HEARTBEATS(1),
        /** Leaders that wait for their turn to send heartbeats. */
        PACED_HEARTBEATS(2),
        /** Leaders whose messages may have been lost. */
        SUSPECTED_LOSS(4),
        /** Replicas that wait for a snapshot thread. */
        SNAPSHOT(8),
        /** On-disk state machines that wait for a sync that frees much. */
        URGENT_SYNC(16),
        /** Replicas that had no leader at the last removal probe. */
        LEADERLESS(32),
        /** Suspended replicas that keep a timer for the deadlines of pending requests. */
        SUSPENDED_WITH_TIMER(64),
        /** On-disk state machines that wait for their turn to sync. */
        PACED_SYNC(128);

        private final int bit;

        WorkList(int bit) {
            this.bit = bit;
        }
    }

    /** The bit of {@link #marks} for requests other than appended proposals. */
    static final int REQUESTS = 1;

    /** The bit of {@link #marks} for snapshots and compaction. */
    static final int SNAPSHOTS = 2;

    /**
     * The parts of the replica that may have work. The others are skipped, because reading their objects misses the CPU
     * cache.
     */
    private byte marks = SNAPSHOTS;

    // The next four fields belong to the TimerWheel.
    long timerDeadlineNs = Long.MAX_VALUE;
    short timerBucket;
    Scheduled nextTimer = this;
    Scheduled previousTimer = this;

    /** When the deadlines of the replica's pending requests must be checked. May be earlier than necessary. */
    public long callersDueNs = Long.MAX_VALUE;

    /** When the leader must announce its commit index, if no append has carried it by then. */
    public long commitDueNs = Long.MAX_VALUE;

    /** When the replica next refreshes its status, compacts its log, and may fall asleep. */
    public long maintenanceDueNs = Long.MAX_VALUE;

    /** The period in which the replica took an admission slot for its requests; 0 if it holds no slot. */
    public int slotPeriod;

    /** The replica's applied index when it took its admission slot. */
    public long slotIndex;

    /** The protocol time of the replica's last heartbeat round. */
    public long roundNs;

    /** The protocol time at which the replica took its admission slot. */
    public long slotSinceNs;

    /** The bytes of this replica's log entries that count against the step worker's memory limit. */
    public long countedBytes;

    /** The part of {@link #countedBytes} that was accepted above the limit because it fitted the replica's share. */
    public long shareBytes;

    private byte lists;

    /** Notes whether the replica is on a list. Returns true if the flag has changed. */
    public boolean setListed(WorkList list, boolean listed) {
        boolean change = isListed(list) != listed;
        lists = (byte) (listed ? lists | list.bit : lists & ~list.bit);
        return change;
    }

    public boolean isListed(WorkList list) {
        return (lists & list.bit) != 0;
    }

    /** When the replica's timer fires; {@code Long.MAX_VALUE} if it has no timer. */
    public long timerDeadlineNs() {
        return timerDeadlineNs;
    }

    void mark(int part) {
        marks = (byte) (marks | part);
    }

    void unmark(int part) {
        marks = (byte) (marks & ~part);
    }

    boolean isMarked(int part) {
        return (marks & part) != 0;
    }
}
