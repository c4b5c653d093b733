package io.flotilla.shards;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.NodeHost;
import io.flotilla.shards.ShardState.Role;
import java.util.concurrent.CompletableFuture;

/**
 * The leader task of a group with partitions. It hands over the rows of a move, and asks for a reconciliation after a
 * repair. It keeps no state, so a former leader's round may overlap it.
 */
record SourceDriver(NodeHost host, ShardCalls calls, ShardLimits limits, long group) {
    private static final long RECONCILE_POLL_MS = 500;

    /** Returns the pause until the next round. */
    CompletableFuture<Long> round() {
        return calls.state(group).thenCompose(source -> {
            if (!source.isReconciled()) {
                return requestReconciliation().thenApply(any -> RECONCILE_POLL_MS);
            } else if (source.role != Role.SOURCE || source.purged == source.high) {
                return completedFuture(LeaderTask.IDLE);
            } else if (source.purged < source.dropped) {
                return drop(source).thenApply(any -> 0L);
            }
            // The target must answer first, so that no key stops being served while it is down.
            return calls.state(source.peer)
                    .thenApply(target -> requireTarget(source, target))
                    .thenCompose(target -> source.dropped < source.given ? copy(source, target) : give(source, target))
                    .thenApply(any -> 0L);
        });
    }

    /** The map is read first, so that a reconciliation that finishes meanwhile is not repeated. */
    private CompletableFuture<ShardMap> requestReconciliation() {
        return calls.map()
                .thenCompose(map -> calls.state(group)
                        .thenCompose(state -> state.isReconciled() || map.needsReconciliation()
                                ? completedFuture(map)
                                : calls.change(map, next -> next.reconciling = true)));
    }

    private CompletableFuture<ShardState> give(ShardState source, ShardState target) {
        int version = host.info(group).membership().features().applicationVersion();
        CompletableFuture<?> required =
                version == 0 ? completedFuture(0) : host.groups().requireVersion(source.peer, version, calls.timeout());
        Step give = new Step.Give(source.move, source.given, limits.pageBytes(), limits.partitionBytes(), version);
        return required.thenCompose(any -> calls.step(group, give.encode()))
                .thenCompose(given -> given.isIn(source.move, Role.SOURCE) && given.dropped < given.given
                        ? copy(given, target)
                        : completedFuture(given));
    }

    private CompletableFuture<ShardState> copy(ShardState source, ShardState target) {
        if (target.taken >= source.given) {
            return drop(source);
        }
        byte[] page = new Wire.Writer(Envelope.PAGE)
                .number(source.move)
                .number(target.taken)
                .number(target.takenBytes)
                .number(limits.pageBytes())
                .toBytes();
        return calls.query(group, page)
                .thenCompose(take -> calls.step(source.peer, take))
                .thenCompose(next -> copy(source, requireTarget(source, next)));
    }

    private CompletableFuture<ShardState> drop(ShardState source) {
        return calls.step(group, new Step.Drop(source.move, source.given).encode());
    }

    private static ShardState requireTarget(ShardState source, ShardState target) {
        if (!target.isIn(source.move, Role.TARGET)) {
            throw ShardCalls.waiting("group " + source.peer + " waits for a reconciliation");
        }
        return target;
    }
}
