package io.flotilla.shards.client;

import static io.flotilla.shards.format.Failures.checked;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.FlotillaException;
import io.flotilla.GroupCaller;
import io.flotilla.Outcome;
import io.flotilla.Routing;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.ShardStatus;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.Report;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.format.ShardMap;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Survivors;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The operator's calls. {@code Shards} documents each of them. Thread safe, and no method blocks.
 *
 * @param cluster null for {@code InMemoryShards}
 */
public record ShardAdmin(@Nullable GroupCaller cluster, ShardScheduler scheduler) {
    public CompletableFuture<ShardStatus> resize(int groups, Duration timeout) {
        return checked(() -> {
            Poll poll = Poll.within(scheduler, timeout);
            return startResize(groups, timeout).thenCompose(started -> afterChange(awaitSettled(poll, groups)));
        });
    }

    public CompletableFuture<@Nullable Void> startResize(int groups, Duration timeout) {
        return checked(() -> {
            ShardLimits.requireWithin("the number of groups", groups, ShardLimits.MAX_GROUPS);
            Poll poll = Poll.within(scheduler, timeout);
            byte[] command = Opcode.RESIZE.writer().number(groups).toBytes();
            return poll.until(Outcome.NOT_APPLIED, attempt -> new ShardCalls(caller(), attempt).map())
                    .thenCompose(map -> caller().sessions().propose(ShardIds.MAP_GROUP, command, poll.left()))
                    .thenAccept(ShardCalls::mapOf);
        });
    }

    public CompletableFuture<ShardStatus> status(Duration timeout) {
        return checked(() -> {
            Poll poll = Poll.within(scheduler, timeout);
            return poll.until(
                            Outcome.NOT_APPLIED,
                            attempt -> new ShardCalls(caller(), attempt).report(ShardIds.MAP_GROUP))
                    .thenCompose(map -> poll.until(
                            Outcome.NOT_APPLIED, attempt -> StatusReader.read(new ShardCalls(caller(), attempt), map)));
        });
    }

    public CompletableFuture<ShardStatus> reconcile(Duration timeout) {
        return checked(() -> reconcileWith(Poll.within(scheduler, timeout), Opcode.RECONCILE.toBytes()));
    }

    public CompletableFuture<ShardStatus> confirmSurvivors(Collection<String> hostIds, Duration timeout) {
        return checked(() -> {
            List<String> named = Survivors.requireValid(hostIds);
            Poll poll = Poll.within(scheduler, timeout);
            // The names hold for one repair, so the map's leader must notice that repair first.
            return proposeToMap(poll, Survivors.unnamed(0).command())
                    .thenCompose(any -> poll.until(
                            Outcome.NOT_APPLIED, attempt -> readReconciled(attempt, ShardMap::needsSurvivors)))
                    .thenApply(report -> new Survivors(
                            ShardMap.decode(report.state()).survivors.repairs(), named))
                    .thenCompose(survivors -> reconcileWith(poll, survivors.command()));
        });
    }

    public CompletableFuture<ShardStatus> acceptLoss(List<ShardStatus.Range> lost, Duration timeout) {
        List<ShardStatus.Range> seen = List.copyOf(lost);
        return checked(() -> {
            Poll poll = Poll.within(scheduler, timeout);
            return poll.until(
                            Outcome.UNKNOWN,
                            attempt -> new ShardCalls(caller(), attempt).map().thenCompose(map -> {
                                if (map.needsReconciliation()) {
                                    throw Failures.retryLater(
                                            "the groups are being reconciled, which needs all of them");
                                } else if (map.lost().isEmpty()) {
                                    return CompletableFuture.completedFuture(map);
                                } else if (!map.lost().equals(seen)) {
                                    throw new FlotillaException.InvalidRequest("the lost ranges are now " + map.lost()
                                            + ", not " + seen + "; read the status again");
                                }
                                byte[] command = Opcode.ACCEPT_LOSS
                                        .writer()
                                        .number(map.number)
                                        .toBytes();
                                return caller().propose(ShardIds.MAP_GROUP, command, attempt, Routing.FORWARD)
                                        .thenCompose(any -> CompletableFuture.failedFuture(
                                                Failures.retryLater("the ranges are not in service yet")));
                            }))
                    .thenCompose(map -> afterChange(status(poll.left())));
        });
    }

