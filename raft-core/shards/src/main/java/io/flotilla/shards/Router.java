package io.flotilla.shards;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.Outcome;
import io.flotilla.shards.ShardState.Role;
import io.flotilla.statemachine.Result;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Sends a request to the owner of its hash. Routes are only hints, because each group checks what it owns. A command
 * goes to another group only after a refusal or the outcome {@code NOT_APPLIED}. Thread safe.
 *
 * <p>A repair rolls back a group's sessions, but not the rows that have moved away. So a command runs, and its answer
 * counts, only under the repair count that the group had before the command was sent.
 */
final class Router {
    private static final long LOCATE_MS = 3_000;
    private static final long MAX_PAUSE_MS = 50;
    /** Every so many questions go to the map, whatever the groups suggest. */
    private static final int HOPS_PER_MAP = 8;

    private static final long MAX_WAITING_BYTES =
            Math.min(128 << 20, Runtime.getRuntime().maxMemory() / 8);
    private static final int CALL_BYTES = 512;

    private final GroupCaller caller;
    private final ShardScheduler scheduler;
    private final ShardCalls calls;
    /** The reads of states in flight, by group, which all waiting requests share. Guarded by {@code this}. */
    private final Map<Long, CompletableFuture<Hint>> reads = new HashMap<>();

    /** The last known repair count of each group. */
    private final Map<Long, Integer> repairs = new ConcurrentHashMap<>();

    private final AtomicLong waitingBytes = new AtomicLong();
    /** The route of each hash: its group, or that group {@link #inDoubt}. */
    private volatile Ranges routes = Ranges.EMPTY;

    /** What a group or the map says about a hash. */
    private interface Hint {
        /**
         * The group to send to, which is the one that was asked, or else the next to ask.
         *
         * @param silent the last group that has not answered
         */
        long next(long hash, long silent);
    }

    Router(GroupCaller caller, ShardScheduler scheduler) {
        this.caller = caller;
        this.scheduler = scheduler;
        this.calls = new ShardCalls(caller, Duration.ofMillis(LOCATE_MS));
    }

    /** Returns the value and the data of the owner's answer. */
    CompletableFuture<Result> send(long hash, byte[] request, boolean command, long timeoutMs) {
        Call call = new Call(hash, request, command, scheduler.nowMs() + timeoutMs);
        long group = routes.at(hash);
        if (Shards.isShard(group)) {
            call.send(group);
        } else {
            call.locate(likelyOwner(hash));
        }
        return call.result;
    }

    /** The route to a group that must be asked before it gets a request. */
    private static long inDoubt(long group) {
        return -group;
    }

    private static long groupOf(long route) {
        return Math.abs(route);
    }

    private long likelyOwner(long hash) {
        long group = groupOf(routes.at(hash));
        return Shards.isShard(group) ? group : Shards.MAP_GROUP;
    }

    private CompletableFuture<Hint> ask(long group) {
        CompletableFuture<Hint> shared = new CompletableFuture<>();
        synchronized (this) {
            CompletableFuture<Hint> running = reads.putIfAbsent(group, shared);
            if (running != null) {
                return running;
            }
        }
        CompletableFuture<Hint> read = group == Shards.MAP_GROUP
                ? calls.map().thenApply(this::learn)
                : calls.state(group).thenApply(state -> learn(group, state));
        var unused = read.whenComplete((hint, failure) -> {
            synchronized (this) {
                reads.remove(group);
            }
            if (failure == null) {
                shared.complete(hint);
            } else {
                shared.completeExceptionally(failure);
            }
        });
        return shared;
    }

    /** The map does not know how far a move has come, so what the groups have said about its range stays. */
    private synchronized Hint learn(ShardMap map) {
        Ranges[] next = {map.routes};
        ShardMap.Move move = map.move;
        if (move != null) {
            next[0] = next[0].with(move.range().from(), move.range().to(), inDoubt(move.source()));
            routes.of(move.target())
                    .forEach(range -> next[0] = next[0].with(
                            Math.max(range.from(), move.range().from()),
                            Math.min(range.to(), move.range().to()),
                            move.target()));
        }
        routes = next[0];
        repairs.keySet().retainAll(Set.copyOf(map.groups));
        return (hash, silent) -> {
            long group = map.routes.at(hash);
            if (group == ShardMap.LOST && !map.lost().isEmpty()) {
                throw new KeyLost();
            }
            boolean moving = move != null
                    && hash >= move.range().from()
                    && hash < move.range().to();
            return move != null && moving && group == silent
                    ? move.target()
                    : Shards.isShard(group) ? group : Shards.MAP_GROUP;
        };
    }

    private synchronized Hint learn(long group, ShardState state) {
        if (state.repairs >= 0) { // a host that is starting does not know it
            repairs.put(group, state.repairs);
        }
        Ranges doubted = routes.with(routes.of(group), inDoubt(group));
        routes = state.isReconciled() ? doubted.with(state.owned.of(Ranges.IN), group) : doubted;
        boolean moving = (state.role == Role.SOURCE || state.role == Role.TARGET) && Shards.isShard(state.peer);
        return (hash, silent) -> state.serves(hash, state.repairs)
                ? group
                : moving && hash >= state.low && hash < state.high ? state.peer : Shards.MAP_GROUP;
    }

    private synchronized void doubt(long group) {
        repairs.remove(group);
        routes = routes.with(routes.of(group), inDoubt(group));
    }

    private static final class KeyLost extends RuntimeException {
        private static final long serialVersionUID = 1;

        KeyLost() {
            super(null, null, false, false);
        }
    }

