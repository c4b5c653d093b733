package io.flotilla.history;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The kinds of event, as in Jepsen. */
public enum EventType {
    /** The operation is invoked. */
    INVOKE,
    /** The operation has taken effect. */
    OK,
    /** The operation had no effect. For a cas, the key held another value. */
    FAIL,
    /** The outcome is unknown: the operation may take effect at any time after its invocation, or never. */
    INFO;

    /** As in a history: {@code invoke}, {@code ok}, {@code fail}, {@code info}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The type of that word; null if there is none. */
    static @Nullable EventType of(String word) {
        for (EventType type : values()) {
            if (type.word().equals(word)) {
                return type;
            }
        }
        return null;
    }
}
