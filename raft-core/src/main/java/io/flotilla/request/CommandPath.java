package io.flotilla.request;

import org.jspecify.annotations.Nullable;

/**
 * The one way to a leader that a session's ordered commands share while any of them is in flight. Commands on one way
 * arrive in order. A command that would take another way could pass the earlier ones, so it is refused instead.
 */
public final class CommandPath {
    /** Where the first command went; null until it has left. Owned by the thread that routes the group. */
    private @Nullable String destination;

    private volatile boolean closed;

    /** Returns whether a command may go to that host. If not, no later command may go anywhere. */
    boolean tryTake(String hostId) {
        if (destination == null) {
            destination = hostId;
        } else if (!destination.equals(hostId)) {
            closed = true;
        }
        return !closed;
    }

    /** Thread safe. */
    public boolean isClosed() {
        return closed;
    }

    /** Refuses the commands that have not left yet. Thread safe. */
    public void close() {
        closed = true;
    }
}
