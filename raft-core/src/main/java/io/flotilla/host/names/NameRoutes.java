package io.flotilla.host.names;

import io.flotilla.FlotillaException;
import io.flotilla.NamedGroups;
import io.flotilla.Outcome;
import io.flotilla.host.calls.RequestPort;
import io.flotilla.host.calls.RetryRules;
import io.flotilla.host.names.CallerNames.Sender;
import io.flotilla.request.CancellingFuture;
import io.flotilla.request.Futures;
import io.flotilla.request.Request;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Sends the calls of each name to its group, in their order. While the group is not known, they wait for one lookup.
 * A call for a known name takes no lock. Thread safe.
 */
final class NameRoutes {
    private static final int MAX_ROUTES = 1 << 17;
    /** The routes of this many destroyed groups stay, because they keep the order of the calls still in flight. */
    private static final int KEPT_DESTROYED = 1024;

    private static final long MAX_WAITING_BYTES = 64 << 20;
    /** What a waiting call costs besides its payload. */
    private static final int CALL_BYTES = 512;

    private static final long SWEEP_NS = 20_000_000L;
    private static final long FIRST_PAUSE_NS = 10_000_000L;
    private static final int MAX_DOUBLINGS = 5;

    /** The fields without {@code volatile} are guarded by the routes' lock. */
    private static final class Route {
        final String name;
        final TreeSet<Call<?>> waiting = new TreeSet<>(Comparator.comparingLong(call -> call.number));
        /** 0 while calls must wait. */
        volatile long groupId;
        /** The newest command that was sent, and its group. */
        volatile long lastCommand;

        volatile long lastCommandGroup;
        /** The last group that a call could not reach. */
        long doubtedId;
        /** The name's last group, unless it is known to have ended. Calls try it again while lookups fail. */
        volatile long knownId;
        /** Whether a lookup is running or due, or its calls are being sent. */
        boolean resolving;

        int failedLookups;
        volatile String problem = "the lookup has no answer yet";

        Route(String name) {
            this.name = name;
        }
    }

    private final class Call<T extends @Nullable Object> extends CancellingFuture<T> {
        final long number = numbers.incrementAndGet();
        final Route route;
        final byte[] payload;
        final boolean isCommand;
        final long deadlineNs;
        final Sender<T> sender;
        /** Whether the call has failed at a group before. */
        private volatile boolean isRepeated;

        Call(Route route, byte[] payload, boolean isCommand, long deadlineNs, Sender<T> sender) {
            this.route = route;
            this.payload = payload;
            this.isCommand = isCommand;
            this.deadlineNs = deadlineNs;
            this.sender = sender;
        }

        void send(long groupId) {
            long leftNs = deadlineNs - requests.nowNs();
            if (leftNs <= 0 || isDone()) {
                completeExceptionally(timeout("its deadline has passed"));
                return;
            } else if (isCommand && route.lastCommand > number && route.lastCommandGroup == groupId && isRepeated) {
                completeExceptionally(new FlotillaException.Unavailable(
                        Outcome.NOT_APPLIED,
                        "a later command for \"" + route.name + "\" may have passed this one while it was repeated",
                        null));
                return;
            } else if (isCommand) {
                route.lastCommand = number;
                route.lastCommandGroup = groupId;
            }
            CompletableFuture<T> sent = sender.send(groupId, payload, Duration.ofNanos(leftNs));
            setStep(sent);
            var unused = sent.whenComplete((result, cause) -> onAnswer(groupId, result, cause));
        }

        private void onAnswer(long groupId, @Nullable T result, @Nullable Throwable cause) {
            if (cause == null) {
                complete(result);
                return;
            }
            FlotillaException failure = Futures.toFlotillaException(cause);
            boolean isGone = failure instanceof FlotillaException.GroupDestroyed
                    || failure instanceof FlotillaException.UnknownGroup;
            if (isGone) {
                forget(route, groupId, failure instanceof FlotillaException.GroupDestroyed);
            }
            if (isGone && (!isCommand || failure.outcome() == Outcome.NOT_APPLIED)) {
                isRepeated = true;
                sendOrHold(this);
            } else if (isGone) { // its own error would call the name destroyed, which may have another group
                completeExceptionally(new FlotillaException.Unavailable(
                        failure.outcome(),
                        "the group of \"" + route.name + "\" has ended while the command was in flight; read the"
                                + " name's state before you repeat it",
                        failure));
            } else {
                completeExceptionally(failure);
            }
        }

