package io.flotilla.engine.worker;

import io.flotilla.replica.GroupClock;
import io.flotilla.request.FencedProposal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/**
 * Proposes the timer entries of a step worker's leaders, awake or asleep, when they are due. Owned by the step worker.
 *
 * <p>The queue is sorted, because a timer wheel would visit each distant deadline in every rotation. Timer entries pass
 * through {@link Admission} like other proposals, and only a limited number at a time, so a burst of deadlines neither
 * overloads the hosts nor fills the request queue.
 */
public final class TimerEntryScheduler {
    private static final int MAX_IN_FLIGHT = 512;
    /** A proposal stops counting against the limit after this time, so that stuck groups do not block the others. */
    private static final long SLOT_NS = 250_000_000L;

    private record InFlight(FencedProposal proposal, long sinceNs) {}

    private final Inbox inbox;
    private final TreeSet<GroupClock> queue = new TreeSet<>(
            Comparator.<GroupClock>comparingLong(clock -> clock.queuedForNs).thenComparingLong(GroupClock::groupId));
    private final List<InFlight> inFlight = new ArrayList<>();

    public TimerEntryScheduler(Inbox inbox) {
        this.inbox = inbox;
    }

    /**
     * Updates the queue after {@link GroupClock#nextDueNs} has changed. If the time was postponed, the clock is
     * requeued only when its old time arrives.
     */
    public void reschedule(GroupClock clock) {
        long dueNs = clock.nextDueNs();
        if (dueNs < clock.queuedForNs || dueNs == Long.MAX_VALUE) {
            remove(clock);
            if (dueNs != Long.MAX_VALUE) {
                clock.queuedForNs = dueNs;
                queue.add(clock);
            }
        }
    }

    private void remove(GroupClock clock) {
        if (clock.queuedForNs != Long.MAX_VALUE) {
            queue.remove(clock);
            clock.queuedForNs = Long.MAX_VALUE;
        }
    }

    /** When {@link #run} has work, unless a proposal ends earlier; {@code Long.MAX_VALUE} for never. */
    public long nextDueNs() {
        long dueNs = queue.isEmpty() ? Long.MAX_VALUE : queue.first().queuedForNs;
        return inFlight.size() < MAX_IN_FLIGHT ? dueNs : Math.max(dueNs, inFlight.get(0).sinceNs + SLOT_NS);
    }

    /** Handles a bounded number of due clocks, and returns that number. */
    public int run(long nowNs) {
        if (inFlight.size() == MAX_IN_FLIGHT) {
            inFlight.removeIf(each -> each.proposal.isDone() || nowNs - each.sinceNs >= SLOT_NS);
        }
        int count = 0;
        for (; count < MAX_IN_FLIGHT && inFlight.size() < MAX_IN_FLIGHT && nextDueNs() <= nowNs; count++) {
            GroupClock clock = queue.first();
            remove(clock);
            FencedProposal timer = clock.pollTimer(nowNs);
            if (timer != null) {
                inFlight.add(new InFlight(timer, nowNs));
                if (!inbox.offer(timer)) {
                    timer.reject(Inbox.queueFullError());
                }
            }
            reschedule(clock);
        }
        return count;
    }
}
