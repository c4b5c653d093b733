package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.ProposalResult;
import io.flotilla.codec.RunResults;
import io.flotilla.request.CommandPath;
import io.flotilla.request.SessionAttempt;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the ordered commands of one session in the order of their calls. Thread safe; no future is completed under the
 * lock.
 *
 * <p>The commands in flight share one {@link CommandPath}. When one must be repeated, the path closes and the command
 * is held. Once all attempts have ended, the held commands are sent in order on a new path. New calls wait until a
 * repetition succeeds: a host that is about to win its election would refuse the repetitions, and then take the new
 * calls.
 *
 * <p>A command is <i>passed</i> once a later one is known to be applied. It is never repeated, so no other command
 * waits for it, and a lost message costs only the commands that it carried.
 *
 * <p>Lost answers can hide that a command was passed. So each result is also compared with the other commands' places
 * in the log, and one that contradicts a reported success is not reported as a success.
 */
final class CommandOrder {
    private enum State {
        SENT,
        HELD,
        ENDED
    }

    /** An entry of the log. The term counts first, because a repair can issue an index again. */
    private record Position(long term, long index) {
        static final Position START = new Position(0, 0);
        static final Position END = new Position(Long.MAX_VALUE, Long.MAX_VALUE);

        boolean isBefore(Position other) {
            return term != other.term ? term < other.term : index < other.index;
        }
    }

    /** The place of a command or a run in the order. Its fields are guarded by the order. */
    static final class Place {
        private final SessionProposal command;
        /** Null until the first attempt. */
        private @Nullable State state;

        private @Nullable SessionAttempt attempt;
        private @Nullable FlotillaException lastFailure;
        private @Nullable Place previous;
        private @Nullable Place next;
        /** Counts the calls from 1. */
        private long number;

        private boolean isPassed;
        /** Once the command is passed: the nearest successes of an earlier and of a later call. */
        private Position after = Position.START;

        private Position before = Position.END;

        Place(SessionProposal command) {
            this.command = command;
        }
    }

    private final RequestPort requests;
    private final Runnable onResumed;
    private final Alarm alarm;

    // The remaining fields are guarded by this.
    private CommandPath path = new CommandPath();
    /** The list of the commands that have not ended. Those that were passed come first. */
    private @Nullable Place first;

    private @Nullable Place last;
    /** The success of the latest call that has had one. */
    private Position floor = Position.START;
    /**
     * The newest call at that success. A later call cannot have passed it, and is not compared with it, because a
     * restore from a copy of the disks issues terms and indexes again.
     */
    private long floorNumber;

    private long calls;

    /** The commands in flight, without those that were passed. */
    private int sent;

    private int held;
    /** Set from a failure until a command is applied with none held, or none is left. */
    private volatile boolean recovering;

    private long repeatAtNs;
    /** Whether a thread is sending the held commands. */
    private boolean repeating;

    /** @param onResumed is called without the lock when {@link #holdsCommands} may have become false */
    CommandOrder(RequestPort requests, Runnable onResumed) {
        this.requests = requests;
        this.onResumed = onResumed;
        this.alarm = new Alarm(requests, this::onAlarm);
    }

    /** Whether new calls must wait behind repetitions. */
    boolean holdsCommands() {
        return recovering;
    }

    synchronized boolean isPassed(Place place) {
        return place.isPassed;
    }

    /**
     * Offers an attempt under the lock, so that the order of the places is that of the router's queue. Returns its
     * refusal, or null.
     */
    synchronized @Nullable FlotillaException trySend(Place place, SessionAttempt attempt) {
        if (place.state == null) {
            append(place);
        }
        attempt.setPath(path);
        place.attempt = attempt;
        setState(place, State.SENT);
        return requests.tryOffer(attempt);
    }

    /** Replaces the place of a run with those of its unanswered commands, which inherit all that is known about it. */
    synchronized void split(Place run, List<Place> places, List<SessionAttempt> attempts) {
        for (int i = 0; i < places.size(); i++) {
            Place place = places.get(i);
            SessionAttempt attempt = attempts.get(i);
            attempt.sharePathOf(Objects.requireNonNull(run.attempt));
            if (run.isPassed) {
                attempt.onPassed();
            }
            place.attempt = attempt;
            place.number = run.number;
            place.isPassed = run.isPassed;
            place.after = run.after;
            place.before = run.before;
            link(place, run.previous, run);
            setState(place, State.SENT);
        }
        setState(run, State.ENDED);
    }

