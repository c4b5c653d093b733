package io.flotilla.host.calls;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.config.Limits;
import io.flotilla.engine.routing.RoutingErrors;
import io.flotilla.request.CallerFuture;
import io.flotilla.request.Futures;
import io.flotilla.request.MemoryLimit;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One shared session per group, opened on first use. Callers wait in one queue per group while the session opens, its
 * window is full or it repeats commands, each until its own deadline. Thread safe; no future is completed under a lock.
 */
final class SessionPool {
    /** An attempt to open a session may time out this long before its deadline. */
    private static final long EARLY_NS = 50_000_000L;
    /** The minimum timeout for opening a session, so that callers with short timeouts eventually get a session. */
    private static final long MIN_OPEN_NS = 2_000_000_000L;

    /**
     * The bytes that waiters leave free, because the request that opens the session counts against the same memory
     * limit.
     */
    private static final long OPENING_BYTES = 512;
    /** The memory of a waiter's own objects. It exceeds that of its proposal, which therefore fits in its place. */
    private static final long WAITER_BYTES = 256;

    private static final long SWEEP_INTERVAL_NS = 60_000_000_000L;

    /** The turn of a call that has not had one yet. */
    static final long NO_TURN = Long.MAX_VALUE;

    /** A call that needs a session. Exactly one of the methods ends its wait. */
    interface User {
        /**
         * Uses the session, whose window has room. No later caller of the group gets it until this method returns.
         *
         * @return the remaining work, which may run the application's callbacks
         */
        Runnable use(ClientSession session);

        /** In place of {@link #use}: joins the session's last run, if possible. Runs no callback. */
        default boolean tryJoin(ClientSession session, long nowNs) {
            return false;
        }

        /** @param failure has the outcome {@code NOT_APPLIED} */
        void fail(FlotillaException failure);
    }

    /**
     * How long a call waits.
     *
     * @param reservedNs the last part of the timeout, in which the call waits only while its queue moves
     */
    record Timeout(long startNs, long deadlineNs, long reservedNs) {
        /** When the call fails, if its queue does not move after {@code movedNs}. */
        long dueNs(long movedNs) {
            return deadlineNs - Math.max(0, reservedNs - Math.max(0, movedNs - startNs));
        }
    }

    private static final class Waiter {
        final long groupId;
        final User user;
        final Timeout timeout;
        final MemoryLimit limit;
        final long bytes;
        long turn;

        Waiter(long groupId, User user, Timeout timeout, MemoryLimit limit, long bytes) {
            this.groupId = groupId;
            this.user = user;
            this.timeout = timeout;
            this.limit = limit;
            this.bytes = bytes;
        }
    }

    /** The waiters of one group, in order of arrival. */
    private static final class Queue {
        final long groupId;
        final ArrayDeque<Waiter> waiters = new ArrayDeque<>(2);
        /** No waiter is due before this time. */
        long dueNs;
        /** Whether the session is being opened, or a waiter is using it. */
        boolean busy;
        /** When a waiter last got the session; null if none has. */
        @Nullable
        Long movedNs;
        /** Why the last opening has failed; null if it has not. */
        @Nullable
        String openingProblem;

        Queue(long groupId) {
            this.groupId = groupId;
        }

        long dueNs(Waiter waiter) {
            return waiter.timeout.dueNs(movedNs == null ? waiter.timeout.startNs : movedNs);
        }

        /** Adds a waiter behind those whose turn is not later. */
        void add(Waiter waiter) {
            dueNs = waiters.isEmpty() ? dueNs(waiter) : Math.min(dueNs, dueNs(waiter));
            if (waiters.isEmpty() || waiters.getLast().turn <= waiter.turn) {
                waiters.addLast(waiter);
                return;
            }
            List<Waiter> earlier = new ArrayList<>();
            while (waiters.getFirst().turn <= waiter.turn) {
                earlier.add(waiters.removeFirst());
            }
            waiters.addFirst(waiter);
            earlier.reversed().forEach(waiters::addFirst);
        }

        Waiter removeFirst() {
            Waiter first = waiters.removeFirst();
            first.limit.release(first.bytes);
            return first;
        }
    }

    private final RequestPort requests;
    private final SessionOpener opener;
    /** See {@link io.flotilla.model.internal.SessionEntry#newToken}. */
    private final boolean isManaged;

    private final Alarm alarm;
    private final Map<Long, ClientSession> sessions = new ConcurrentHashMap<>();

    // These three are guarded by this, as are the queues and the waiters.
    private final Map<Long, Queue> queues = new TreeMap<>();
    /** The waiters that have left their queues at their deadline, and have yet to be failed. */
    private final ArrayDeque<Waiter> late = new ArrayDeque<>(0);

    private long sweptNs;

    SessionPool(RequestPort requests, SessionOpener opener, boolean isManaged) {
        this.requests = requests;
        this.opener = opener;
        this.isManaged = isManaged;
        this.alarm = new Alarm(requests, this::onAlarm);
        this.sweptNs = requests.nowNs();
    }