    public CompletableFuture<ShardStatus> acknowledgeRepair(Duration timeout) {
        return checked(() -> {
            Poll poll = Poll.within(scheduler, timeout);
            return poll.until(Outcome.NOT_APPLIED, attempt -> new ShardCalls(caller(), attempt).map())
                    .thenCompose(map -> CompletableFuture.allOf(map.groups.stream()
                            .map(group -> poll.until(
                                    Outcome.UNKNOWN, attempt -> acknowledge(new ShardCalls(caller(), attempt), group)))
                            .toArray(CompletableFuture<?>[]::new)))
                    .thenCompose(any -> afterChange(status(poll.left())));
        });
    }

    private static CompletableFuture<ShardState> acknowledge(ShardCalls calls, long group) {
        return calls.state(group)
                .thenCompose(state -> !state.inDoubt
                        ? completedFuture(state)
                        : calls.step(
                                group,
                                Opcode.ACKNOWLEDGE.writer().number(state.move).toBytes()));
    }

    private CompletableFuture<ShardMap> proposeToMap(Poll poll, byte[] command) {
        return poll.until(
                        Outcome.UNKNOWN,
                        attempt -> caller().propose(ShardIds.MAP_GROUP, command, attempt, Routing.FORWARD))
                .thenApply(ShardCalls::mapOf);
    }

    private CompletableFuture<ShardStatus> reconcileWith(Poll poll, byte[] command) {
        return proposeToMap(poll, command)
                .thenCompose(any -> afterChange(poll.until(
                        Outcome.APPLIED,
                        attempt -> readReconciled(attempt, map -> false)
                                .thenCompose(report -> StatusReader.read(new ShardCalls(caller(), attempt), report)))));
    }

    /** Fails during a reconciliation, unless that {@code needsCaller}. */
    private CompletableFuture<Report> readReconciled(Duration timeout, Predicate<ShardMap> needsCaller) {
        return new ShardCalls(caller(), timeout).report(ShardIds.MAP_GROUP).thenApply(report -> {
            ShardMap map = ShardMap.decode(report.state());
            if (map.needsReconciliation() && !needsCaller.test(map)) {
                throw Failures.retryLater("the groups are being reconciled, which needs all of them"
                        + (report.obstacle().isEmpty() ? "" : ": " + report.obstacle()));
            }
            return report;
        });
    }

    private CompletableFuture<ShardStatus> awaitSettled(Poll poll, int groups) {
        return poll.until(
                Outcome.APPLIED,
                attempt -> new ShardCalls(caller(), attempt)
                        .report(ShardIds.MAP_GROUP)
                        .thenCompose(report -> {
                            ShardMap map = ShardMap.decode(report.state());
                            if (map.wanted != groups) {
                                throw new FlotillaException.MembershipChanged(
                                        Outcome.APPLIED,
                                        "a resize to " + map.wanted + " groups has replaced the one to " + groups);
                            } else if (!map.isSettled()) {
                                throw Failures.retryLater(
                                        "the resize to " + groups + " groups continues; the status says how far it is");
                            }
                            return StatusReader.read(new ShardCalls(caller(), attempt), report);
                        }));
    }

    /** Gives the outcome {@code APPLIED} to the failure of a read that follows a change. */
    private static <T> CompletableFuture<T> afterChange(CompletableFuture<T> read) {
        return read.exceptionally(failure -> {
            Throwable cause = Failures.cause(failure);
            if (cause instanceof FlotillaException known && known.outcome() == Outcome.APPLIED) {
                throw known;
            }
            String message = "the change is recorded, but its status is not known: " + Failures.describe(cause);
            if (cause instanceof FlotillaException.Stopped) {
                throw new FlotillaException.Stopped(Outcome.APPLIED, message);
            } else if (cause instanceof FlotillaException.DeadlineExceeded) {
                throw new FlotillaException.DeadlineExceeded(Outcome.APPLIED, message);
            }
            throw new FlotillaException.Unavailable(Outcome.APPLIED, message, cause);
        });
    }

    private GroupCaller caller() {
        if (cluster == null) {
            throw new FlotillaException.Unsupported("InMemoryShards has no groups; test this call on servers");
        }
        return cluster;
    }
}
