package io.flotilla.request;

import org.jspecify.annotations.Nullable;

/** A linearizable read on its way, and the future its caller holds. */
public final class ReadRequest extends TimedRequest<@Nullable Object> {
    /** A query that is answered with null instead of being passed to the state machine. */
    public static final Object BARRIER = new Object();

    private final Object query;

    public ReadRequest(long groupId, Object query, long timeoutNs) {
        super(groupId, timeoutNs);
        this.query = query;
    }

    /** What the state machine is asked. */
    public Object query() {
        return query;
    }
}
