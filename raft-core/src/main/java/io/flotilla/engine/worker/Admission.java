package io.flotilla.engine.worker;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.engine.flow.PeerLinks;
import io.flotilla.replica.Replica;
import io.flotilla.request.PeerRequest;
import io.flotilla.request.Request;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Admits the requests in a step worker's inbox at the rate at which they finish. Owned by the step worker.
 *
 * <p>A limited number of groups work on requests at a time, so under overload the backlog stays here. This keeps the
 * shared network and log store queues short. See {@link AdmissionSlots}.
 *
 * <p>Once requests have waited for {@link #OVERLOAD_NS}, the worker queues only as many as it starts in a second, and
 * refuses the rest. The queue can still hold one request per replica, unless starting that many would take over
 * {@link #MAX_QUEUE_SECONDS} at the highest rate of the last few seconds.
 *
 * <p>A request's timeout includes its time here. One that times out here has the outcome {@code NOT_APPLIED}, or
 * {@code UNKNOWN} if another host has forwarded it.
 */
public final class Admission {
    /** The interval at which the rate and the limit are updated. */
    private static final long PERIOD_NS = 250_000_000L;

    private static final long OVERLOAD_NS = 500_000_000L;
    private static final int PERIODS_PER_SECOND = 4;
    private static final int MAX_QUEUE = 1 << 17;
    private static final int MAX_QUEUE_SECONDS = 3;
    /** The factor by which {@link #peakRate} falls in each period. It halves in about five seconds. */
    private static final double PEAK_DECAY = 0.965;

    /** A group that waits for a long link occupies no queue, so beyond this round trip the slots grow with it. */
    private static final long SHORT_ROUND_TRIP_NS = 20_000_000L;

    private static final long LONG_ROUND_TRIP_NS = 300_000_000L;

    private final Inbox inbox;
    private final Timers timers;
    private final PeerLinks links;
    private final int slotsOnShortLinks;
    private int maxInProgress;
    private final AdmissionSlots slots;
    /**
     * The requests that had to wait. They are moved out of the inbox so that their timeouts start to run and can be
     * checked.
     */
    private final RequestBacklog backlog = new RequestBacklog();
    /** The number of waiting requests at which proposals and reads are refused. */
    private int limit = MAX_QUEUE;

    private long periodStartNs;

    /** The number of requests from other hosts that wait for admission. */
    private int forwarded;

    private long taken;
    private long takenBeforePeriod;
    /** Requests taken per period, as a moving average. */
    private long rate;
    /** The recent maximum of {@link #rate}. It falls slowly, so that a brief stall does not count as overload. */
    private double peakRate;

    public Admission(Inbox inbox, Timers timers, PeerLinks links, int maxInProgress) {
        this.links = links;
        this.slotsOnShortLinks = maxInProgress;
        this.inbox = inbox;
        this.timers = timers;
        this.maxInProgress = maxInProgress;
        this.slots = new AdmissionSlots(timers);
        this.periodStartNs = timers.nowNs();
    }

    /** The number of groups with requests in progress. */
    int inProgress() {
        return slots.takenCount();
    }

    /** The number of requests that wait for their admission. */
    public int waitingCount() {
        return backlog.size();
    }

    /** Queues a request forwarded by another host. Returns false if the inbox refuses it. */
    public boolean queue(PeerRequest request) {
        boolean queued = inbox.offer(request);
        forwarded += queued ? 1 : 0;
        return queued;
    }

    /** Whether a proposal from another host may skip the inbox without overtaking an earlier request. */
    public boolean mayBypassQueue() {
        return forwarded == 0 && backlog.isEmpty() && inProgress() < maxInProgress;
    }

    /** How long the oldest request has waited. */
    long waitNs() {
        return backlog.waitNs(timers.nowNs());
    }

    /**
     * Returns the next request; null if no request is waiting or allowed to start now. The request's timeout counts
     * from its arrival.
     */
    public @Nullable Request take() {
        if (inProgress() >= maxInProgress && !backlog.isInBatch()) {
            return null;
        }
        Request request = backlog.isEmpty() ? receive() : backlog.poll();
        if (request != null) {
            forwarded -= request instanceof PeerRequest ? 1 : 0;
            taken++;
        }
        return request;
    }

    private @Nullable Request receive() {
        Request request = inbox.takeRequest();
        if (request != null) {
            request.start(timers.nowNs());
        }
        return request;
    }

    /** Removes the waiting requests whose deadline has passed. */
    public List<Request> takeExpired() {
        List<Request> late = backlog.removeExpired(timers.nowNs());
        for (Request request : late) {
            forwarded -= request instanceof PeerRequest ? 1 : 0;
        }
        if (!late.isEmpty()) {
            limitInbox();
        }
        return late;
    }

    /** The error for a request whose deadline has passed before its admission. */
    public static FlotillaException timeoutError(Request request) {
        return new FlotillaException.DeadlineExceeded(
                Outcome.NOT_APPLIED,
                "a request for group " + request.groupId() + " timed out in the queue of an overloaded host; back off");
    }

    /** Counts the replica as having requests in progress. */
    public void onRequest(Replica replica) {
        slots.take(replica);
    }

    void onProcessed(Replica replica) {
        slots.freeIfDone(replica);
    }

    /** Called for a steady replica, which has applied an entry and is not processed. */
    void onApplied(Replica replica) {
        if (replica.slotPeriod != 0) {
            slots.free(replica, true);
        }
    }

    /** Expires slots and updates the limit of the inbox. Call at the start of each iteration. */
    public void beginIteration(int replicas) {
        slots.expire(maxInProgress);
        long elapsedNs = timers.nowNs() - periodStartNs;
        if (elapsedNs < PERIOD_NS) {
            return;
        }
        periodStartNs = timers.nowNs();
        long roundTripNs = Math.max(SHORT_ROUND_TRIP_NS, Math.min(LONG_ROUND_TRIP_NS, links.medianRoundTripNs()));
        maxInProgress = (int) (slotsOnShortLinks * roundTripNs / SHORT_ROUND_TRIP_NS);
        rate = (rate + (taken - takenBeforePeriod) * PERIOD_NS / elapsedNs) / 2;
        peakRate = Math.max((double) rate, peakRate * PEAK_DECAY);
        takenBeforePeriod = taken;
        if (waitNs() >= OVERLOAD_NS) {
            long perSecond = rate * PERIODS_PER_SECOND;
            long affordable = (long) (peakRate * PERIODS_PER_SECOND * MAX_QUEUE_SECONDS);
            long wanted = Math.max(perSecond, Math.min(replicas, affordable));
            limit = (int) Math.min(MAX_QUEUE, Math.max(maxInProgress, wanted));
        }
    }

    /**
     * Moves the requests that have to wait from the inbox to the backlog. Call after the last {@link #take} of an
     * iteration.
     */
    public void endIteration() {
        // If slots are free, the requests in the inbox have only just arrived, and the next iteration takes them.
        while ((inProgress() >= maxInProgress || !backlog.isEmpty()) && backlog.size() < MAX_QUEUE) {
            Request request = receive();
            if (request == null) {
                break;
            }
            backlog.add(request, timers.nowNs());
        }
        limitInbox();
    }

    private void limitInbox() {
        if (waitNs() < OVERLOAD_NS / 2) {
            limit = MAX_QUEUE;
        }
        inbox.limitLoad(backlog.isEmpty() ? Integer.MAX_VALUE : Math.max(0, limit - backlog.size()));
    }

    /** Rejects the waiting requests, because the worker has stopped. */
    public void close(FlotillaException cause) {
        backlog.drain(request -> request.reject(cause));
    }
}
