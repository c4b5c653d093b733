package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.config.Limits;
import io.flotilla.engine.routing.RoutingErrors;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Futures;
import io.flotilla.request.MemoryLimit;
import io.flotilla.request.RoutedRequest;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * One shared session per group, opened on first use. Concurrent callers share one attempt to open the session, each
 * until its own deadline. Thread safe; no future is completed under a lock.
 */
final class SessionPool {
    /**
     * A waiter checks its deadline at least this often, so that its timer ends soon after the waiter gets its session.
     */
    private static final long CHECK_NS = 250_000_000L;
    /** An attempt to open a session may time out this long before its deadline. */
    private static final long EARLY_NS = 50_000_000L;
    /** The minimum timeout for opening a session, so that callers with short timeouts eventually get a session. */
    private static final long MIN_OPEN_NS = 2_000_000_000L;

    /**
     * The bytes that waiters leave free, because the request that opens the session counts against the same memory
     * limit.
     */
    private static final long OPENING_BYTES = 512;

    private static final class Waiter extends CallerFuture<ClientSession> {
        final long deadlineNs;
        final MemoryLimit limit;
        final boolean inOrder;

        Waiter(long deadlineNs, MemoryLimit limit, boolean inOrder) {
            this.inOrder = inOrder;
            this.limit = limit;
            this.deadlineNs = deadlineNs;
        }
    }

    private final RequestPort requests;
    private final SessionOpener calls;
    private final Map<Long, ClientSession> sessions = new ConcurrentHashMap<>();
    /** The waiters of each group whose session is being opened, in order of arrival. Guarded by {@code this}. */
    private final Map<Long, Set<Waiter>> opening = new TreeMap<>();

    SessionPool(RequestPort requests, SessionOpener calls) {
        this.requests = requests;
        this.calls = calls;
    }

    /** Returns the group's session; null if none is open. */
    @Nullable
    ClientSession find(long groupId) {
        ClientSession session = sessions.get(groupId);
        return session == null || session.isClosed() ? null : session;
    }

    /** The open sessions, by group id. */
    List<ClientSession> sessions() {
        return List.copyOf(new TreeMap<>(sessions).values());
    }

    /** Drops a session that has expired, or whose group is gone. Does nothing if it was already replaced. */
    void discard(long groupId, long sessionId) {
        sessions.computeIfPresent(groupId, (id, session) -> session.id() == sessionId ? null : session);
    }

    /** Drops the session of a destroyed group. */
    void discard(long groupId) {
        sessions.remove(groupId);
    }

    /**
     * Returns the group's session once it is open. A failure has the outcome {@code NOT_APPLIED}.
     *
     * @param payloadBytes the memory that the caller holds meanwhile, which counts against the limit for proposals
     */
    CompletableFuture<ClientSession> get(long groupId, int payloadBytes, long deadlineNs) {
        return await(groupId, payloadBytes, deadlineNs, false);
    }

    /** As {@link #get}, and no later caller gets the session before this one's callback has returned. */
    CompletableFuture<ClientSession> getInOrder(long groupId, int payloadBytes, long deadlineNs) {
        return await(groupId, payloadBytes, deadlineNs, true);
    }

