package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.ProposalResult;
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
 * is held. Once all attempts have ended, the held commands are sent in order on a new path, except those that a later
 * command has passed. New calls wait until a repetition succeeds: a host that is about to win its election
 * would refuse the repetitions, and then take the new calls.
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

    /** A command's place in the order. Its fields are guarded by the order. */
    static final class Place {
        /** Null once the command has ended, so that a place behind a slow command holds no payload. */
        private @Nullable SessionProposal command;
        /** Null until the first attempt. */
        private @Nullable State state;

        private @Nullable FlotillaException lastFailure;
        private @Nullable Place next;
        /** Counts the calls from 1. */
        private long number;
        /** Whether the command is known to be applied. */
        private boolean isApplied;
        /** The entry of a command that was reported as a success; otherwise 0. */
        private long term;

        private long index;

        Place(SessionProposal command) {
            this.command = command;
        }
    }

    private final RequestPort requests;
    private final Runnable onResumed;
    private final Alarm alarm;

    // The remaining fields are guarded by this.
    private CommandPath path = new CommandPath();
    /** The list of places, from the oldest command that has not ended. */
    private @Nullable Place first;

    private @Nullable Place last;
    /** The entry of the newest success that has left the list. */
    private long floorTerm;

    private long floorIndex;
    /**
     * The newest call when that success left. A later call cannot have passed it, and is not compared with it, because
     * a restore from a copy of the disks issues terms and indexes again.
     */
    private long floorNumber;

    private long calls;

    private int sent;
    private int held;
    /** Set from a failure until a command is applied with none held, or none is left. */
    private volatile boolean recovering;
    /** The places in the list that have ended. */
    private int ended;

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

    /** Offers an attempt under the lock, so that the order of the places is that of the router's queue. */
    void send(Place place, SessionAttempt attempt) {
        FlotillaException refusal;
        synchronized (this) {
            if (place.state == null) {
                append(place);
            }
            attempt.setPath(path);
            setState(place, State.SENT);
            refusal = requests.tryOffer(attempt);
        }
        if (refusal != null) {
            attempt.reject(refusal);
        }
    }

    private void append(Place place) {
        if (held > 0) {
            path.close(); // this call has not seen the repetitions in time, and must join them
        } else if (sent == 0) {
            path = new CommandPath();
        }
        if (last == null) {
            first = place;
        } else {
            last.next = place;
        }
        last = place;
        place.number = ++calls;
    }

    /** Holds a command whose attempt has failed, until its turn or its deadline. */
    void hold(Place place, FlotillaException failure, long pauseNs) {
        long dueNs;
        synchronized (this) {
            path.close();
            repeatAtNs = held == 0 ? requests.nowNs() + pauseNs : repeatAtNs;
            place.lastFailure = failure;
            recovering = true;
            setState(place, State.HELD);
            dueNs = sent == 0
                    ? repeatAtNs
                    : Objects.requireNonNull(place.command).deadlineNs();
        }
        alarm.ringBy(dueNs);
    }

    /**
     * Ends a command, and returns false if its result must not be reported, because it was applied out of order.
     *
     * @param result null if the command has failed
     */
    boolean end(Place place, @Nullable ProposalResult result, boolean isApplied) {
        boolean inOrder;
        boolean mayRepeat;
        boolean resumes;
        long dueNs;
        synchronized (this) {
            if (place.state == State.ENDED) {
                return true;
            }
            inOrder = result == null || fits(place, result.term(), result.index());
            if (result != null && inOrder) {
                place.term = result.term();
                place.index = result.index();
            }
            place.isApplied = isApplied;
            setState(place, State.ENDED);
            dropEnded();
            mayRepeat = held > 0 && sent == 0;
            dueNs = repeatAtNs;
            resumes = recovering && held == 0 && (isApplied || sent == 0);
            if (resumes) {
                recovering = false;
            }
        }
        if (resumes) {
            onResumed.run();
        }
        if (mayRepeat) {
            alarm.ringBy(dueNs);
        }
        return inOrder;
    }

    /** Answers mostly arrive in order, and then no place in the list has ended. */
    private boolean fits(Place place, long term, long index) {
        boolean isEarlier = true;
        int unseen = ended;
        for (Place other = first; other != null && unseen > 0; other = other.next) {
            isEarlier &= other != place;
            unseen -= other.state == State.ENDED ? 1 : 0;
            if (other.index != 0 && isBefore(other.term, other.index, term, index) != isEarlier) {
                return false;
            }
        }
        return place.number > floorNumber || isBefore(floorTerm, floorIndex, term, index);
    }

    /** Compares the terms first, because a repair can issue an index again. */
    private static boolean isBefore(long term, long index, long otherTerm, long otherIndex) {
        return term != otherTerm ? term < otherTerm : index < otherIndex;
    }

    private void setState(Place place, State state) {
        if (place.state == State.HELD || state == State.HELD) {
            held += state == State.HELD ? 1 : -1;
        }
        sent += (state == State.SENT ? 1 : 0) - (place.state == State.SENT ? 1 : 0);
        place.state = state;
        if (state == State.ENDED) {
            ended++;
            place.command = null;
        }
    }

    private void dropEnded() {
        while (first != null && first.state == State.ENDED) {
            Place dropped = first;
            if (dropped.index != 0) {
                floorTerm = dropped.term;
                floorIndex = dropped.index;
                floorNumber = calls;
            }
            first = dropped.next;
            dropped.next = null;
            ended--;
        }
        last = first == null ? null : last;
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
        Place newestApplied = newestApplied();
        boolean isPassed = newestApplied != null;
        for (Place place = first; place != null; place = place.next) {
            isPassed &= place != newestApplied;
            if (place.state != State.HELD) {
                continue;
            }
            SessionProposal command = Objects.requireNonNull(place.command);
            FlotillaException lastFailure = Objects.requireNonNull(place.lastFailure);
            if (isPassed || refusal != null || command.isDone() || command.deadlineNs() - nowNs <= 0) {
                FlotillaException cause =
                        isPassed ? command.passedError(lastFailure) : refusal != null ? refusal : lastFailure;
                setState(place, State.ENDED);
                failures.add(() -> command.giveUp(cause));
            } else if (isDue) {
                repetitions.add(() -> command.attemptAgain(nowNs));
            }
        }
        dropEnded();
        if (isDue) {
            path = new CommandPath();
            repeatAtNs = nowNs + RetryLoop.PAUSE_NS;
        }
        return true;
    }

    private @Nullable Place newestApplied() {
        Place newest = null;
        for (Place place = first; place != null; place = place.next) {
            newest = place.isApplied ? place : newest;
        }
        return newest;
    }

    /** Returns when the alarm must ring next; null if no command is held. */
    private synchronized @Nullable Long endRepeating() {
        repeating = false;
        recovering &= held > 0 || sent > 0;
        Long dueNs = held > 0 && sent == 0 ? repeatAtNs : null;
        for (Place place = first; place != null && held > 0; place = place.next) {
            if (place.state == State.HELD) {
                long deadlineNs = Objects.requireNonNull(place.command).deadlineNs();
                dueNs = dueNs == null || deadlineNs - dueNs < 0 ? deadlineNs : dueNs;
            }
        }
        return dueNs;
    }
}
