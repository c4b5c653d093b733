package io.flotilla.request;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.model.internal.EntryKind;
import io.flotilla.model.internal.SessionEntry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of a session entry, on the host or client that repeats it, or on the server that relays it for a client.
 * Owned by the thread that routes it.
 *
 * <p>Until that thread starts it, later commands of the session can {@linkplain #tryJoin join} it. It then stands for a
 * {@link Run}, and weighs as much as the single attempts would.
 */
public final class SessionAttempt extends Proposal {
    private final int offset;

    /** Null unless the command keeps its order. */
    private @Nullable CommandPath path;

    private boolean hasLeft;
    private boolean wasChecked;
    private volatile boolean isPassed;

    // Until the attempt is sealed, these three are guarded by this.
    private boolean isSealed;
    private @Nullable Run run;
    /** What the run adds to the first command's weight. */
    private int runBytes;

    /** @param offset see {@link #offset} */
    public SessionAttempt(long groupId, byte[] bytes, int offset, long timeoutNs) {
        this(groupId, bytes, offset, timeoutNs, Routing.FORWARD);
    }

    public SessionAttempt(long groupId, byte[] entry, long timeoutNs, Routing routing) {
        this(groupId, entry, 0, timeoutNs, routing);
    }

    private SessionAttempt(long groupId, byte[] bytes, int offset, long timeoutNs, Routing routing) {
        super(groupId, EntryKind.SESSION, bytes, timeoutNs, routing, 0);
        this.offset = offset;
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

    /**
     * Adds a copy of a command to this attempt's run, unless the attempt is sealed or its memory limit is reached. Hold
     * this attempt's monitor.
     *
     * @param joined the same run in each call
     */
    public boolean tryJoin(Run joined, byte[] command) {
        MemoryLimit limit = isSealed ? null : permit();
        int weight = SessionEntry.HEADER_LENGTH + command.length + OVERHEAD_BYTES;
        if (limit == null || !joined.commands().hasRoomFor(command) || !limit.tryAcquire(weight)) {
            return false;
        }
        if (run == null) {
            run = joined;
            observe(null); // the run answers the calls
        }
        joined.commands().add(command);
        runBytes += weight;
        return true;
    }

    /** Whether no command can join any more. Hold this attempt's monitor. */
    public boolean isSealed() {
        return isSealed;
    }

    private void seal() {
        synchronized (this) {
            if (isSealed) {
                return;
            }
            isSealed = true;
        }
        if (run != null) {
            run.onSealed();
        }
    }

    /** For a run that has arrived whole. Call it before the attempt gets its permit. */
    void setRun(Run whole) {
        run = whole;
        runBytes = entriesLength() - payload().length + (whole.count() - 1) * OVERHEAD_BYTES;
    }

    @Override
    public int offset() {
        return offset;
    }

    @Override
    public @Nullable Run run() {
        return run;
    }

    @Override
    public void start(long nowNs) {
        seal();
        super.start(nowNs);
    }

    @Override
    int payloadBytes() {
        return super.payloadBytes() + runBytes;
    }

    /** Returns an attempt of another entry, with this one's routing, path and time. */
    SessionAttempt copyFor(byte[] entry) {
        SessionAttempt copy = new SessionAttempt(groupId(), entry, deadlineNs(), routing());
        copy.path = path;
        copy.setUsesReserve(usesReserve());
        copy.markForRemoteCaller();
        return copy;
    }

    /** Lets a part go on from where this run is. */
    void handOverTo(SessionAttempt part) {
        part.hasLeft = hasLeft;
        part.wasChecked = wasChecked;
        part.setSubmittedNs(submittedNs());
        if (permit() != null) {
            sharePermitWith(part);
            runBytes -= (int) part.weight();
        }
    }

    @Override
    public boolean isWithdrawn() {
        return run == null ? super.isWithdrawn() : run.hasCancelledCall();
    }

    /** Fails the remaining parts of a run. */
    @Override
    public boolean completeExceptionally(Throwable cause) {
        seal();
        if (run == null) {
            return super.completeExceptionally(cause);
        }
        List<SessionAttempt> parts = run.takeParts();
        parts.forEach(part -> part.reject(cause));
        return !parts.isEmpty();
    }

    public boolean isOrdered() {
        return path != null;
    }

    /** Call this before the attempt is queued. */
    public void setPath(CommandPath shared) {
        path = shared;
    }

    /** Gives this part the path of its run. */
    public void sharePathOf(SessionAttempt whole) {
        path = whole.path;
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

    /** Fails a command that was never offered, and leaves the path open for those behind it. */
    public void refuseAlone(FlotillaException cause) {
        path = null;
        reject(cause);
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
