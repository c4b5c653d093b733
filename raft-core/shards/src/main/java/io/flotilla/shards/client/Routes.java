package io.flotilla.shards.client;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Ranges;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.ShardMap;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.ShardState.Role;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link Router} knows about the owners of hashes, and the reads that keep that current. Thread safe.
 *
 * <p>The routes are read again when a call times out, or a read or a route is late. If the map does not answer in time
 * either, a {@code RouteSurvey} collects them from the leaders of the groups.
 */
public final class Routes {
    /** After this time without an answer, a route may be outdated, or the map may have no quorum. */
    static final long LATE_MS = 1_000;

    private static final long READ_MS = 3_000;
    private static final long MAX_READ_MS = 16 * READ_MS;

    private final ShardScheduler scheduler;
    private final ShardCalls calls;
    /** The reads of states in flight, by group, which all waiting requests share. Guarded by {@code this}. */
    private final Map<Long, CompletableFuture<Hint>> reads = new HashMap<>();

    /** By group: the timeout of its next read. It doubles after a timeout, because a read waits behind commands. */
    private final Map<Long, Long> readMs = new ConcurrentHashMap<>();
    /** The last known repair count of each group. */
    private final Map<Long, Integer> repairs = new ConcurrentHashMap<>();

    /** The route of each hash: its group, or that group {@link #inDoubt}. */
    private volatile Ranges routes = Ranges.EMPTY;

    private volatile Owners owners = new Owners(Ranges.EMPTY, Ranges.EMPTY);

    /** Guarded by {@code this}. */
    private long refreshedMs;

    /** The result of {@link #likelyOwners} for one value of the routes. */
    private record Owners(Ranges of, Ranges groups) {}

    /** What a group or the map says about a hash. */
    public interface Hint {
        /** The group to send to, which is the one that was asked, or else the next to ask. */
        long next(long hash);
    }

    public Routes(GroupCaller caller, ShardScheduler scheduler) {
        this.scheduler = scheduler;
        this.calls = new ShardCalls(caller, Duration.ofMillis(READ_MS));
        this.refreshedMs = scheduler.nowMs() - LATE_MS;
    }

    /** The group that may get a request for this hash at once; the map's if its owner must be found first. */
    long trustedOwner(long hash) {
        long route = routes.at(hash);
        return ShardIds.isShard(route) ? route : ShardIds.MAP_GROUP;
    }

    /** The last known repair count of a group; null if the group must be asked. */
    @Nullable
    Integer repairsOf(long group) {
        return repairs.get(group);
    }

    /** Reads all routes again, from the map or else by a {@link RouteSurvey}. No caller's deadline ends that. */
    public void refresh() {
        synchronized (this) {
            if (scheduler.nowMs() - refreshedMs < LATE_MS) {
                return;
            }
            refreshedMs = scheduler.nowMs();
        }
        CompletableFuture<Hint> map = ask(ShardIds.MAP_GROUP);
        scheduler.schedule(LATE_MS, () -> {
            if (!map.isDone() || map.isCompletedExceptionally()) {
                var unused = RouteSurvey.ask(calls.caller(), calls.timeout()).thenAccept(this::learnClaims);
            }
        });
    }

    private synchronized void learnClaims(Ranges claims) {
        routes = routes.merge(
                claims, (route, claim) -> ShardIds.isShard(claim) && claim != route ? inDoubt(claim) : route);
    }

    /** The route to a group that must be asked before it gets a request. */
    private static long inDoubt(long group) {
        return -group;
    }

    private static long groupOf(long route) {
        return Math.abs(route);
    }

    /** The likely group of each hash; {@link Ranges#NONE} if none is known. */
    public Ranges likelyOwners() {
        Ranges now = routes;
        Owners last = owners;
        if (!now.equals(last.of)) {
            last = new Owners(
                    now,
                    now.merge(
                            Ranges.EMPTY,
                            (route, none) -> ShardIds.isShard(groupOf(route)) ? groupOf(route) : Ranges.NONE));
            owners = last;
        }
        return last.groups;
    }

    public long likelyOwner(long hash) {
        long group = groupOf(routes.at(hash));
        return ShardIds.isShard(group) ? group : ShardIds.MAP_GROUP;
    }

    public CompletableFuture<Hint> ask(long group) {
        CompletableFuture<Hint> shared = new CompletableFuture<>();
        synchronized (this) {
            CompletableFuture<Hint> running = reads.putIfAbsent(group, shared);
            if (running != null) {
                return running;
            }
        }
        long timeoutMs = readMs.getOrDefault(group, READ_MS);
        CompletableFuture<Hint> read = group == ShardIds.MAP_GROUP
                ? calls.map().thenApply(this::onMap)
                : new ShardCalls(calls.caller(), Duration.ofMillis(timeoutMs))
                        .state(group)
                        .thenApply(state -> learn(group, state));
        var unused = read.whenComplete((hint, failure) -> {
            if (failure != null && Failures.cause(failure) instanceof FlotillaException.DeadlineExceeded) {
                readMs.put(group, Math.min(MAX_READ_MS, 2 * timeoutMs));
            } else {
                readMs.remove(group);
            }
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

    /** Only the target of a move can say what it has taken from a source that is down. */
    private Hint onMap(ShardMap map) {
        Hint hint = learn(map);
        if (map.move != null) {
            var unused = ask(map.move.target());
        }
        return hint;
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
        return hash -> {
            if (map.routes.at(hash) == ShardMap.LOST && !map.lost().isEmpty()) {
                throw new KeyLost();
            }
            return likelyOwner(hash);
        };
    }

    private synchronized Hint learn(long group, ShardState state) {
        if (state.repairs >= 0) { // a host that is starting does not know it
            repairs.put(group, state.repairs);
        }
        Ranges doubted = routes.with(routes.of(group), inDoubt(group));
        routes = state.isReconciled() ? doubted.with(state.owned.of(Ranges.IN), group) : doubted;
        boolean moving = (state.role == Role.SOURCE || state.role == Role.TARGET) && ShardIds.isShard(state.peer);
        return hash -> state.serves(hash, state.repairs)
                ? group
                : moving && hash >= state.low && hash < state.high ? state.peer : ShardIds.MAP_GROUP;
    }

    synchronized void doubt(long group) {
        repairs.remove(group);
        routes = routes.with(routes.of(group), inDoubt(group));
    }

    public static final class KeyLost extends RuntimeException {
        private static final long serialVersionUID = 1;

        KeyLost() {
            super(null, null, false, false);
        }
    }
}