    /** Returns the group's session; null if none is open, or its leader may have closed it as unused. */
    @Nullable
    ClientSession findForCall(long groupId, long nowNs) {
        ClientSession session = find(groupId);
        if (session != null && isManaged) {
            session.dropIfIdle(nowNs);
        }
        return session == null || session.isClosed() ? null : session;
    }

    /** Returns the group's session; null if none is open. */
    private @Nullable ClientSession find(long groupId) {
        ClientSession session = sessions.get(groupId);
        return session == null || session.isClosed() ? null : session;
    }

    /** The open sessions, by group id. */
    List<ClientSession> sessions() {
        return new TreeMap<>(sessions)
                .values().stream().filter(session -> !session.isClosed()).toList();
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
        long nowNs = requests.nowNs();
        ClientSession open = findForCall(groupId, nowNs);
        if (open != null && requests.refusal(deadlineNs - nowNs) == null) {
            return CompletableFuture.completedFuture(open);
        }
        CompletableFuture<ClientSession> result = new CallerFuture<>();
        await(groupId, payloadBytes, new Timeout(nowNs, deadlineNs, 0), NO_TURN, new User() {
            @Override
            public Runnable use(ClientSession session) {
                return () -> result.complete(session);
            }

            @Override
            public void fail(FlotillaException failure) {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }

    /**
     * Queues a call behind the group's earlier ones. {@code payloadBytes} is as for {@link #get}.
     *
     * @param turn the sequence number of a call that returns from a session that has expired, and so is older than
     *     those that wait; otherwise {@link #NO_TURN}
     */
    void await(long groupId, int payloadBytes, Timeout timeout, long turn, User user) {
        MemoryLimit limit = requests.limitOf(groupId);
        Waiter waiter = new Waiter(groupId, user, timeout, limit, payloadBytes + WAITER_BYTES);
        waiter.turn = turn;
        long dueNs = timeout.dueNs(timeout.startNs);
        FlotillaException refusal = requests.refusal(dueNs - requests.nowNs());
        if (refusal != null) {
            user.fail(refusal);
            return;
        }
        long bytes = waiter.bytes + OPENING_BYTES;
        if (!(turn != NO_TURN ? limit.tryOverdraw(bytes) : limit.tryAcquire(bytes))) {
            user.fail(new FlotillaException.Busy("the proposals that wait for a session of group " + groupId
                    + " have reached the memory limit; back off"));
            return;
        }
        limit.release(OPENING_BYTES);
        Queue created = enqueue(waiter);
        if (created != null) {
            serve(created);
        }
        alarm.ringBy(dueNs);
    }

    /** Returns the group's queue if it is new; otherwise null. */
    private synchronized @Nullable Queue enqueue(Waiter waiter) {
        int before = queues.size();
        Queue queue = queues.computeIfAbsent(waiter.groupId, Queue::new);
        boolean isNew = queues.size() > before;
        queue.add(waiter);
        if (isNew) {
            holdSession(queue);
        }
        return isNew ? queue : null;
    }

    /** Keeps new calls from passing the queue, and lets each proposal that ends serve it. */
    private void holdSession(Queue queue) {
        ClientSession session = sessions.get(queue.groupId);
        if (session != null) {
            session.setQueue(() -> serve(queue));
        }
    }

    /** Ends after some steps, because callers could keep this thread here for ever. */
    private void serve(Queue queue) {
        for (int steps = 0; steps <= Limits.SESSION_WINDOW; steps++) {
            Runnable step = nextStep(queue);
            if (step == null) {
                return;
            }
            step.run();
        }
        alarm.ringBy(requests.nowNs());
    }

    /** What moves the queue now; null if it has to wait, or has ended. */
    private synchronized @Nullable Runnable nextStep(Queue queue) {
        if (queue.busy) {
            return null;
        }
        ClientSession session = find(queue.groupId);
        long nowNs = requests.nowNs();
        while (session != null
                && !queue.waiters.isEmpty()
                && queue.waiters.getFirst().user.tryJoin(session, nowNs)) {
            queue.removeFirst();
            queue.movedNs = nowNs;
        }
        if (queue.waiters.isEmpty()) {
            if (queues.remove(queue.groupId, queue) && session != null) {
                session.setQueue(null);
            }
            return null;
        }
        if (session == null) {
            ClientSession expired = sessions.get(queue.groupId);
            if (expired != null && expired.hasUnreturned()) {
                return null;
            }
            long latestNs = queue.waiters.stream().mapToLong(queue::dueNs).max().orElseThrow();
            queue.busy = true;
            return () -> open(queue, latestNs);
        }
        if (!session.hasRoom()) {
            return null;
        }
        Waiter first = queue.removeFirst();
        queue.busy = true;
        queue.movedNs = nowNs;
        return () -> use(queue, first.user, session);
    }

    private void use(Queue queue, User user, ClientSession session) {
        Runnable rest;
        try {
            rest = user.use(session);
        } finally {
            endStep(queue, null);
        }
        rest.run();
    }

    private synchronized void endStep(Queue queue, @Nullable ClientSession opened) {
        queue.busy = false;
        if (opened != null) {
            opened.setQueue(() -> serve(queue));
            sessions.put(queue.groupId, opened);
            forgetUnusable();
        }
    }

    /** Drops the sessions that no call would use again. Only an opening adds one, so that is often enough. */
    private void forgetUnusable() {
        long nowNs = requests.nowNs();
        if (nowNs - sweptNs >= SWEEP_INTERVAL_NS) {
            sweptNs = nowNs;
            for (ClientSession session : new TreeMap<>(sessions).values()) {
                long groupId = session.groupId();
                if (!queues.containsKey(groupId) && findForCall(groupId, nowNs) == null && !session.hasUnreturned()) {
                    discard(groupId, session.id());
                }
            }
        }
    }

    /** Times out just before the last caller does, so that it learns the reason. Tries again while callers wait. */
    private void open(Queue queue, long wantedDeadlineNs) {
        long nowNs = requests.nowNs();
        long timeoutNs = Math.max(MIN_OPEN_NS, wantedDeadlineNs - nowNs - EARLY_NS);
        var unused = opener.openSession(queue.groupId, isManaged, Duration.ofNanos(timeoutNs))
                .whenComplete((opened, cause) -> {
                    boolean failed = cause != null && nowNs + timeoutNs - requests.nowNs() > EARLY_NS;
                    List<Waiter> waiters = failed ? takeAll(queue) : List.of();
                    setOpeningProblem(queue, cause);
                    endStep(queue, (ClientSession) opened);
                    serve(queue);
                    if (cause != null) {
                        FlotillaException failure = notApplied(queue.groupId, Futures.toFlotillaException(cause));
                        waiters.forEach(waiter -> waiter.user.fail(failure));
                    }
                });
    }

    private synchronized void setOpeningProblem(Queue queue, @Nullable Throwable cause) {
        queue.openingProblem =
                cause == null ? null : Futures.toFlotillaException(cause).getMessage();
    }

    private synchronized @Nullable String openingProblem(long groupId) {
        Queue queue = queues.get(groupId);
        return queue == null ? null : queue.openingProblem;
    }

    private synchronized List<Waiter> takeAll(Queue queue) {
        return Stream.generate(queue::removeFirst).limit(queue.waiters.size()).toList();
    }

    private void onAlarm(@Nullable FlotillaException refusal) {
        long nextNs = collectLate();
        for (Waiter waiter = takeLate(); waiter != null; waiter = takeLate()) {
            if (refusal == null) {
                alarm.ringBy(requests.nowNs()); // the caller's callback may never return
            }
            waiter.user.fail(timeoutError(waiter.groupId));
        }
        if (refusal == null && nextNs != Long.MAX_VALUE) {
            alarm.ringBy(nextNs);
        }
        for (Queue queue : allQueues()) {
            if (refusal != null) {
                takeAll(queue).forEach(waiter -> waiter.user.fail(notApplied(queue.groupId, refusal)));
            }
            for (Waiter shed = takeIfStalled(queue); shed != null; shed = takeIfStalled(queue)) {
                shed.user.fail(RoutingErrors.stalled(queue.groupId));
            }
            serve(queue);
        }
    }

    private synchronized List<Queue> allQueues() {
        return List.copyOf(queues.values());
    }

    /** Moves the waiters that are due to {@link #late}. Returns when the next is; {@code Long.MAX_VALUE} for none. */
    private synchronized long collectLate() {
        long nowNs = requests.nowNs();
        long nextNs = Long.MAX_VALUE;
        for (Queue queue : queues.values()) {
            for (int left = queue.dueNs - nowNs <= 0 ? queue.waiters.size() : 0; left > 0; left--) {
                if (queue.dueNs(queue.waiters.getFirst()) - nowNs <= 0) {
                    late.add(queue.removeFirst());
                } else {
                    queue.waiters.addLast(queue.waiters.removeFirst());
                }
            }
            if (queue.dueNs - nowNs <= 0) {
                queue.dueNs =
                        queue.waiters.stream().mapToLong(queue::dueNs).min().orElse(nowNs);
            }
            nextNs = queue.waiters.isEmpty() ? nextNs : Math.min(nextNs, queue.dueNs);
        }
        return nextNs;
    }

    private synchronized @Nullable Waiter takeLate() {
        return late.poll();
    }

    /** Removes the oldest waiter, if the group is stalled and holds more than its share of the memory. */
    private synchronized @Nullable Waiter takeIfStalled(Queue queue) {
        return queue.waiters.isEmpty() || !queue.waiters.getFirst().limit.shouldShed() ? null : queue.removeFirst();
    }

    FlotillaException timeoutError(long groupId) {
        ClientSession session = find(groupId);
        String problem = session == null
                ? "group " + groupId + " did not open a session before the deadline; "
                : "a proposal for group " + groupId + " waited too long for its deadline, behind "
                        + (session.holdsCommands()
                                ? "commands that must be repeated; "
                                : Limits.SESSION_WINDOW + " earlier ones; propose less, or ");
        String reason = Objects.requireNonNullElse(openingProblem(groupId), requests.timeoutRemedy(groupId));
        return new FlotillaException.DeadlineExceeded(Outcome.NOT_APPLIED, problem + reason);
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
