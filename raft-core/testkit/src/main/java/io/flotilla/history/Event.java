package io.flotilla.history;

import org.jspecify.annotations.Nullable;

/**
 * One line of a history.
 *
 * @param process the client; it has one operation at a time, unless the last one's outcome is unknown
 * @param type an invocation or a kind of completion
 * @param function the kind of operation; a completion repeats it
 * @param key text or a {@link Long}; a completion repeats it
 * @param value text, a {@link Long}, a {@link Swap} or null; see {@link HistoryBuilder}
 * @param timeNs the time on a monotonic clock
 */
public record Event(
        long process,
        EventType type,
        Function function,
        Object key,
        @Nullable Object value,
        long timeNs) {

    /**
     * The value of a compare-and-set.
     *
     * @param from the value that the key must hold; may be null
     * @param to the new value
     */
    public record Swap(@Nullable Object from, Object to) {}
}
