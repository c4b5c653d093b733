package io.flotilla.example.kv.node;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.RepairPlan;
import io.flotilla.Routing;
import io.flotilla.StoppedHost;
import io.flotilla.config.NodeHostConfig;
import io.flotilla.example.kv.api.Failure;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.RepairRecord;
import io.flotilla.example.kv.store.KvStoreException;
import io.flotilla.example.kv.store.RaiseRevisions;
import io.flotilla.spi.LogDbFactory;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits {@link RaiseRevisions} in the groups that {@code repair} has marked. Other nodes forward writes to a leader
 * as soon as they reach it, so this runs on a host without a network, before the node's own host opens.
 */
public final class RepairedGroups {
    private static final Logger LOG = LoggerFactory.getLogger(RepairedGroups.class);

    /** The command follows the replay of the log, and reads the whole group. */
    private static final Duration TIMEOUT = Duration.ofHours(1);

    private RepairedGroups() {}

    /** Blocks. After a failure the marker stays, and the node must not start. */
    public static void raiseRevisions(KvConfig config, LogDbFactory logStore) throws IOException, KvStoreException {
        Map<Long, Long> commitIndexes = RepairRecord.read(config.dataDir());
        if (commitIndexes.isEmpty()) {
            return;
        }
        NodeHostConfig isolated = HostWiring.isolatedHost(config, logStore);
        commitIndexes.keySet().retainAll(groupsWithoutOtherMembers(isolated));
        try (GroupMachines machines = new GroupMachines(config);
                NodeHost host = NodeHost.open(isolated)) {
            Map<Long, CompletableFuture<?>> raises = new TreeMap<>();
            for (Map.Entry<Long, Long> each : commitIndexes.entrySet()) {
                RaiseRevisions command = RaiseRevisions.at(Instant.now(), each.getValue());
                raises.put(each.getKey(), raise(host, machines, each.getKey(), command));
            }
            for (Map.Entry<Long, CompletableFuture<?>> each : raises.entrySet()) {
                await(each.getKey(), each.getValue());
            }
        }
        RepairRecord.delete(config.dataDir());
        LOG.info("raised the revisions of {} repaired groups", commitIndexes.size());
    }

    /** A marked group may have been discarded since, or the command may have ended before it repaired the group. */
    private static List<Long> groupsWithoutOtherMembers(NodeHostConfig config) {
        try (StoppedHost host = StoppedHost.open(config)) {
            return host.plans().stream()
                    .filter(plan -> plan.before().all().size() == 1)
                    .map(RepairPlan::groupId)
                    .toList();
        }
    }

    private static CompletableFuture<?> raise(NodeHost host, GroupMachines machines, long group, RaiseRevisions command)
            throws KvStoreException {
        try {
            host.startReplica(group, GroupMachines.factory(machines.store()));
            return host.propose(group, command.encode(), TIMEOUT, Routing.FORWARD);
        } catch (FlotillaException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static void await(long group, CompletableFuture<?> raise) throws KvStoreException {
        try {
            raise.join();
        } catch (CompletionException e) {
            throw new KvStoreException(
                    "the revisions of the repaired group " + group + " cannot be raised: "
                            + Failure.unwrap(e).getMessage() + "; fix the cause and start again, or restore a backup",
                    e);
        }
    }
}
