package io.flotilla.history;

import org.jspecify.annotations.Nullable;

/**
 * One operation of a history: an invocation and its completion, if any.
 *
 * @param process the client
 * @param function the kind of operation
 * @param key text or a {@link Long}
 * @param argument the value of a write or an append, or the {@link Event.Swap} of a cas; null for others
 * @param end how it ended
 * @param result the value of a read that is {@link End#OK}; null for others
 * @param invokedAt the number of its invocation event, from 1: its line in a file
 * @param endedAt the number of its completion event; {@link #NEVER} if its outcome is unknown
 */
public record Operation(
        long process,
        Function function,
        Object key,
        @Nullable Object argument,
        End end,
        @Nullable Object result,
        int invokedAt,
        int endedAt) {
    /** After every event. */
    public static final int NEVER = Integer.MAX_VALUE;

    /** How an operation ended. */
    public enum End {
        /** It happened between its invocation and its end. */
        OK,
        /** It had no effect. A cas found an unexpected value between its invocation and its end. */
        FAILED,
        /** It may have happened at any time after its invocation, or not at all, or may do so yet. */
        UNKNOWN
    }

    /** Whether every linearization must include it: it succeeded, or is a failed cas. */
    public boolean isCertain() {
        return end == End.OK || (end == End.FAILED && function == Function.CAS);
    }

    /** Returns a copy with an unknown outcome. */
    Operation unknown() {
        return new Operation(process, function, key, argument, End.UNKNOWN, null, invokedAt, NEVER);
    }

    /** Describes it with its lines, such as {@code lines 3-9: process 1 write "a"}. */
    String describe() {
        StringBuilder out = new StringBuilder();
        out.append(endedAt == NEVER ? "line " + invokedAt : "lines " + invokedAt + "-" + endedAt);
        out.append(": process ").append(process).append(' ').append(function.word());
        if (argument instanceof Event.Swap swap) {
            out.append(' ').append(Json.write(swap.from())).append(" -> ").append(Json.write(swap.to()));
        } else if (argument != null) {
            out.append(' ').append(Json.write(argument));
        }
        if (end == End.UNKNOWN) {
            out.append(", outcome unknown");
        } else if (function == Function.READ) {
            out.append(" found ").append(Json.write(result));
        } else if (end == End.FAILED) {
            out.append(" failed: the value was another one");
        }
        return out.toString();
    }
}
