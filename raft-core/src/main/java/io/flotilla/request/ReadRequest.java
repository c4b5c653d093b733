package io.flotilla.request;

import org.jspecify.annotations.Nullable;

/** A read from the local state machine. */
public final class ReadRequest extends TimedRequest<@Nullable Object> {
    /** A query that is answered with null instead of being passed to the state machine. */
    public static final Object BARRIER = new Object();

    /** Special index value: obtain the read index from a quorum. */
    public static final long READ_INDEX = -1;
    /** Special index value: use the commit index while the leader lease is valid, otherwise {@link #READ_INDEX}. */
    public static final long LEASE = -2;

    private final Object query;
    private final long index;
    private boolean needsLeader;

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

    public Object query() {
        return query;
    }

    /** The index to apply before reading, or one of the special values {@link #READ_INDEX} and {@link #LEASE}. */
    public long index() {
        return index;
    }
}