        FlotillaException timeout(String reason) {
            return new FlotillaException.DeadlineExceeded(
                    Outcome.NOT_APPLIED, "the call for the name \"" + route.name + "\" timed out: " + reason);
        }
    }

    private final NameCalls calls;
    private final RequestPort requests;
    private final Map<String, Route> routes = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();

    // Guarded by this.
    private final TreeSet<Call<?>> byDeadline = new TreeSet<>(
            Comparator.<Call<?>>comparingLong(call -> call.deadlineNs).thenComparingLong(call -> call.number));
    private long waitingBytes;
    private boolean sweeps;
    private final ArrayDeque<Route> destroyed = new ArrayDeque<>(0);

    NameRoutes(NameCalls calls) {
        this.calls = calls;
        this.requests = calls.requests();
    }

    /** @param payload is kept for a repetition on another group */
    <T extends @Nullable Object> CompletableFuture<T> call(
            String name, byte[] payload, boolean isCommand, Duration timeout, Sender<T> sender) {
        long timeoutNs = Request.timeoutNs(timeout);
        FlotillaException refusal = requests.refusal(timeoutNs);
        if (refusal != null) {
            throw refusal;
        }
        Call<T> call = new Call<>(routeOf(name), payload, isCommand, requests.nowNs() + timeoutNs, sender);
        sendOrHold(call);
        return call;
    }

    /** Remembers a group that the name has had at some time during a call. An outdated one only costs a repetition. */
    void learn(String name, long groupId) {
        Route route = routeOf(name);
        synchronized (this) {
            if (!route.resolving && route.waiting.isEmpty()) {
                route.groupId = groupId;
                route.knownId = groupId;
            }
        }
    }

    /** Forgets a group that this caller has destroyed, because its replicas may still serve after a forced end. */
    synchronized void forget(String name, long groupId) {
        Route route = routes.get(name);
        if (route != null) {
            forget(route, groupId, true);
            destroyed.add(route);
            if (destroyed.size() > KEPT_DESTROYED) {
                dropIfUnused(destroyed.remove());
            }
        }
    }

    private synchronized void forget(Route route, long groupId, boolean hasEnded) {
        if (hasEnded && route.knownId == groupId) {
            route.knownId = 0;
        }
        route.doubtedId = groupId;
        if (route.groupId == groupId) {
            route.groupId = 0;
        }
    }

    private Route routeOf(String name) {
        Route route = routes.get(name);
        if (route != null) {
            return route;
        }
        NameRules.requireName(name);
        synchronized (this) {
            if (routes.size() >= MAX_ROUTES) { // forgets about an eighth, so that this scan is rare
                long part = calls.random().getAsLong() & 7;
                routes.values().removeIf(each -> !each.resolving && (each.groupId & 7) == part);
            }
            return routes.computeIfAbsent(name, Route::new);
        }
    }

    private void sendOrHold(Call<?> call) {
        long groupId = call.route.groupId;
        if (groupId != 0) {
            call.send(groupId);
            return;
        }
        Runnable next;
        synchronized (this) {
            next = hold(call);
        }
        next.run();
    }

    /** Returns what must follow outside the lock. */
    private Runnable hold(Call<?> call) {
        Route route = call.route;
        long groupId = route.groupId;
        if (groupId != 0) {
            return () -> call.send(groupId);
        } else if (waitingBytes >= MAX_WAITING_BYTES) {
            dropIfUnused(route);
            return () -> call.completeExceptionally(new FlotillaException.Busy(
                    "calls with " + MAX_WAITING_BYTES + " bytes wait for the lookups of their names; back off"));
        }
        route.waiting.add(call);
        byDeadline.add(call);
        waitingBytes += call.payload.length + CALL_BYTES;
        boolean startsLookup = !route.resolving;
        boolean startsSweep = !sweeps;
        route.resolving = true;
        sweeps = true;
        return () -> {
            if (startsSweep) {
                scheduleSweep();
            }
            if (startsLookup) {
                lookUp(route);
            }
        };
    }

    private void release(Call<?> call) {
        call.route.waiting.remove(call);
        byDeadline.remove(call);
        waitingBytes -= call.payload.length + CALL_BYTES;
    }