    private CompletableFuture<ClientSession> await(long groupId, int payloadBytes, long deadlineNs, boolean inOrder) {
        FlotillaException refusal = requests.refusal(deadlineNs - requests.nowNs());
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal);
        }
        ClientSession session = find(groupId);
        if (session != null) {
            return CompletableFuture.completedFuture(session);
        }
        MemoryLimit limit = requests.limitOf(groupId);
        long weight = (long) payloadBytes + RoutedRequest.OVERHEAD_BYTES;
        if (!limit.tryAcquire(weight + OPENING_BYTES)) {
            return CompletableFuture.failedFuture(
                    new FlotillaException.Busy("the proposals that wait for a session of group " + groupId
                            + " have reached the memory limit; back off"));
        }
        limit.release(OPENING_BYTES);
        Waiter waiter = new Waiter(deadlineNs, limit, inOrder);
        CompletableFuture<ClientSession> result = waiter.whenComplete((opened, failure) -> limit.release(weight));
        enqueue(groupId, waiter);
        watchDeadline(groupId, waiter);
        return result;
    }

    private void enqueue(long groupId, Waiter waiter) {
        ClientSession session;
        boolean first;
        synchronized (this) {
            session = find(groupId);
            first = !opening.containsKey(groupId);
            if (session == null) {
                opening.computeIfAbsent(groupId, id -> new LinkedHashSet<>()).add(waiter);
            }
        }
        if (session != null) {
            waiter.complete(session);
        } else if (first) {
            open(groupId, waiter.deadlineNs);
        }
    }

    private void open(long groupId, long wantedDeadlineNs) {
        long nowNs = requests.nowNs();
        long timeoutNs = Math.max(MIN_OPEN_NS, wantedDeadlineNs - nowNs);
        var unused = calls.openSession(groupId, Duration.ofNanos(timeoutNs)).whenComplete((opened, cause) -> {
            if (cause == null) {
                onOpened(groupId, (ClientSession) opened);
            } else if (nowNs + timeoutNs - requests.nowNs() <= EARLY_NS) {
                reopenIfAwaited(groupId);
            } else {
                FlotillaException failure = notApplied(groupId, Futures.toFlotillaException(cause));
                takeWaiters(groupId, null).forEach(waiter -> waiter.completeExceptionally(failure));
            }
        });
    }

    /**
     * Serves the waiting proposals before {@link #find} returns the session, so that none is overtaken. That ends
     * after a full window, because callers could keep this thread here for ever.
     */
    private void onOpened(long groupId, ClientSession session) {
        int served = 0;
        for (boolean last = false; !last; ) {
            List<Waiter> next;
            synchronized (this) {
                Set<Waiter> waiters = Objects.requireNonNull(opening.get(groupId));
                next = waiters.stream().filter(waiter -> waiter.inOrder).toList();
                last = next.isEmpty() || served > Limits.SESSION_WINDOW;
                if (last) {
                    next = List.copyOf(takeWaiters(groupId, session));
                } else {
                    next.forEach(waiters::remove);
                }
            }
            served += next.size();
            next.forEach(waiter -> waiter.complete(session));
        }
    }

    /** Ends the opening of a group's session, and stores the session unless it is null. */
    private synchronized Set<Waiter> takeWaiters(long groupId, @Nullable ClientSession session) {
        if (session != null) {
            sessions.put(groupId, session);
        }
        return Objects.requireNonNull(opening.remove(groupId));
    }

    /** Called when opening the session has timed out. Tries again if callers that arrived later are still waiting. */
    private void reopenIfAwaited(long groupId) {
        OptionalLong deadlineNs;
        synchronized (this) {
            deadlineNs = Objects.requireNonNull(opening.get(groupId)).stream()
                    .mapToLong(waiter -> waiter.deadlineNs)
                    .max();
            if (deadlineNs.isEmpty()) {
                opening.remove(groupId);
            }
        }
        deadlineNs.ifPresent(latest -> open(groupId, latest));
    }

    private void watchDeadline(long groupId, Waiter waiter) {
        if (waiter.isDone()) {
            return;
        }
        long remainingNs = waiter.deadlineNs - requests.nowNs();
        if (remainingNs <= 0) {
            fail(
                    groupId,
                    waiter,
                    new FlotillaException.DeadlineExceeded(
                            Outcome.NOT_APPLIED,
                            "group " + groupId + " did not open a session before the deadline; "
                                    + requests.timeoutRemedy(groupId)));
            return;
        }
        if (waiter.limit.shouldShed()) {
            fail(groupId, waiter, RoutingErrors.stalled(groupId));
            return;
        }
        requests.delay(groupId, Math.min(CHECK_NS, remainingNs), (nothing, refusal) -> {
            if (refusal == null) {
                watchDeadline(groupId, waiter);
            } else {
                fail(groupId, waiter, notApplied(groupId, Futures.toFlotillaException(refusal)));
            }
        });
    }

    private void fail(long groupId, Waiter waiter, FlotillaException failure) {
        synchronized (this) {
            Set<Waiter> waiters = opening.get(groupId);
            if (waiters != null) {
                waiters.remove(waiter);
            }
        }
        waiter.completeExceptionally(failure);
    }

    /**
     * Returns the failure with the outcome {@code NOT_APPLIED}: the session may have been opened, but the caller's
     * command was not proposed.
     */
    private static FlotillaException notApplied(long groupId, FlotillaException failure) {
        String message = "cannot open a session of group " + groupId + ": " + failure.getMessage();
        if (failure.outcome() == Outcome.NOT_APPLIED) {
            return failure;
        } else if (failure instanceof FlotillaException.GroupDestroyed) {
            return new FlotillaException.GroupDestroyed(Outcome.NOT_APPLIED, groupId);
        } else if (failure instanceof FlotillaException.Stopped) {
            return new FlotillaException.Stopped(Outcome.NOT_APPLIED, message);
        }
        return new FlotillaException.Unavailable(Outcome.NOT_APPLIED, message, failure);
    }
}
