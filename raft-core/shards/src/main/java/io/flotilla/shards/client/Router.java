package io.flotilla.shards.client;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.client.ManagedSessions;
import io.flotilla.config.Limits;
import io.flotilla.request.CancellingFuture;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Envelope;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.Threads;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends a request to the owner of its hash. Routes are only hints, because each group checks what it owns. A command
 * goes to another group only after a refusal or the outcome {@code NOT_APPLIED}. Thread safe.
 *
 * <p>A repair rolls back a group's sessions, but not the rows that have moved away. So a command runs, and its answer
 * counts, only under the repair count that the group had before the command was sent.
 *
 * <p>Requests without a usable route wait in the {@link Search} of their hash, and later ones queue behind them. This
 * object guards the searches and the reads in flight, and its lock is never held during a call or a callback.
 *
 * <p><b>Order.</b> A refused command is repeated alone, and the later commands of its hash wait for its answer. That
 * answer follows the refusals of all commands that were sent before, so those are back in their places by then.
 */
public final class Router implements Sender {
    private static final long SWEEP_MS = 250;
    /** A command that has reached no leader by then is routed again. A session's attempt is a little longer. */
    private static final long FIRST_LEADER_TIMEOUT_MS = 1_800;

    /** A query that waits is routed again this often, in case its group has gone. */
    private static final long MAX_WAIT_MS = 30_000;

    private static final long MAX_PAUSE_MS = 50;
    /** Every so many questions go to the map, whatever the groups suggest. */
    private static final int HOPS_PER_MAP = 8;

    /** More commands than one turn of a slow key can run. The rest would only be refused again. */
    private static final int FIRST_WINDOW = 32;

    private static final long MAX_WAITING_BYTES =
            Math.min(128 << 20, Runtime.getRuntime().maxMemory() / 8);
    private static final int CALL_BYTES = 512;
    private static final CompletableFuture<Boolean> NO_PROBE = CompletableFuture.completedFuture(false);

    private final GroupCaller caller;
    private final boolean usesReserve;
    private final ShardScheduler scheduler;
    private final Routes routes;
    private final AtomicLong waitingBytes = new AtomicLong();
    private final AtomicLong lastCallNumber = new AtomicLong();
    /** By hash. */
    private final Map<Long, Search> searches = new LinkedHashMap<>();
    /** The questions and reads that have no answer yet, oldest first. */
    private final Set<Attempt> attempts = new LinkedHashSet<>();

    private boolean sweeping;

    public Router(GroupCaller caller, ShardScheduler scheduler) {
        this(caller, scheduler, false);
    }

    /** @param usesReserve see {@link ManagedSessions#usingReserve} */
    public Router(GroupCaller caller, ShardScheduler scheduler, boolean usesReserve) {
        this.caller = caller;
        this.usesReserve = usesReserve;
        this.scheduler = scheduler;
        this.routes = new Routes(caller, scheduler);
    }

    @Override
    public CompletableFuture<Result> send(long hash, byte[] request, boolean command, long timeoutMs) {
        Call call = new Call(hash, request, command, timeoutMs);
        long group = routes.trustedOwner(hash);
        // A large request has a single attempt, which no outdated route may use up. So its owner is asked first.
        if (ShardIds.isShard(group) && request.length <= Limits.MAX_PAYLOAD_BYTES && !isSearching(hash)) {
            call.send(group);
        } else {
            call.await(routes.likelyOwner(hash), null);
        }
        return call.result;
    }

    /** As {@link Routes#likelyOwners}. */
    public Ranges likelyOwners() {
        return routes.likelyOwners();
    }

    private synchronized boolean isSearching(long hash) {
        return searches.containsKey(hash);
    }

    /** Gives up the late attempts whose hash has another route by now. */
    private void sweep() {
        long lateBeforeMs = scheduler.nowMs() - Routes.LATE_MS;
        List<Attempt> late;
        synchronized (this) {
            late = attempts.stream()
                    .takeWhile(attempt -> attempt.startedMs <= lateBeforeMs)
                    .toList();
            sweeping = !attempts.isEmpty();
            if (sweeping) {
                scheduler.schedule(SWEEP_MS, this::sweep);
            }
        }
        if (!late.isEmpty()) {
            routes.refresh();
        }
        for (Attempt attempt : late) {
            long owner = routes.likelyOwner(attempt.hash);
            if (owner != attempt.group && attempt.end()) {
                attempt.redirect.accept(owner);
            }
        }
    }

