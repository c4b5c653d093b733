package io.flotilla.shards;

import io.flotilla.FlotillaException;

/**
 * The place of an event among those of its key. A consumer stores the last position for each key, and skips an event
 * that {@link #isCoveredBy} it. That also stops a late delivery of an old event.
 *
 * @param history changes with a restore, a quorum repair and any other reconciliation, which can undo earlier events
 * @param revision the revision of the command or timer that has emitted the event
 * @param ordinal rises within one revision
 */
public record EventPosition(long history, long revision, int ordinal) {
    /**
     * The position of an event that was emitted in format 2 of the shards, before release 0.9. It is comparable to
     * none.
     */
    public static final EventPosition UNKNOWN = new EventPosition(0, 0, 0);

    /**
     * Reads the result of {@link #toString}.
     *
     * @throws FlotillaException.InvalidRequest for any other text
     */
    public static EventPosition parse(String text) {
        String[] parts = text.split("-", -1);
        try {
            if (parts.length == 3) {
                return new EventPosition(
                        Long.parseUnsignedLong(parts[0]), Long.parseLong(parts[1]), Integer.parseInt(parts[2]));
            }
        } catch (NumberFormatException e) {
            // reported below
        }
        throw new FlotillaException.InvalidRequest(
                "\"" + text + "\" is not a position; pass the result of EventPosition.toString");
    }

    /** Whether the order of two events of one key follows from their positions. */
    public boolean isComparableTo(EventPosition other) {
        return history != 0 && history == other.history;
    }

    /** Whether this event is known to be the other one, or to precede it. False if they are not comparable. */
    public boolean isCoveredBy(EventPosition other) {
        return isComparableTo(other)
                && (revision != other.revision ? revision < other.revision : ordinal <= other.ordinal);
    }

    /** Digits and hyphens, at most 52 characters. */
    @Override
    public String toString() {
        return Long.toUnsignedString(history) + "-" + revision + "-" + ordinal;
    }
}