    /** One request. Its steps run one after another. */
    private final class Call {
        final CompletableFuture<Result> result = new CompletableFuture<>();
        private final long hash;
        private final byte[] request;
        private final boolean command;
        private final long deadlineMs;
        private int hops;
        private long silent;
        private String obstacle = "no group serves it yet";

        Call(long hash, byte[] request, boolean command, long deadlineMs) {
            this.hash = hash;
            this.request = request;
            this.command = command;
            this.deadlineMs = deadlineMs;
        }

        void send(long group) {
            Duration left = Duration.ofMillis(Math.max(1, deadlineMs - scheduler.nowMs()));
            if (!command) {
                var unused = caller.query(group, request, left)
                        .whenComplete((data, failure) -> onAnswer(group, 0, data, failure));
                return;
            }
            Integer known = repairs.get(group);
            if (known == null) {
                locate(group);
                return;
            }
            Envelope.setRepairs(request, known);
            var unused = caller.sessions().propose(group, request, left).whenComplete((answer, failure) -> {
                if (failure != null) {
                    onFailure(group, ShardCalls.cause(failure));
                } else if (Envelope.repairsOf(answer.term()) == known) {
                    onAnswer(group, answer.value(), answer.data(), null);
                } else {
                    doubt(group);
                    result.completeExceptionally(new FlotillaException.Unavailable(
                            Outcome.UNKNOWN,
                            "group " + group
                                    + " was repaired, and may have forgotten an earlier attempt; read the key before you repeat the command",
                            null));
                }
            });
        }

        /** Finds the owner by reads, so that waiting commands do not fill a log. */
        void locate(long group) {
            long leftMs = deadlineMs - scheduler.nowMs();
            if (result.isDone() || leftMs <= 0) {
                expire();
                return;
            }
            if (hops++ == 0 && !reserve()) {
                return;
            }
            AtomicBoolean over = new AtomicBoolean();
            if (leftMs < LOCATE_MS) {
                scheduler.schedule(leftMs, () -> {
                    if (over.compareAndSet(false, true)) {
                        expire();
                    }
                });
            }
            var unused = ask(group).thenApply(hint -> hint.next(hash, silent)).whenComplete((next, failure) -> {
                if (over.compareAndSet(false, true)) {
                    onHint(group, next, failure);
                }
            });
        }

        private void onAnswer(long group, long value, byte @Nullable [] data, @Nullable Throwable failure) {
            if (failure != null) {
                onFailure(group, ShardCalls.cause(failure));
            } else if (Envelope.isRefusal(data)) {
                obstacle = "it is in transit, or its group waits for a reconciliation";
                pauseAndLocate(group);
            } else {
                try {
                    result.complete(new Result(value, Envelope.open(data)));
                } catch (FlotillaException e) {
                    result.completeExceptionally(e);
                }
            }
        }

        private void onFailure(long group, Throwable failure) {
            Outcome outcome =
                    command && failure instanceof FlotillaException known ? known.outcome() : Outcome.NOT_APPLIED;
            boolean unanswered = ShardCalls.isUnanswered(failure);
            if (unanswered) {
                doubt(group);
                silent = group;
            }
            if (outcome == Outcome.APPLIED) {
                result.completeExceptionally(new FlotillaException.Unavailable(
                        Outcome.UNKNOWN,
                        "the result is lost, and may have been a refusal: " + failure.getMessage(),
                        failure));
            } else if (outcome == Outcome.NOT_APPLIED && unanswered) {
                obstacle = ShardCalls.describe(failure);
                pauseAndLocate(Shards.MAP_GROUP);
            } else {
                result.completeExceptionally(failure);
            }
        }

        private void onHint(long asked, @Nullable Long next, @Nullable Throwable failure) {
            if (next != null && next == asked && asked != Shards.MAP_GROUP) {
                send(asked);
            } else if (next != null) {
                pauseAndLocate(hops % HOPS_PER_MAP == 0 && asked != Shards.MAP_GROUP ? Shards.MAP_GROUP : next);
            } else if (failure != null && ShardCalls.cause(failure) instanceof KeyLost) {
                result.completeExceptionally(ShardCalls.waiting("the key's range was lost with its replicas; restore a"
                        + " backup, or run flotilla shards --accept-loss to serve it empty"));
            } else if (failure != null && !ShardCalls.isUnanswered(failure)) {
                result.completeExceptionally(ShardCalls.cause(failure));
            } else {
                obstacle = failure == null ? obstacle : ShardCalls.describe(failure);
                silent = asked == Shards.MAP_GROUP ? silent : asked;
                pauseAndLocate(asked == Shards.MAP_GROUP ? likelyOwner(hash) : Shards.MAP_GROUP);
            }
        }

        private void pauseAndLocate(long group) {
            long pauseMs = Math.min(Math.min(MAX_PAUSE_MS, hops - 1L), deadlineMs - scheduler.nowMs());
            if (pauseMs <= 0) {
                locate(group);
            } else {
                scheduler.schedule(pauseMs, () -> locate(group));
            }
        }

        private boolean reserve() {
            long bytes = (long) CALL_BYTES + request.length;
            long before = waitingBytes.getAndAdd(bytes);
            var unused = result.whenComplete((any, failure) -> waitingBytes.addAndGet(-bytes));
            if (before > MAX_WAITING_BYTES) {
                result.completeExceptionally(new FlotillaException.Busy(
                        "requests of " + before + " bytes already wait for the owners of their keys; back off"));
            }
            return !result.isDone();
        }

        private void expire() {
            result.completeExceptionally(new FlotillaException.DeadlineExceeded(
                    Outcome.NOT_APPLIED,
                    "the key with the hash " + hash + " was not served in time: " + obstacle
                            + "; see flotilla shards"));
        }
    }
}