    private synchronized Attempt begin(long hash, long group, LongConsumer redirect) {
        Attempt attempt = new Attempt(hash, group, redirect);
        attempts.add(attempt);
        if (!sweeping) {
            sweeping = true;
            scheduler.schedule(SWEEP_MS, this::sweep);
        }
        return attempt;
    }

    /** The wait for the answer to a read, which may move to another group at any time. */
    private final class Attempt {
        final long startedMs = scheduler.nowMs();
        final long hash;
        final long group;
        final LongConsumer redirect;

        Attempt(long hash, long group, LongConsumer redirect) {
            this.hash = hash;
            this.group = group;
            this.redirect = redirect;
        }

        /** Returns true to the first caller only, which takes the next step. */
        boolean end() {
            synchronized (Router.this) {
                return attempts.remove(this);
            }
        }
    }

    /** Finds the owner of a hash by reads, so that waiting commands do not fill a log. One step runs at a time. */
    private final class Search {
        /** By number, so that a refused call returns to its place. */
        final TreeMap<Long, Call> waiting = new TreeMap<>();
        /** The calls up to this number have been sent to the owner that was found last. */
        private long releasedNumber;

        final KeyPace pace;
        volatile String obstacle = "its group has not answered";
        private final long hash;
        private final long startedMs = scheduler.nowMs();
        private int hops;
        /** Whether a refused command has been answered since the owner was found. */
        private boolean takesCommands;
        /** The commands to send after a refusal before an answer is awaited. It doubles while none is refused. */
        private long window;

        private long sentInWindow;

        Search(long hash, int hops, @Nullable KeyPace earlier) {
            this.pace = earlier == null ? new KeyPace(scheduler::nowMs) : earlier;
            this.hash = hash;
            this.hops = hops;
        }

        void pauseAndAsk(long group) {
            long pauseMs = Math.min(MAX_PAUSE_MS, hops - 1L);
            if (pauseMs <= 0) {
                ask(group);
            } else {
                scheduler.schedule(pauseMs, () -> ask(group));
            }
        }

        private void ask(long group) {
            if (endIfEmpty()) {
                return;
            }
            if (scheduler.nowMs() - startedMs >= Routes.LATE_MS) {
                routes.refresh();
            }
            hops++;
            Attempt attempt = begin(hash, group, this::ask);
            var unused = routes.ask(group).thenApply(hint -> hint.next(hash)).whenComplete((next, failure) -> {
                if (!attempt.end()) {
                    return;
                }
                if (failure == null) {
                    onHint(group, next);
                } else {
                    onFailure(group, Failures.cause(failure));
                }
            });
        }

        private void onHint(long asked, long next) {
            if (asked == ShardIds.MAP_GROUP) {
                pauseAndAsk(next);
            } else if (next == asked) {
                releasedNumber = 0;
                takesCommands = false;
                release(asked);
            } else {
                pace.reset();
                pauseAndAsk(hops % HOPS_PER_MAP == 0 ? ShardIds.MAP_GROUP : next);
            }
        }

        private void onFailure(long asked, Throwable failure) {
            boolean askedMap = asked == ShardIds.MAP_GROUP;
            if (failure instanceof Routes.KeyLost) {
                failAll(Failures.retryLater("the key's range was lost with its replicas; restore a"
                        + " backup, or run flotilla shards --accept-loss to serve it empty"));
            } else if (Failures.isUnanswered(failure) || (askedMap && failure instanceof FlotillaException.Busy)) {
                obstacle = Failures.describe(failure);
                pace.reset();
                pauseAndAsk(askedMap ? routes.likelyOwner(hash) : ShardIds.MAP_GROUP);
            } else {
                failAll(failure);
            }
        }

