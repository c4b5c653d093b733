package io.flotilla.statemachine;

/**
 * Makes a query wait. A lookup, or an entity's query handler, throws it while the state lacks what the query asks for.
 *
 * <pre>{@code
 * if (version == after.version()) throw NotYet.signal();
 * }</pre>
 *
 * <p>The replica keeps the query without a thread, and runs it again after commands have been applied. It may skip
 * states, so the condition must stay true once it is true. The answer is linearizable. If the deadline comes first, the
 * call fails with {@code FlotillaException.StillWaiting}.
 *
 * <p>A stale read, an export and a search cannot wait. They fail with this exception's message.
 */
public final class NotYet extends RuntimeException {
    @SuppressWarnings("StaticAssignmentOfThrowable") // it is immutable, and has no stack trace
    private static final NotYet SIGNAL = new NotYet();

    private NotYet() {
        super("the query has no answer yet, and only a read or a query with a timeout can wait", null, false, false);
    }

    /** Returns the only instance, which has no stack trace. Thread safe. */
    public static NotYet signal() {
        return SIGNAL;
    }
}