    private void link(Place place, @Nullable Place previous, @Nullable Place next) {
        place.previous = previous;
        place.next = next;
        if (previous == null) {
            first = place;
        } else {
            previous.next = place;
        }
        if (next == null) {
            last = place;
        } else {
            next.previous = place;
        }
    }

    private void append(Place place) {
        if (held > 0) {
            path.close(); // this call has not seen the repetitions in time, and must join them
        } else if (sent == 0) {
            path = new CommandPath();
        }
        link(place, last, null);
        place.number = ++calls;
    }

    /**
     * Holds a command whose attempt has failed, until its turn or its deadline. Returns false instead if the command
     * was passed.
     */
    boolean tryHold(Place place, FlotillaException failure, long pauseNs) {
        long dueNs;
        synchronized (this) {
            if (place.isPassed) {
                return false;
            }
            path.close();
            repeatAtNs = held == 0 ? requests.nowNs() + pauseNs : repeatAtNs;
            place.lastFailure = failure;
            recovering = true;
            setState(place, State.HELD);
            dueNs = sent == 0 ? repeatAtNs : place.command.deadlineNs();
        }
        alarm.ringBy(dueNs);
        return true;
    }

    /**
     * Ends a command, and returns false if its result must not be reported, because it was applied out of order.
     *
     * @param result null if the command has failed
     */
    boolean end(Place place, @Nullable ProposalResult result, boolean isApplied) {
        boolean inOrder;
        Runnable rest;
        synchronized (this) {
            if (place.state == State.ENDED) {
                return true;
            }
            List<SessionProposal> passed = isApplied ? passEarlier(place) : List.of();
            Position entry = result == null ? null : new Position(result.term(), result.index());
            inOrder = entry == null || fits(place, entry, entry);
            if (entry != null && inOrder) {
                recordSuccess(place, entry, entry);
            }
            setState(place, State.ENDED);
            rest = afterAnswer(place, isApplied, passed);
        }
        rest.run();
        return inOrder;
    }

    /**
     * Records the next results of a run, unless one is out of order.
     *
     * @return what the caller must run without the lock; null if nothing was recorded
     */
    synchronized @Nullable Runnable tryAdvance(Place run, RunResults results, boolean isLast) {
        Position from = new Position(results.term(), results.firstIndex());
        Position to = new Position(results.term(), results.firstIndex() + results.count() - 1);
        if (!fits(run, from, to)) {
            return null;
        }
        List<SessionProposal> passed = passEarlier(run);
        recordSuccess(run, from, to);
        run.after = to;
        if (isLast) {
            setState(run, State.ENDED);
        }
        return afterAnswer(run, true, passed);
    }

    /** Returns the work that an answer leaves for the time after the lock. */
    private Runnable afterAnswer(Place place, boolean isApplied, List<SessionProposal> passed) {
        boolean mayRepeat = held > 0 && sent == 0;
        long dueNs = repeatAtNs;
        boolean resumes = recovering && held == 0 && ((isApplied && !place.isPassed) || sent == 0);
        if (resumes) {
            recovering = false;
        }
        if (passed.isEmpty() && !resumes && !mayRepeat) {
            return () -> {}; // allocates nothing
        }
        return () -> {
            passed.forEach(SessionProposal::onPassed);
            if (resumes) {
                onResumed.run();
            }
            if (mayRepeat) {
                alarm.ringBy(dueNs);
            }
        };
    }

    /** Returns the commands that an applied one is the first to pass. Answers mostly arrive in order, so none. */
    private List<SessionProposal> passEarlier(Place applied) {
        if (applied.previous == null || applied.previous.isPassed) {
            return List.of();
        }
        List<SessionProposal> passed = new ArrayList<>();
        for (Place place = applied.previous; place != null && !place.isPassed; place = place.previous) {
            sent -= isAwaited(place) ? 1 : 0;
            place.after = lowerBound(place);
            place.isPassed = true;
            Objects.requireNonNull(place.attempt).onPassed();
            passed.add(place.command);
        }
        return List.copyOf(passed);
    }

