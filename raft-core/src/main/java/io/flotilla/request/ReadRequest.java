package io.flotilla.request;

import io.flotilla.model.internal.AwaitedChange;
import org.jspecify.annotations.Nullable;

/** A read from the local state machine. */
public class ReadRequest extends TimedRequest<@Nullable Object> {
    /** A query that is answered with null instead of being passed to the state machine. */
    public static final Object BARRIER = new Object();

    /** Special index value: obtain the read index from a quorum. */
    public static final long READ_INDEX = -1;
    /** Special index value: use the commit index while the leader lease is valid, otherwise {@link #READ_INDEX}. */
    public static final long LEASE = -2;

    private final Object query;
    private final long index;
    private boolean needsLeader;

    /** Since when a read that waits must run again; {@code Long.MAX_VALUE} if it need not. For the step worker. */
    private long dueSinceNs = Long.MAX_VALUE;

    private boolean endsEarly;

    /** The applied index before the last lookup that signalled "not yet"; negative if none has. */
    private volatile long seenIndex = -1;
    /** Null if any entry may change the answer. Written under this object's lock. */
    private volatile @Nullable AwaitedChange awaitedChange;

    public ReadRequest(long groupId, Object query, long timeoutNs) {
        this(groupId, query, READ_INDEX, timeoutNs);
    }

    public ReadRequest(long groupId, Object query, long index, long timeoutNs) {
        super(groupId, timeoutNs);
        this.index = index;
        this.query = query;
    }

    /** Makes the read fail, so that its caller repeats it, if the replica stops leading before the lookup begins. */
    public void requireLeader() {
        needsLeader = true;
    }

    /** See {@link #requireLeader}. */
    public boolean needsLeader() {
        return needsLeader;
    }

    /** Whether a lookup has signalled "not yet". Thread safe. */
    public final boolean hasWaited() {
        return seenIndex >= 0;
    }

    /** Valid if the read {@link #hasWaited}. */
    public final long seenIndex() {
        return seenIndex;
    }

    public final void setSeenIndex(long index) {
        seenIndex = index;
    }

    public final long dueSinceNs() {
        return dueSinceNs;
    }

    public final void setDueSinceNs(long timeNs) {
        dueSinceNs = timeNs;
    }

    /** Moves the deadline of a started read forward. Only the first call counts. */
    public final void endEarlyBy(long ns) {
        setTimeoutNs(deadlineNs() - (endsEarly ? 0 : ns));
        endsEarly = true;
    }

    /** Takes ownership of {@code change}, and releases the earlier one. A read that has ended keeps none. */
    public final synchronized void setAwaitedChange(@Nullable AwaitedChange change) {
        AwaitedChange earlier = awaitedChange;
        awaitedChange = change;
        if (earlier != null) {
            earlier.release();
        }
        if (change != null && isDone()) {
            setAwaitedChange(null);
        }
    }

    /** Whether a read that has waited must run again, once that index is applied. */
    public final boolean mayHaveAnswerAt(long appliedIndex) {
        AwaitedChange change = awaitedChange;
        return appliedIndex > seenIndex && (change == null || change.mayHaveHappenedAfter(seenIndex));
    }

    public Object query() {
        return query;
    }

    /** The index to apply before reading, or one of the special values {@link #READ_INDEX} and {@link #LEASE}. */
    public long index() {
        return index;
    }
}