        /** The search stays registered while its calls leave, so that a new call cannot pass them. */
        private void release(long owner) {
            long lastNumber = lastCallNumber.get();
            while (!endIfEmpty()) {
                Call next = first();
                if (next == null) {
                    continue;
                }
                if (next.number <= releasedNumber) {
                    pauseAndAsk(owner); // that call has come back
                    return;
                }
                if (next.number > lastNumber) {
                    scheduler.schedule(0, () -> release(owner)); // callers must not keep this thread for ever
                    return;
                }
                if (remove(next) && !next.failIfTooLate(pace)) {
                    releasedNumber = next.number;
                    next.hops = takesCommands && pace.isKnown() ? 0 : hops; // a key that answers needs no backoff
                    next.pace = pace;
                    if (takesCommands ? next.command && ++sentInWindow >= window : next.isRefusedCommand) {
                        probe(next, owner);
                        return;
                    }
                    next.send(owner);
                }
            }
        }

        /** Sends one command, and all reads, which have no order. The search continues when that attempt has ended. */
        private void probe(Call command, long owner) {
            List<Call> reads;
            synchronized (Router.this) {
                reads = waiting.values().stream().filter(call -> !call.command).toList();
            }
            reads.stream().filter(this::remove).forEach(read -> read.send(owner));
            CompletableFuture<Boolean> answered = new CompletableFuture<>();
            command.probe = answered;
            if (!takesCommands) {
                pace.onRefused(command.result);
            }
            command.send(owner);
            var unused = answered.thenAccept(isAnswered -> scheduler.schedule(0, () -> {
                if (isAnswered) {
                    window = takesCommands ? 2 * window : FIRST_WINDOW;
                    sentInWindow = 0;
                    takesCommands = true;
                    release(owner);
                } else {
                    pauseAndAsk(owner);
                }
            }));
        }

        private void failAll(Throwable failure) {
            List<Call> calls;
            synchronized (Router.this) {
                calls = List.copyOf(waiting.values());
                waiting.clear();
                searches.remove(hash);
            }
            calls.forEach(call -> call.fail(failure));
        }

        private @Nullable Call first() {
            synchronized (Router.this) {
                return waiting.isEmpty() ? null : waiting.firstEntry().getValue();
            }
        }

        /** Returns whether the call was waiting here. The caller then takes its next step. */
        boolean remove(Call call) {
            synchronized (Router.this) {
                return waiting.remove(call.number) != null;
            }
        }

        private boolean endIfEmpty() {
            synchronized (Router.this) {
                return waiting.isEmpty() && searches.remove(hash, this);
            }
        }
    }

    /** One request. Its steps run one after another. */
    private final class Call {
        final CancellingFuture<Result> result = new CancellingFuture<>();
        final long number = lastCallNumber.incrementAndGet();
        /** The questions of its searches so far, which lengthen the pauses of the next. */
        int hops;

        /** From its last search, because the searches of a busy key end whenever all its calls are in flight. */
        @Nullable
        KeyPace pace;

        boolean isRefusedCommand;
        /** While its search waits for it: completes with whether the owner has answered it. */
        volatile CompletableFuture<Boolean> probe = NO_PROBE;

        final boolean command;
        private final long hash;
        private final byte[] request;
        private final long timeoutMs;
        private final long deadlineMs;
        /** Doubles after each failure, so that a slow group still gets the command. */
        private long leaderTimeoutMs = FIRST_LEADER_TIMEOUT_MS;

        /** Its part of the bytes that wait for a search. It keeps them until it ends, or waits in its group. */
        private final AtomicLong reservedBytes = new AtomicLong();
        /** A host first asks its own replica, whose build may be too old for the key. */
        private boolean isRefusedQuery;

        Call(long hash, byte[] request, boolean command, long timeoutMs) {
            this.hash = hash;
            this.request = request;
            this.command = command;
            this.timeoutMs = timeoutMs;
            this.deadlineMs = scheduler.nowMs() + timeoutMs;
        }

