package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.codec.RunResults;
import io.flotilla.model.internal.RunCommands;
import io.flotilla.request.Run;
import io.flotilla.request.SessionAttempt;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The calls of one run, on the host or client that has made them. A run has only one attempt: a call that this leaves
 * without a result goes on alone, with its sequence number. Thread safe once the attempt is sealed.
 */
final class JoinedCalls extends Run {
    /** A call whose deadline is this close to the attempt's ends with the attempt, whose error says more. */
    private static final long SAME_DEADLINE_NS = 5_000_000L;

    private static final long RECHECK_NS = 10_000_000L;

    /** The run's first command, which holds the session's window and the place in the order for all. */
    interface Head {
        ClientSession session();

        /** Called when the run has its final {@link RunCommands#length}. Takes no lock. */
        void onSealed(int length);

        /** The timeout of the first attempt of a call with this timeout. */
        long attemptTimeoutNs(long timeoutNs);

        /** Records the next results. Returns what must then run without a lock; null if they are out of order. */
        @Nullable
        Runnable tryAdvance(RunResults results, boolean isLast);

        /** Makes each call go on alone, and returns the attempts. Runs no callback. */
        List<SessionAttempt> split(List<ManagedProposal> calls, List<byte[]> entries, long startNs);
    }

    // These two belong to RunDeadlines, and are guarded by it.
    long dueNs;
    long number;

    private final Head head;
    private final ManagedProposal.Kind kind;
    private final long startNs;
    private final List<ManagedProposal> calls = new ArrayList<>();
    private long earliestNs;
    private long latestNs;
    /** The attempt ends the calls whose deadline is not before this time. */
    private long attemptEndsNs;

    /** By position: a result that its call does not have yet. */
    private List<@Nullable ProposalResult> results = List.of();
    /** The number of calls that were answered before a split. Written after their results. */
    private volatile int accepted;
    /** How many of those some thread has completed, or is completing. */
    private final AtomicInteger completed = new AtomicInteger();
    /** For the calls before this position, {@link #takeLate} has returned tasks. Guarded by this. */
    private int helped;

    JoinedCalls(SessionAttempt attempt, RunCommands commands, Head head, ManagedProposal first) {
        super(attempt, commands);
        this.head = head;
        this.kind = first.kind();
        this.startNs = first.sentNs();
        this.earliestNs = first.deadlineNs();
        this.latestNs = first.deadlineNs();
        calls.add(first);
    }

    /** See {@link SessionAttempt#tryJoin}. */
    boolean tryAdd(ManagedProposal call, byte[] payload) {
        if (!attempt.tryJoin(this, payload)) {
            return false;
        }
        calls.add(call);
        earliestNs += Math.min(0, call.deadlineNs() - earliestNs);
        latestNs += Math.max(0, call.deadlineNs() - latestNs);
        return true;
    }

    @Override
    protected void onSealed() {
        commands().trim();
        head.onSealed(commands().length());
        long lastJoinedNs = calls.getLast().sentNs(); // the attempt's time starts just after this
        long timeoutNs = head.attemptTimeoutNs(latestNs - lastJoinedNs);
        attempt.setTimeoutNs(timeoutNs);
        attemptEndsNs = lastJoinedNs + timeoutNs - SAME_DEADLINE_NS;
        results = Arrays.asList(new @Nullable ProposalResult[count()]);
        kind.runs().watch(this, earliestNs);
    }

    @Override
    public long earliestDeadlineNs() {
        return Math.min(earliestNs, attemptEndsNs + SAME_DEADLINE_NS);
    }

    @Override
    protected boolean hasCancelledCall() {
        for (int i = 0; i < calls.size(); i++) {
            if (calls.get(i).isCancelled()) {
                return true;
            }
        }
        return false;
    }

    @Override
    protected List<SessionAttempt> newParts(int firstPosition, List<byte[]> entries) {
        return head.split(calls.subList(firstPosition, count()), entries, startNs);
    }

    @Override
    protected @Nullable Runnable tryAccept(int position, RunResults next, @Nullable Executor helpers) {
        Runnable resume = head.tryAdvance(next, position + next.count() == count());
        if (resume == null) {
            return null;
        }
        long nowNs = kind.requests().nowNs();
        for (int i = 0; i < next.count(); i++) {
            results.set(position + i, next.get(i));
            calls.get(position + i).recordLatency(head.session(), nowNs);
        }
        accepted = position + next.count();
        return () -> {
            resume.run();
            completeAll(helpers, next.count() - 1);
        };
    }

    /** Leaves a copy of this task in the executor's queue, so that a callback that blocks delays no other call. */
    private void completeAll(@Nullable Executor helpers, int maxHelpers) {
        if (helpers != null && maxHelpers > 0 && completed.get() < accepted) {
            helpers.execute(() -> completeAll(helpers, maxHelpers - 1));
        }
        while (completed.get() < accepted) {
            completeNext();
        }
        onDone();
    }

    private void completeNext() {
        int position = completed.get();
        if (position < accepted && completed.compareAndSet(position, position + 1)) {
            calls.get(position).complete(Objects.requireNonNull(results.set(position, null)));
        }
    }

    @Override
    protected void onDone() {
        if (isFinished()) {
            kind.runs().remove(this);
        }
    }

    /** Whether no call depends on this run any more. */
    boolean isFinished() {
        return attempt.isDone() && completed.get() == accepted;
    }

    /** Returns a task for each call whose deadline has passed, unless the attempt ends it. */
    synchronized List<Runnable> takeLate(long nowNs) {
        List<Runnable> tasks = new ArrayList<>(0);
        for (int i = firstWatched(); i < count(); i++) {
            long deadlineNs = calls.get(i).deadlineNs();
            if (deadlineNs - nowNs <= 0 && i < accepted) {
                // An earlier call's callback blocks, so the calls up to this one get other threads.
                tasks.addAll(Collections.nCopies(Math.max(0, i + 1 - firstWatched()), (Runnable) () -> {
                    completeNext();
                    onDone();
                }));
                helped = i + 1;
            } else if (deadlineNs - nowNs <= 0 && deadlineNs - attemptEndsNs < 0) {
                SessionAttempt part = claim(i);
                if (part != null) {
                    Outcome outcome = hasDeparted() ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
                    tasks.add(() -> part.completeExceptionally(timeoutError(outcome)));
                }
            }
        }
        return tasks;
    }

    private int firstWatched() {
        return Math.max(completed.get(), helped);
    }

    /** When {@link #takeLate}, which has just run, must run again. */
    synchronized long nextDueNs(long nowNs) {
        long nextNs = latestNs;
        for (int i = firstWatched(); i < count(); i++) {
            if (i < accepted || isUnclaimed(i)) {
                nextNs += Math.min(0, calls.get(i).deadlineNs() - nextNs);
            }
        }
        return nextNs - nowNs > 0 ? nextNs : nowNs + RECHECK_NS;
    }

    private FlotillaException timeoutError(Outcome outcome) {
        return new FlotillaException.DeadlineExceeded(
                outcome,
                "a proposal for group " + attempt.groupId() + " had no result before its deadline; "
                        + kind.requests().timeoutRemedy(attempt.groupId()));
    }
}
