package io.flotilla.model.internal;

/**
 * Makes a query wait as {@code NotYet} does, but only for the entries that concern it. A lookup throws a new one each
 * time. Its methods run on any thread, and must not block.
 */
public abstract class AwaitedChange extends RuntimeException {
    protected AwaitedChange() {
        super("the query has no answer yet", null, false, false);
    }

    /** Whether an entry after {@code index} may have changed the answer. Only applied entries count. */
    public abstract boolean mayHaveHappenedAfter(long index);

    /** Called once, when no query waits for this change any longer. */
    public abstract void release();
}