    private Position lowerBound(Place place) {
        return place.isPassed ? place.after : place.number > floorNumber ? Position.START : floor;
    }

    /** Returns false if the entries {@code from} to {@code to} contradict a reported success. */
    private boolean fits(Place place, Position from, Position to) {
        return lowerBound(place).isBefore(from) && to.isBefore(place.before);
    }

    /** Lets those entries bound the other commands. */
    private void recordSuccess(Place place, Position from, Position to) {
        for (Place other = place.previous; other != null && from.isBefore(other.before); other = other.previous) {
            other.before = from;
        }
        for (Place other = place.next; other != null && other.isPassed; other = other.next) {
            other.after = other.after.isBefore(to) ? to : other.after;
        }
        if (!place.isPassed || floor.isBefore(to)) {
            floor = to;
            floorNumber = calls;
        }
    }

    private static boolean isAwaited(Place place) {
        return place.state == State.SENT && !place.isPassed;
    }

    private void setState(Place place, State state) {
        if (place.state == State.HELD || state == State.HELD) {
            held += state == State.HELD ? 1 : -1;
        }
        sent -= isAwaited(place) ? 1 : 0;
        place.state = state;
        sent += isAwaited(place) ? 1 : 0;
        if (state == State.ENDED) {
            unlink(place);
        }
    }

    private void unlink(Place place) {
        if (place.previous != null) {
            place.previous.next = place.next;
        } else if (first == place) {
            first = place.next;
        }
        if (place.next != null) {
            place.next.previous = place.previous;
        } else if (last == place) {
            last = place.previous;
        }
        place.previous = null;
        place.next = null;
    }

    /** Sends before it fails any command, because a caller's callback may never return. */
    private void onAlarm(@Nullable FlotillaException refusal) {
        List<Runnable> repetitions = new ArrayList<>();
        List<Runnable> failures = new ArrayList<>();
        if (!tryBeginRepeating(refusal, repetitions, failures)) {
            return;
        }
        try {
            repetitions.forEach(Runnable::run);
        } finally {
            Long dueNs = endRepeating();
            if (dueNs != null) {
                alarm.ringBy(dueNs);
            }
        }
        onResumed.run();
        failures.forEach(Runnable::run);
    }

    /** Decides about each held command. Returns false if another thread is at work, which then sets the alarm. */
    private synchronized boolean tryBeginRepeating(
            @Nullable FlotillaException refusal, List<Runnable> repetitions, List<Runnable> failures) {
        if (repeating) {
            return false;
        }
        repeating = true;
        long nowNs = requests.nowNs();
        boolean isDue = held > 0 && sent == 0 && repeatAtNs - nowNs <= 0;
        for (Place place : heldPlaces()) {
            SessionProposal command = place.command;
            FlotillaException lastFailure = Objects.requireNonNull(place.lastFailure);
            if (place.isPassed || refusal != null || command.isDone() || command.deadlineNs() - nowNs <= 0) {
                FlotillaException cause =
                        place.isPassed ? command.passedError(lastFailure) : refusal != null ? refusal : lastFailure;
                setState(place, State.ENDED);
                failures.add(() -> command.giveUp(cause));
            } else if (isDue) {
                repetitions.add(() -> command.attemptAgain(nowNs));
            }
        }
        if (isDue) {
            path = new CommandPath();
            repeatAtNs = nowNs + RetryLoop.PAUSE_NS;
        }
        return true;
    }

    private List<Place> heldPlaces() {
        List<Place> places = new ArrayList<>(held);
        for (Place place = first; place != null && places.size() < held; place = place.next) {
            if (place.state == State.HELD) {
                places.add(place);
            }
        }
        return places;
    }

    /** Returns when the alarm must ring next; null if no command is held. */
    private synchronized @Nullable Long endRepeating() {
        repeating = false;
        recovering &= held > 0 || sent > 0;
        Long dueNs = held > 0 && sent == 0 ? repeatAtNs : null;
        for (Place place : heldPlaces()) {
            long deadlineNs = place.command.deadlineNs();
            dueNs = dueNs == null || deadlineNs - dueNs < 0 ? deadlineNs : dueNs;
        }
        return dueNs;
    }
}
