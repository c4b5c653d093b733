package io.flotilla.history;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The effect of an operation on its key, which holds null or one value. */
public enum Function {
    /** Returns the value. */
    READ,
    /** Sets the value. */
    WRITE,
    /** Sets the value if it equals an expected one, which may be null. */
    CAS,
    /** Appends text to the value. Null counts as empty. */
    APPEND,
    /** Sets the value to null. */
    DELETE;

    /** As in a history: {@code read}, {@code write}, {@code cas}, {@code append}, {@code delete}. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The function of that word; null if there is none. */
    static @Nullable Function of(String word) {
        for (Function function : values()) {
            if (function.word().equals(word)) {
                return function;
            }
        }
        return null;
    }
}
