package io.flotilla.transport;

import java.util.concurrent.Future;

/** Marks a future as deliberately ignored. A failure closes the connection, which notifies its handler. */
final class Unwatched {
    private Unwatched() {}

    @SuppressWarnings("UnusedVariable") // deliberately unused
    static void unwatched(Future<?> future) {}
}
