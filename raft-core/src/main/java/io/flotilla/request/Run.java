package io.flotilla.request;

import io.flotilla.ProposalResult;
import io.flotilla.codec.RunResults;
import io.flotilla.model.internal.RunCommands;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Several commands of one session that travel as one {@link SessionAttempt}. Thread safe.
 *
 * <p>A run is only a fast path, for commands that succeed one after another. Anything else <i>splits</i> it: each
 * unanswered command gets the attempt that it would have had alone, which is its <i>part</i>. A split sends nothing. A
 * part is <i>claimed</i> once, by whoever ends it or routes it further; until then it travels in the run. The run's
 * attempt is done when all commands are answered or claimed.
 */
public abstract class Run {
    protected final SessionAttempt attempt;
    private final RunCommands commands;

    // The remaining fields are guarded by this.
    /** The number of commands that were answered before the split. */
    private int answered;
    /** By position; null until the split. An element is null if it was answered or claimed. */
    private @Nullable SessionAttempt @Nullable [] parts;

    private int claimed;
    private boolean hasDeparted;

    protected Run(SessionAttempt attempt, RunCommands commands) {
        this.attempt = attempt;
        this.commands = commands;
    }

    /** Returns an attempt for each entry. Called once, under this run's lock, so it must run no callback. */
    protected abstract List<SessionAttempt> newParts(int firstPosition, List<byte[]> entries);

    /**
     * Takes the next results, under this run's lock. Returns the task that passes them on, or null to split the run.
     *
     * @param helpers see {@link #onResults}
     */
    protected abstract @Nullable Runnable tryAccept(int position, RunResults results, @Nullable Executor helpers);

    /** Called once, when no further command can join. The attempt has not started yet. */
    protected void onSealed() {}

    /** Called under this run's lock when the attempt is done. */
    protected void onDone() {}

    /** Whether the call of some command is cancelled. */
    protected boolean hasCancelledCall() {
        return false;
    }

    /** The earliest deadline of a part. The attempt's own is the latest. */
    public long earliestDeadlineNs() {
        return attempt.deadlineNs();
    }

    public final RunCommands commands() {
        return commands;
    }

    public final int count() {
        return commands.count();
    }

    /** Call it just before the run is appended or sent. If it returns false, only the parts may go on. */
    public final synchronized boolean tryDepart() {
        hasDeparted |= parts == null;
        return parts == null;
    }

    /** Whether the run may have been applied. The answer stays true for a part that is claimed under the same lock. */
    protected final synchronized boolean hasDeparted() {
        return hasDeparted;
    }

    /**
     * Passes on the results of the commands from {@code position} on. Ignores those that are answered or claimed.
     *
     * @param executor runs the tasks that may call the application
     * @param helpers lets such a task share its work, in case a callback blocks; null if it must not
     */
    public final void onResults(int position, RunResults results, Executor executor, @Nullable Executor helpers) {
        Runnable whole = tryAnswer(position, results, helpers);
        if (whole != null) {
            executor.execute(whole);
            return;
        }
        for (int i = 0; i < results.count(); i++) {
            SessionAttempt part = claim(position + i);
            ProposalResult result = results.get(i);
            if (part != null) {
                executor.execute(() -> part.answer(result));
            }
        }
    }

    private synchronized @Nullable Runnable tryAnswer(int position, RunResults results, @Nullable Executor helpers) {
        boolean isNext = parts == null && position == answered && position + results.count() <= count();
        Runnable task = isNext ? tryAccept(position, results, helpers) : null;
        if (task != null) {
            answered += results.count();
            endIfDone(results);
        }
        return task;
    }

    /** Splits the run, and returns a command's part; null if that is answered or claimed, or does not exist. */
    public final synchronized @Nullable SessionAttempt claim(int position) {
        if (position < answered || position >= count()) {
            return null;
        }
        if (parts == null) {
            parts = new @Nullable SessionAttempt[count()];
            List<SessionAttempt> created = newParts(answered, commands.entries(answered, count()));
            for (int i = answered; i < parts.length; i++) {
                parts[i] = created.get(i - answered);
            }
        }
        SessionAttempt part = parts[position];
        if (part != null) {
            parts[position] = null;
            claimed++;
            endIfDone(null);
        }
        return part;
    }

    /** Whether the command still travels in the run. */
    protected final synchronized boolean isUnclaimed(int position) {
        return position >= answered && (parts == null || parts[position] != null);
    }

    /** As {@link #claim}, for the thread that routes the run. The part gets the run's state, and its permit's share. */
    public final @Nullable SessionAttempt takePart(int position) {
        SessionAttempt part = claim(position);
        if (part != null) {
            attempt.handOverTo(part);
        }
        return part;
    }

    /** Takes all remaining parts, in their order, and ends the run. */
    public final List<SessionAttempt> takeParts() {
        List<SessionAttempt> taken = new ArrayList<>(count());
        for (int position = 0; position < count(); position++) {
            SessionAttempt part = takePart(position);
            if (part != null) {
                taken.add(part);
            }
        }
        attempt.releasePermit();
        return taken;
    }

    /** The attempt's result is that of the last command, or null after a split. */
    private void endIfDone(@Nullable RunResults last) {
        if (answered + claimed == count()) {
            attempt.complete(last == null ? null : last.get(last.count() - 1));
            onDone();
        }
    }
}
