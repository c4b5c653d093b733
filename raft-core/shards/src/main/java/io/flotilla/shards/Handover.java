package io.flotilla.shards;

import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.placement.Placement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Moves a leader task to another host if it cannot work on this one. A host fails all calls to a group whose local
 * replica is quarantined, even if that group has a quorum. Rounds of the task run one at a time.
 */
final class Handover {
    private final long group;
    private final ShardScheduler scheduler;
    private final Duration wait;
    private @Nullable Long failingSinceMs;
    private int attempts;

    /** @param wait how long rounds must fail first, so that a fault on all hosts does not cause constant elections */
    Handover(long group, ShardScheduler scheduler, Duration wait) {
        this.group = group;
        this.scheduler = scheduler;
        this.wait = wait;
    }

    /** Returns the result of the round. */
    CompletableFuture<Long> watch(NodeHost host, CompletableFuture<Long> round) {
        return round.whenComplete((pauseMs, failure) -> {
            if (failure == null || !(ShardCalls.cause(failure) instanceof FlotillaException.Unavailable)) {
                failingSinceMs = null;
            } else if (failingSinceMs == null) {
                failingSinceMs = scheduler.nowMs();
            } else if (scheduler.nowMs() - failingSinceMs >= wait.toMillis()) {
                failingSinceMs = null;
                if (host.info().groups().stream().anyMatch(Handover::isNeededAndQuarantined)) {
                    transfer(host);
                }
            }
        });
    }

    private static boolean isNeededAndQuarantined(GroupInfo replica) {
        return (replica.groupId() == Shards.MAP_GROUP
                        || replica.groupId() == Placement.METADATA_GROUP
                        || Shards.isShard(replica.groupId()))
                && replica.replicaRole() == ReplicaRole.QUARANTINED;
    }

    /** Tries the other voters in turn, because one may be down or have the same fault. */
    private void transfer(NodeHost host) {
        GroupInfo own = host.info(group);
        List<Long> others = own.membership().voters().keySet().stream()
                .filter(id -> id != own.replicaId())
                .toList();
        if (own.replicaRole() == ReplicaRole.LEADER && !others.isEmpty()) {
            var unused = host.transferLeadership(group, others.get(Math.floorMod(attempts++, others.size())), wait);
        }
    }
}
