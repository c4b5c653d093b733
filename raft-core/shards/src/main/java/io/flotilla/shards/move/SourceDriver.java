package io.flotilla.shards.move;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import io.flotilla.shards.ShardScheduler;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.Opcode;
import io.flotilla.shards.format.ShardLimits;
import io.flotilla.shards.format.ShardMap;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.ShardState.Role;
import io.flotilla.shards.format.Wire;
import io.flotilla.shards.machine.Step;
import io.flotilla.shards.repair.Adoption;
import java.util.concurrent.CompletableFuture;

/**
 * The leader task of a group with partitions. It hands over the rows of a move, asks for a reconciliation after a
 * repair, and ends the holds of silent backups. It keeps only hints, so a former leader's round may overlap it.
 */
public record SourceDriver(
        NodeHost host,
        ShardCalls calls,
        ShardLimits limits,
        long group,
        ShardScheduler scheduler,
        CapacityCheck room,
        StepSize pace,
        Adoption adoption,
        HoldExpiry holds) {
    private static final long RECONCILE_POLL_MS = 500;

    /** Returns the pause until the next round. */
    public CompletableFuture<Long> round() {
        long startMs = scheduler.nowMs();
        return calls.state(group).thenCompose(source -> {
            if (!source.isReconciled()) {
                return requestReconciliation().thenApply(any -> RECONCILE_POLL_MS);
            }
            long pauseMs = holds.endExpired(calls, group, source);
            if (source.role != Role.SOURCE || source.purged == source.high) {
                return completedFuture(pauseMs);
            } else if (source.purged < source.dropped) {
                return drop(source).thenApply(any -> 0L);
            }
            return step(source, scheduler.nowMs() - startMs)
                    .whenComplete((state, failure) -> {
                        if (failure != null) {
                            pace.onFailure();
                        }
                    })
                    .thenApply(any -> 0L);
        });
    }

    /**
     * The target must answer and have room first, so that no key stops being served while it is down or full. What was
     * given is copied in any case.
     */
    private CompletableFuture<ShardState> step(ShardState source, long sourceReadMs) {
        long startMs = scheduler.nowMs();
        CompletableFuture<ShardState> answered = calls.state(source.peer).thenApply(target -> {
            // A read takes one round trip on its leader, and another to reach that.
            pace.onRoundTrip(source.move, Math.max(sourceReadMs, (scheduler.nowMs() - startMs) / 2));
            return requireTarget(source, target);
        });
        if (source.dropped < source.given) {
            return answered.thenCompose(target -> copy(source, target)).thenCompose(any -> drop(source));
        }
        int version = host.info(group).membership().features().applicationVersion();
        CompletableFuture<?> spare = requireRoom(source.peer);
        return answered.thenCompose(target -> requireFeatures(source, target))
                .thenCompose(target -> requireFormat3(source, target))
                .thenCompose(target -> requireLaterFormat(source, target))
                .thenCompose(target -> requireRecording(source, target))
                .thenCompose(target -> requireVersion(source.peer, version)
                        .thenCompose(any -> spare)
                        .thenCompose(any -> give(source, target, version)));
    }

    private CompletableFuture<ShardState> requireFeatures(ShardState source, ShardState target) {
        return !source.hasFeatures() || target.hasFeatures()
                ? completedFuture(target)
                : Adoption.enable(host, calls, source.peer, source.featuresVersion)
                        .thenApply(enabled -> requireTarget(source, enabled));
    }

    private CompletableFuture<ShardState> requireFormat3(ShardState source, ShardState target) {
        return !source.isFormat3() || target.isFormat3()
                ? completedFuture(target)
                : adoption.upgrade(host, calls, source.peer, target, source.history)
                        .thenApply(upgraded -> requireTarget(source, upgraded));
    }

    private CompletableFuture<ShardState> requireLaterFormat(ShardState source, ShardState target) {
        return target.laterFormat >= source.laterFormat
                ? completedFuture(target)
                : Adoption.raiseFormat(host, calls, source.peer, source.laterFormat)
                        .thenApply(raised -> requireTarget(source, raised));
    }

    private CompletableFuture<ShardState> requireRecording(ShardState source, ShardState target) {
        return !source.recordsCalls || target.recordsCalls
                ? completedFuture(target)
                : Adoption.recordCalls(calls, source.peer).thenApply(changed -> requireTarget(source, changed));
    }

    private CompletableFuture<?> requireVersion(long target, int version) {
        return version == 0 ? completedFuture(0) : host.groups().requireVersion(target, version, calls.timeout());
    }

    /** A group without rows needs none, so a new cluster gets its first groups on any disk. */
    private CompletableFuture<?> requireRoom(long target) {
        return room.forRows(host, group, target, stepBytes(), calls.timeout())
                .thenCompose(shortage -> shortage.isEmpty()
                        ? completedFuture(true)
                        : calls.report(group).thenApply(report -> {
                            if (report.bytes() > 0) {
                                throw Failures.retryLater(shortage);
                            }
                            return true;
                        }));
    }

    private int stepBytes() {
        return pace.pages() * limits.pageBytes();
    }

    /** The map is read first, so that a reconciliation that finishes meanwhile is not repeated. */
    private CompletableFuture<ShardMap> requestReconciliation() {
        return calls.map()
                .thenCompose(map -> calls.state(group)
                        .thenCompose(state -> state.isReconciled() || map.needsReconciliation()
                                ? completedFuture(map)
                                : calls.change(map, next -> next.reconciling = true)));
    }

    private CompletableFuture<ShardState> give(ShardState source, ShardState target, int version) {
        long startMs = scheduler.nowMs();
        Step give = new Step.Give(
                source.move, source.given, stepBytes(), limits.partitionBytes(), version, target.format());
        return calls.step(group, give.encode())
                .thenCompose(given -> given.isIn(source.move, Role.SOURCE) && given.dropped < given.given
                        ? copy(given, target).thenCompose(taken -> {
                            pace.onStep(scheduler.nowMs() - startMs);
                            return drop(given);
                        })
                        : completedFuture(given));
    }

    /**
     * Completes once the target has all given rows. They are read at once, because a read from an offset must pass all
     * rows before it. The read is local, so its answer has no limit. It needs no quorum: given rows never change, and
     * a replica that lacks the GIVE refuses.
     */
    private CompletableFuture<ShardState> copy(ShardState source, ShardState target) {
        if (target.taken >= source.given) {
            return completedFuture(target);
        }
        byte[] query = Opcode.PAGE
                .writer()
                .number(source.move)
                .number(target.taken)
                .number(0)
                .number(Integer.MAX_VALUE)
                .toBytes();
        return host.reads().atIndex(group, 1, query, calls.timeout()).thenCompose(answer -> {
            Wire.Reader in = new Wire.Reader(ShardCalls.open(group, (byte[]) answer));
            return send(source, target, (Step.Take) Step.decode(in.unsignedByte(), in));
        });
    }

    /** Sends a step's pages without waiting in between. One that overtakes another does nothing, and is sent again. */
    private CompletableFuture<ShardState> send(ShardState source, ShardState target, Step.Take rows) {
        if (target.taken >= source.given) {
            return completedFuture(target);
        }
        CompletableFuture<ShardState> furthest = completedFuture(target);
        for (Step.Take page : rows.split((int) target.takenBytes, limits.pageBytes(), pace.pages())) {
            furthest = furthest.thenCombine(
                    calls.step(source.peer, page.encode()),
                    (best, next) -> isAhead(requireTarget(source, next), best) ? next : best);
        }
        return furthest.thenCompose(next -> {
            if (!isAhead(next, target)) {
                throw Failures.retryLater("group " + source.peer + " has not taken the rows that it was sent");
            }
            return send(source, next, rows);
        });
    }

    private static boolean isAhead(ShardState target, ShardState other) {
        return target.taken != other.taken ? target.taken > other.taken : target.takenBytes > other.takenBytes;
    }

    private CompletableFuture<ShardState> drop(ShardState source) {
        return calls.step(group, new Step.Drop(source.move, source.given).encode());
    }

    private static ShardState requireTarget(ShardState source, ShardState target) {
        if (!target.isIn(source.move, Role.TARGET)) {
            throw Failures.retryLater("group " + source.peer + " waits for a reconciliation");
        }
        return target;
    }
}
