package io.flotilla.rsm;

import org.jspecify.annotations.Nullable;

/** Searches the causes of a state machine's exception, which may form a cycle. */
final class Causes {
    private static final int MAX_DEPTH = 16;

    private Causes() {}

    /** The failure itself or its first cause of that type; null if there is none. */
    static <T extends Throwable> @Nullable T find(@Nullable Throwable failure, Class<T> type) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < MAX_DEPTH; depth++) {
            if (type.isInstance(cause)) {
                return type.cast(cause);
            }
            cause = cause.getCause();
        }
        return null;
    }
}
