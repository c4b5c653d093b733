package io.flotilla.entities;

import io.flotilla.FlotillaException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state and the rows of one id. It is valid only during the call that received it, on that thread.
 *
 * <p>A read throws {@link FlotillaException.Unsupported} if a later build has stored something that this one would
 * misread. Let that exception pass. The key of a row has 1 to 255 bytes in UTF-8.
 */
public interface View<S extends Record> {
    /** Returns the id, without the kind. */
    String id();

    /** Returns whether the id has a state. */
    boolean exists();

    /** Returns the state; {@link Entity#initialState} if there is none. */
    S state();

    /** Returns one row. */
    <T extends Record> Optional<T> get(Rows<T> rows, String key);

    /**
     * Returns the first rows, in the order of their keys' bytes.
     *
     * @param after the key after which the list starts; null for the first row
     * @param limit 0 to {@value Rows#MAX_LIMIT}
     */
    <T extends Record> List<Rows.Row<T>> list(Rows<T> rows, @Nullable String after, int limit);
}
