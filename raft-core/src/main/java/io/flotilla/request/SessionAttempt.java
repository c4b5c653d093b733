package io.flotilla.request;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.model.internal.EntryKind;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a session entry, on the host or client that repeats it, or on the server that relays it for a client.
 * Owned by the thread that routes it.
 */
public final class SessionAttempt extends Proposal {
    /** Null unless the command keeps its order. */
    private @Nullable CommandPath path;

    private boolean hasLeft;
    private boolean wasChecked;
    private volatile boolean isPassed;

    public SessionAttempt(long groupId, byte[] entry, long timeoutNs) {
        this(groupId, entry, timeoutNs, Routing.FORWARD);
    }

    private SessionAttempt(long groupId, byte[] entry, long timeoutNs, Routing routing) {
        super(groupId, EntryKind.SESSION, entry, timeoutNs, routing, 0);
    }

    /** A client's attempt on its relay. It does not wait for a leader, and may be a repetition. */
    public static SessionAttempt relayed(long groupId, byte[] entry, long timeoutNs, CommandPath path) {
        SessionAttempt attempt = new SessionAttempt(groupId, entry, timeoutNs, Routing.FORWARD_OR_FAIL);
        attempt.setPath(path);
        return attempt;
    }

    /** The error for a command that must wait for earlier ones. Its session sends it again in its turn. */
    public static FlotillaException outOfTurn() {
        return new FlotillaException.LeadershipLost(
                Outcome.NOT_APPLIED, "earlier commands of the group have yet to reach its leader: nothing was sent");
    }

    public boolean isOrdered() {
        return path != null;
    }

    /** Call this before the attempt is queued. */
    public void setPath(CommandPath shared) {
        path = shared;
    }

    /**
     * Returns whether the command may go to that host now. If not, fail it with {@link #outOfTurn}.
     *
     * @param hostId empty for the local replica
     */
    public boolean tryLeaveFor(String hostId) {
        hasLeft = path != null;
        return path == null || path.tryTake(hostId);
    }

    /**
     * The command travels from one host to another, where other messages pass the pieces of a large one. So no later
     * command may follow that one. A relay leaves this to its client, which knows whether its commands need an order.
     */
    public void onForwarded() {
        if (isLarge() && !isRelayed()) {
            closePath();
        }
    }

    private void closePath() {
        if (path != null) {
            path.close();
        }
    }

    /** The transport has refused this command together with those behind it, so they may wait in their order. */
    public void onUnsent() {
        hasLeft = false;
    }

    /** Whether the router may not send it again: later commands may have followed it, or its client does that. */
    public boolean isRepeatedBySession() {
        return hasLeft || isRelayed();
    }

    private boolean isRelayed() {
        return routing() == Routing.FORWARD_OR_FAIL;
    }

    /** A later command has been applied, so this one is not repeated, and its failure delays none. Thread safe. */
    public void onPassed() {
        isPassed = true;
    }

    public boolean isPassed() {
        return isPassed;
    }

    /** Whether the session's other commands wait for the end of this attempt. */
    public boolean delaysOthers() {
        return path != null && path.isClosed() && !isPassed;
    }

    /** The leader is asked whether it still has this attempt. */
    public void onChecked() {
        wasChecked = true;
    }

    public boolean wasChecked() {
        return wasChecked;
    }

    /** Closes the path at once, because the session learns of the failure only later. */
    public void onFailed(FlotillaException cause) {
        // Overload or a short timeout ends only this command, and must not also stop those behind it.
        boolean endsAlone =
                cause instanceof FlotillaException.Busy || cause instanceof FlotillaException.DeadlineExceeded;
        // A relay cannot tell whether a lost command was passed.
        boolean isRepeated = isRelayed() ? cause.outcome() == Outcome.NOT_APPLIED : hasLeft && !isPassed;
        if (isRepeated && !endsAlone) {
            closePath();
        }
    }
}
