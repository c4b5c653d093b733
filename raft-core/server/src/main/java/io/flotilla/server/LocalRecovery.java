package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.RecordedReplica;
import io.flotilla.RepairPlan;
import io.flotilla.StoppedHost;
import io.flotilla.placement.Placement;
import io.flotilla.server.ServerRecord.LogEnd;
import io.flotilla.server.ServerRecord.Recovery;
import io.flotilla.server.ServerRecord.StoredPlan;
import io.flotilla.server.ServerRecord.Tombstones;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out this server's stored part of a {@link RecoveryPlan}. No log changes before the server starts, so until
 * then a new plan has the same choices. Every step can be repeated after a crash. Methods block.
 */
record LocalRecovery(NodeHost host, ServerIdentity identity) {
    private static final Logger LOG = LoggerFactory.getLogger(LocalRecovery.class);
    private static final Duration ASK = Duration.ofSeconds(2);
    private static final int GROUPS_AT_ONCE = 1_024;

    /** Repairs the chosen replicas, and stores and returns the record without them. */
    static ServerRecord repair(StoppedHost stopped, ServerRecord record, ServerSettings settings) {
        Recovery part = record.recovery();
        if (part == null) {
            return record;
        }
        List<RepairPlan> due = new ArrayList<>();
        Map<Long, LogEnd> discards = new TreeMap<>();
        for (RepairPlan log : stopped.plans()) {
            LogEnd planned = part.repairs().get(log.groupId());
            if (planned != null && !isAlone(log)) {
                if (!planned.equals(LogEnd.of(log))) {
                    throw new FlotillaException.BadDirectory(
                            "the log of group " + log.groupId()
                                    + " has changed since flotilla recover; stop all survivors, and inspect and recover them again",
                            null);
                }
                due.add(log);
            }
            // A copy that the operator has since repaired is no longer the one that the plan gave up.
            if (LogEnd.of(log).equals(part.discards().get(log.groupId()))) {
                discards.put(log.groupId(), LogEnd.of(log));
            }
        }
        if (record.hasUnstartedPlan()) {
            Tombstones changes =
                    record.plan() == null ? Tombstones.NONE : record.plan().tombstones();
            // No withdrawal may follow a partial repair.
            record.withPlan(new StoredPlan(part.survivors(), null, changes)).write(settings);
            stopped.parts().records().forgetDestruction(changes.revived());
            stopped.parts().records().forgetGroups(changes.forgotten());
            stopped.parts()
                    .records()
                    .abandon(changes.abandoned().stream()
                            .filter(discards::containsKey)
                            .toList());
            stopped.parts().records().markDestroyed(changes.abandoned());
            // The other discarded copies wait for a leader, but these groups never get one.
            for (long group : changes.abandoned()) {
                if (discards.remove(group) != null) {
                    stopped.discard(group);
                }
            }
        }
        ClusterId cluster = Objects.requireNonNull(record.clusterId());
        due.forEach(log -> stopped.parts().repairs().repair(log, cluster.generation()));
        if (part.disabled() != null) {
            // The plan counts no vote of those servers: each of their copies is repaired by now, or stays stopped.
            stopped.parts().records().forgetPositions(part.disabled());
            stopped.parts().repairs().reenable(discards.keySet());
        }
        LOG.info(
                "recovery to cluster {}: repaired {} groups; {} copies wait to be replaced",
                record.cluster(),
                due.size(),
                discards.size());
        ServerRecord started = record.withRecovery(part.started(discards, part.survivors()));
        return (record.hasUnstartedPlan()
                        ? started.withPlan(new StoredPlan(part.survivors(), null, Tombstones.NONE))
                        : started)
                .write(settings);
    }

    /** Whether a log that the plan repairs has changed since, as after an interrupted start of release 0.9. */
    static boolean hasChangedLogs(StoppedHost stopped, ServerRecord record) {
        Map<Long, LogEnd> repairs = Objects.requireNonNull(record.recovery()).repairs();
        return stopped.plans().stream()
                .anyMatch(log ->
                        repairs.containsKey(log.groupId()) && !LogEnd.of(log).equals(repairs.get(log.groupId())));
    }

    static boolean isAlone(RepairPlan log) {
        return log.before().members().keySet().equals(Set.of(log.replicaId()));
    }

    /**
     * Deletes each superseded copy whose group has a leader with a verified state. That leader has the chosen log,
     * because this server reaches only servers with the same plan, on which all other copies are stopped.
     */
    void discardSuperseded() {
        Recovery part = identity.record().recovery();
        if (part == null || part.discards().isEmpty()) {
            return;
        }
        Map<Long, LogEnd> rest = new ConcurrentSkipListMap<>(part.discards());
        rest.keySet()
                .retainAll(host.groups().recorded().stream()
                        .filter(replica -> identity.record().isSuperseded(replica.groupId(), replica.replicaId()))
                        .map(RecordedReplica::groupId)
                        .collect(Collectors.toSet()));
        Queue<CompletableFuture<?>> running = new ArrayDeque<>();
        for (long group : List.copyOf(rest.keySet())) {
            if (running.size() == GROUPS_AT_ONCE) {
                Await.get(running.remove());
            }
            running.add(discardIfReplaced(group).thenAccept(gone -> {
                if (gone) {
                    rest.remove(group);
                }
            }));
        }
        running.forEach(Await::get);
        store(part.started(rest, part.survivors()));
    }

    /**
     * Passes on the survivors once. They hold only for the plan's repair of the metadata group, not for a later one.
     */
    void announceSurvivors(Consumer<List<String>> extensions) {
        Recovery part = identity.record().recovery();
        if (part != null && !part.survivors().isEmpty()) {
            if (Await.get(host.groups().findLeader(Placement.METADATA_GROUP, ASK))
                            .repairCount()
                    <= part.metadataRepairs()) {
                extensions.accept(part.survivors());
            }
            store(part.started(part.discards(), List.of()));
        }
    }

    /** What the recovery waits for; empty for nothing. Does not block. */
    List<Problem> problems() {
        Recovery part = identity.record().recovery();
        return part == null || part.discards().isEmpty()
                ? List.of()
                : List.of(
                        Problem.of(
                                ProblemKind.RECOVERY_PENDING,
                                part.discards().size()
                                        + " copies stay stopped until their repaired groups are verified; run flotilla"
                                        + " recover on all survivors, and start them. If one is lost or has a damaged state, inspect and recover again"));
    }

    private CompletableFuture<Boolean> discardIfReplaced(long group) {
        return host.groups()
                .findLeader(group, ASK)
                .thenCompose(leader -> host.hooks().verifyState(group, leader.hostId(), ASK))
                .exceptionallyCompose(
                        silent -> host.groups().state(group, ASK).thenApply(state -> state == GroupState.DESTROYED))
                .thenCompose(replaced -> replaced
                        ? host.groups().deleteReplica(group).thenApply(any -> true)
                        : CompletableFuture.completedFuture(false))
                .exceptionally(later -> false);
    }

    private void store(Recovery rest) {
        identity.update(record -> record.withRecovery(rest));
    }
}
