package io.flotilla.sim.fleet;

import io.flotilla.GroupInfo;
import io.flotilla.model.ReplicaKey;
import io.flotilla.sim.check.Invariant;
import io.flotilla.spi.LogDb;
import io.flotilla.spi.LogSize;
import io.flotilla.statemachine.StateMachineKind;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Checks the log budget against the contents of the log stores, once faults have ended. */
final class LogBound {
    /** The lowered limit on the log blocks of a host, if each command takes one block. */
    static final long SMALL_BLOCKS = 300;

    /** Covers the longest backoff after failed snapshots. */
    private static final long SETTLE_MS = 330_000;

    private LogBound() {}

    /** Blocks until every running host is within its budget. */
    static void await(Cluster cluster) {
        if (cluster.settings.retainLogBytes() > 0) {
            return; // retained log comes on top of the budget
        }
        long deadlineMs = cluster.nowMs() + SETTLE_MS;
        for (FleetHost host : cluster.hosts) {
            while (excess(cluster, host) != null) {
                cluster.require(
                        cluster.nowMs() < deadlineMs,
                        Invariant.BOUNDED,
                        () -> host + " keeps " + excess(cluster, host) + ", beyond its log budget: "
                                + host.runningNode().info().logBudget());
                cluster.stage.runFor(1000);
            }
        }
    }

    /** Returns the size of the applied log if it exceeds the budget; otherwise null. */
    private static @Nullable LogSize excess(Cluster cluster, FleetHost host) {
        LogDb store = host.store;
        if (store == null || !host.isUp()) {
            return null;
        }
        long bytes = 0;
        long blocks = 0;
        for (GroupInfo info : host.runningNode().info().groups()) {
            GroupModel group = cluster.group(info.groupId());
            // An on-disk state machine cannot cover the entries after its last command.
            long last = group.kind == StateMachineKind.ON_DISK
                    ? Math.min(info.appliedIndex(), group.history.latest().index())
                    : info.appliedIndex();
            LogSize size = Objects.requireNonNull(store.sizeOf(new ReplicaKey(info.groupId(), info.replicaId()), last));
            bytes += size.bytes();
            blocks += size.blocks();
        }
        long budget = cluster.settings.engine().logBudgetBytes();
        if (budget > 0 && host.runningNode().info().counters().getOrDefault("log_bytes", 0L) > 2 * budget) {
            cluster.reach("log budget checked");
        }
        return (budget > 0 && bytes > budget)
                        || blocks > cluster.settings.limits().logBlocks()
                ? new LogSize(bytes, blocks)
                : null;
    }
}