        boolean failIfTooLate(KeyPace known) {
            long leftMs = deadlineMs - scheduler.nowMs();
            boolean isTooLate = command && known.isTooLate(result, leftMs, timeoutMs);
            if (isTooLate) {
                fail(new FlotillaException.DeadlineExceeded(
                        Outcome.NOT_APPLIED,
                        Envelope.describeKey(request, hash) + " was not served in time: it has a backlog, and the"
                                + " remaining " + leftMs
                                + " ms are too short for its slow handler; call it less often"));
            }
            return isTooLate;
        }

        void send(long group) {
            if (result.isDone()) {
                takeProbe().complete(false);
                return;
            }
            Duration left = Duration.ofMillis(Math.max(1, deadlineMs - scheduler.nowMs()));
            if (command) {
                propose(group, left);
            } else {
                read(group, left);
            }
        }

        private CompletableFuture<byte @Nullable []> query(long group, byte[] query, Duration left) {
            CompletableFuture<byte @Nullable []> answer = isRefusedQuery && caller instanceof NodeHost host
                    ? CancellingFuture.<@Nullable Object, byte @Nullable []>map(
                            host.reads().onLeader(group, query, left), byte[].class::cast)
                    : caller.query(group, query, left);
            result.setStep(answer);
            return answer;
        }

        /** Repeats a query that has no answer yet, and lets it wait in its group. That casts no doubt on the route. */
        private void waitIn(long group) {
            releaseBytes();
            long leftMs = Math.max(1, deadlineMs - scheduler.nowMs());

            Duration timeout = Duration.ofMillis(leftMs > 2 * MAX_WAIT_MS ? MAX_WAIT_MS : leftMs);
            var _ = query(group, Envelope.waiting(request), timeout).whenComplete((data, failure) -> {
                if (failure == null || !(Failures.cause(failure) instanceof FlotillaException.StillWaiting)) {
                    onAnswer(group, 0, data, failure);
                } else if (timeout.toMillis() < leftMs) {
                    waitIn(group);
                } else {
                    fail(Failures.cause(failure));
                }
            });
        }

        private void read(long group, Duration left) {
            CompletableFuture<byte @Nullable []> answer = query(group, request, left);
            Attempt attempt = begin(hash, group, owner -> {
                answer.cancel(false);
                await(owner, null);
            });
            var unused = answer.whenComplete((data, failure) -> {
                if (attempt.end()) {
                    onAnswer(group, 0, data, failure);
                }
            });
        }

        private void propose(long group, Duration left) {
            Integer known = routes.repairsOf(group);
            if (known == null) {
                CompletableFuture<Boolean> awaited = takeProbe();
                await(group, null);
                awaited.complete(false);
                return;
            }
            Envelope.setRepairs(request, known);
            ManagedSessions sessions = usesReserve ? caller.sessions().usingReserve() : caller.sessions();
            var sent = sessions.propose(group, request, left, Duration.ofMillis(leaderTimeoutMs));
            result.setStep(sent);
            var unused = sent.whenComplete((answer, failure) -> {
                // Taken first, because the call's next attempt can begin before this callback ends.
                CompletableFuture<Boolean> awaited = takeProbe();
                boolean isRefused = failure == null && Envelope.isRefusal(answer.data());
                isRefusedCommand = isRefused;
                if (failure != null) {
                    onFailure(group, Failures.cause(failure));
                } else if (Envelope.repairsOf(answer.term()) == known) {
                    onAnswer(group, answer.value(), answer.data(), null);
                } else {
                    routes.doubt(group);
                    Threads.fail(
                            result,
                            new FlotillaException.Unavailable(
                                    Outcome.UNKNOWN,
                                    "group " + group
                                            + " was repaired, and may have forgotten an earlier attempt; read the key before you repeat the command",
                                    null));
                }
                awaited.complete(failure == null && !isRefused);
            });
        }

        private CompletableFuture<Boolean> takeProbe() {
            CompletableFuture<Boolean> awaited = probe;
            probe = NO_PROBE;
            return awaited;
        }