    private void dropIfUnused(Route route) {
        if (!route.resolving && route.knownId == 0) {
            routes.remove(route.name, route);
        }
    }

    private void lookUp(Route route) {
        long doubtedId;
        synchronized (this) {
            if (route.waiting.isEmpty()) {
                route.resolving = false;
                dropIfUnused(route);
                return;
            }
            doubtedId = route.doubtedId;
        }
        // A later call may follow a creation that this lookup misses.
        long lastCall = numbers.get();
        var unused = calls.call(
                        NameServices.LOOKUP,
                        new NamedGroups.Entry(route.name, doubtedId),
                        calls.deadline(Duration.ofNanos(requests.attemptTimeoutNs())))
                .whenComplete((groupId, cause) -> {
                    if (cause != null) {
                        onLookupFailure(route, Futures.toFlotillaException(cause));
                    } else if (groupId == 0) {
                        forget(route, doubtedId, true);
                        failWaiting(route, lastCall, NameRules.absent(route.name));
                        lookUp(route);
                    } else if (groupId == doubtedId) { // the group runs, but this caller may still not reach it
                        pause(route, () -> sendWaiting(route, groupId));
                    } else {
                        sendWaiting(route, groupId);
                    }
                });
    }

    private void onLookupFailure(Route route, FlotillaException failure) {
        FlotillaException refusal = RetryRules.isPermanent(failure) ? failure : requests.refusal(1);
        if (refusal != null) {
            failWaiting(route, Long.MAX_VALUE, refusal);
            lookUp(route);
            return;
        }
        route.problem = String.valueOf(failure.getMessage());
        pause(route, () -> retryKnown(route));
    }

    private void retryKnown(Route route) {
        long knownId = route.knownId;
        if (knownId == 0) {
            lookUp(route);
        } else {
            sendWaiting(route, knownId);
        }
    }

    private void pause(Route route, Runnable then) {
        long pauseNs;
        synchronized (this) {
            pauseNs = FIRST_PAUSE_NS << Math.min(route.failedLookups++, MAX_DOUBLINGS);
        }
        requests.delay(0, pauseNs, (nothing, refusal) -> {
            if (refusal != null) {
                failWaiting(route, Long.MAX_VALUE, Futures.toFlotillaException(refusal));
            }
            then.run();
        });
    }

    /** New calls join the queue until it is empty, so that none passes a waiting one. */
    private void sendWaiting(Route route, long groupId) {
        synchronized (this) {
            route.failedLookups = groupId == route.doubtedId ? route.failedLookups : 0;
            route.doubtedId = 0;
            route.knownId = groupId;
        }
        for (Call<?> next = takeNext(route, groupId); next != null; next = takeNext(route, groupId)) {
            next.send(groupId);
        }
    }

    private @Nullable Call<?> takeNext(Route route, long groupId) {
        synchronized (this) {
            if (route.doubtedId != groupId) {
                Call<?> next = route.waiting.isEmpty() ? null : route.waiting.first();
                if (next != null) {
                    release(next);
                } else {
                    route.groupId = groupId;
                    route.resolving = false;
                }
                return next;
            }
        }
        lookUp(route);
        return null;
    }

    private void failWaiting(Route route, long lastCall, FlotillaException failure) {
        List<Call<?>> failed;
        synchronized (this) {
            failed = route.waiting.stream()
                    .takeWhile(call -> call.number <= lastCall)
                    .toList();
            failed.forEach(this::release);
        }
        failed.forEach(call -> call.completeExceptionally(failure));
    }

    private void scheduleSweep() {
        requests.delay(0, SWEEP_NS, (nothing, refusal) -> sweep(refusal));
    }

    /** Ends the calls whose deadline has passed. Without a timer, it must end all. */
    private void sweep(@Nullable Throwable refusal) {
        long nowNs = requests.nowNs();
        List<Runnable> next = new ArrayList<>();
        synchronized (this) {
            while (!byDeadline.isEmpty() && (refusal != null || byDeadline.first().deadlineNs - nowNs <= 0)) {
                Call<?> call = byDeadline.first();
                release(call);
                Throwable failure = refusal != null ? refusal : call.timeout(call.route.problem);
                next.add(() -> call.completeExceptionally(failure));
            }
            sweeps = !byDeadline.isEmpty();
            if (sweeps) {
                next.add(0, this::scheduleSweep);
            }
        }
        next.forEach(Runnable::run);
    }
}
