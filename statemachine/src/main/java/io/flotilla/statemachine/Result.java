package io.flotilla.statemachine;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The result of a command: a number and optional bytes, both defined by the application.
 *
 * @param value any number
 * @param data bytes, or null; the engine copies them before it applies the next command, so a state machine may
 *     reuse the array
 */
@SuppressWarnings("ArrayRecordComponent") // equality by content is defined below
public record Result(long value, byte @Nullable [] data) {
    /** Value 0 and no data. */
    public static final Result NONE = new Result(0, null);

    /** Returns a result with the given value and no data. */
    public static Result of(long value) {
        return value == 0 ? NONE : new Result(value, null);
    }

    /** Returns a result with value 0 and the given data. */
    public static Result of(byte[] data) {
        return new Result(0, Objects.requireNonNull(data, "data"));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Result r && r.value == value && Arrays.equals(r.data, data);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(value) * 31 + Arrays.hashCode(data);
    }

    @Override
    public String toString() {
        return "Result[" + value + (data == null ? "" : ", " + data.length + " bytes") + "]";
    }
}