        /**
         * Joins the search for the owner, or begins one.
         *
         * @param first the group that a new search asks first
         * @param obstacle why the call has come back; null if it was not refused
         */
        void await(long first, @Nullable String obstacle) {
            boolean isFirstWait = reservedBytes.get() == 0;
            if (isFirstWait && !reserve()) {
                return;
            }
            Search search;
            boolean isNew;
            synchronized (Router.this) {
                isNew = !searches.containsKey(hash);
                search = searches.computeIfAbsent(hash, unused -> new Search(hash, hops, pace));
                search.waiting.put(number, this);
                if (obstacle != null) {
                    search.obstacle = obstacle;
                }
            }
            if (isRefusedCommand) {
                search.pace.onRefused(result);
            }
            if (isFirstWait || scheduler.nowMs() >= deadlineMs) {
                watchDeadline();
            }
            if (isNew) {
                search.pauseAndAsk(first);
            }
        }

        private void onAnswer(long group, long value, byte @Nullable [] data, @Nullable Throwable failure) {
            if (failure != null) {
                onFailure(group, Failures.cause(failure));
            } else if (Envelope.isNotYet(data)) {
                waitIn(group);
            } else if (Envelope.isRefusal(data)) {
                isRefusedQuery = !command;
                await(
                        group,
                        "it is in transit, or waits for a slow handler, or its group waits for a reconciliation or an upgrade");
            } else {
                try {
                    Threads.complete(result, new Result(value, Envelope.open(data)));
                } catch (FlotillaException e) {
                    Threads.fail(result, e);
                }
            }
        }

        private void onFailure(long group, Throwable failure) {
            Outcome outcome =
                    command && failure instanceof FlotillaException known ? known.outcome() : Outcome.NOT_APPLIED;
            boolean unanswered = Failures.isUnanswered(failure);
            if (unanswered) {
                routes.doubt(group);
                routes.refresh();
                leaderTimeoutMs = Math.min(Integer.MAX_VALUE, 2 * leaderTimeoutMs);
            }
            if (outcome == Outcome.APPLIED) {
                Threads.fail(
                        result,
                        new FlotillaException.Unavailable(
                                Outcome.UNKNOWN,
                                "the result is lost, and may have been a refusal: " + failure.getMessage(),
                                failure));
            } else if (outcome == Outcome.NOT_APPLIED && unanswered) {
                await(ShardIds.MAP_GROUP, Failures.describe(failure));
            } else {
                fail(failure);
            }
        }

        /** A group that refuses everything cannot say that a key has left it. */
        void fail(Throwable failure) {
            if (failure instanceof FlotillaException.Busy) {
                routes.refresh();
            }
            Threads.fail(result, failure);
        }

        private boolean reserve() {
            long bytes = (long) CALL_BYTES + request.length;
            long before = waitingBytes.getAndAdd(bytes);
            reservedBytes.set(bytes);
            var _ = result.whenComplete((_, _) -> releaseBytes());
            if (before > MAX_WAITING_BYTES) {
                Threads.fail(
                        result,
                        new FlotillaException.Busy("requests of " + before
                                + " bytes already wait for the owners of their keys; back off"));
                return false;
            }
            return !result.isDone();
        }

        private void releaseBytes() {
            waitingBytes.addAndGet(-reservedBytes.getAndSet(0));
        }

        /** Ends the call if it waits at its deadline. Timers are short, because each retains the request. */
        private void watchDeadline() {
            long leftMs = deadlineMs - scheduler.nowMs();
            if (reservedBytes.get() == 0 && !result.isDone()) {
                return; // it waits in its group
            } else if (leftMs > 0 && !result.isDone()) {
                scheduler.schedule(Math.min(leftMs, Routes.LATE_MS), this::watchDeadline);
                return;
            }
            Search search;
            synchronized (Router.this) {
                search = searches.get(hash);
            }
            if (search != null && search.remove(this)) {
                routes.refresh();
                Threads.fail(
                        result,
                        new FlotillaException.DeadlineExceeded(
                                Outcome.NOT_APPLIED,
                                Envelope.describeKey(request, hash) + " was not served in time: " + search.obstacle
                                        + "; see flotilla shards, and flotilla status for a quarantined group"));
            }
        }
    }
}
