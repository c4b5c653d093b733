package io.flotilla.shards.repair;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.flotilla.GroupState;
import io.flotilla.NodeHost;
import io.flotilla.ReplicaRole;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.shards.client.ShardCalls;
import io.flotilla.shards.format.Failures;
import io.flotilla.shards.format.ShardIds;
import io.flotilla.shards.format.ShardMap;
import io.flotilla.shards.format.ShardState;
import io.flotilla.shards.format.Survivors;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The groups that exist, according to the registry and the hosts. A host that is down and is being removed counts as
 * lost, with all its replicas.
 *
 * @param groups the registry
 * @param repairs the registry's repair count
 * @param hosted the groups of which a host has reported a replica, running or stopped
 * @param unstarted those that have committed nothing, and have too few replicas to elect a leader
 * @param upHosts the hosts that have reported
 * @param missingHosts the hosts that may have further replicas
 * @param hasLostHost whether any host counts as lost
 */
record Census(
        Map<Long, GroupState> groups,
        int repairs,
        Set<Long> hosted,
        Set<Long> unstarted,
        List<String> upHosts,
        List<String> missingHosts,
        boolean hasLostHost) {
    /** The registry is read first, so each group that it calls active had replicas before the hosts were asked. */
    static CompletableFuture<Census> take(NodeHost host, ShardCalls calls) {
        Registry registry = new Registry(host, calls);
        return registry.repairs()
                .thenCompose(repairs -> host.hooks()
                        .listAll(calls.timeout())
                        .thenCompose(groups -> host.placement()
                                .observe(calls.timeout())
                                .thenApply(view -> of(groups, repairs, view, host)))
                        .thenCompose(census -> registry.repairs()
                                .thenCompose(
                                        now -> now.equals(repairs) ? completedFuture(census) : take(host, calls))));
    }

    /** Whether the map or the registry was repaired since the last reconciliation. */
    boolean followsRepair(ShardMap map) {
        return map.repairs != map.reconciledRepairs || repairs != map.reconciledRegistryRepairs;
    }

    /**
     * Throws until the registry has caught up with the hosts, which it does by itself. After a repair, it may lack a
     * group that has keys, or call it failed.
     */
    void requireRecorded(ShardMap map) {
        for (long group : hosted) {
            GroupState state = groups.get(group);
            if (ShardIds.isShard(group)
                    && (state == null || (state == GroupState.FAILED && map.needsSurvivors() && hasStarted(group)))) {
                throw Failures.retryLater("the registry has not found group " + group
                        + " active yet; repair that group if it has lost its quorum");
            }
        }
    }

    /** Throws unless all hosts have reported their replicas, or are lost. */
    void requireAllHosts(String whatTheyMayHave) {
        if (!missingHosts.isEmpty()) {
            throw Failures.retryLater("host " + missingHosts.get(0) + " may have " + whatTheyMayHave
                    + "; start it, or remove it if it is lost");
        }
    }

    /** Throws until the survivors are named, and each has reported its replicas. */
    void requireSurvivors(Survivors survivors) {
        if (survivors.hostIds().isEmpty()) {
            throw Failures.retryLater("the repaired metadata group may have forgotten servers;"
                    + " name all that have kept their data with flotilla shards --survivors");
        }
        for (String id : survivors.hostIds()) {
            if (!upHosts.contains(id)) {
                throw Failures.retryLater("survivor " + id + " is down, or is not in the cluster's configuration;"
                        + " start it, or name the survivors again with flotilla shards --survivors");
            }
        }
    }

    /** The groups with keys that may have replicas that serve, or whose creation is under way. */
    List<Long> liveShards() {
        return groups.keySet().stream()
                .filter(ShardIds::isShard)
                .filter(id -> groups.get(id) != GroupState.DESTROYED && groups.get(id) != GroupState.FAILED)
                .toList();
    }

    List<Long> failedShards() {
        return groups.keySet().stream()
                .filter(id -> ShardIds.isShard(id) && groups.get(id) == GroupState.FAILED)
                .toList();
    }

    /** The destroyed groups of which a host still has a replica. */
    List<Long> undeletedShards() {
        return hosted.stream()
                .filter(id -> ShardIds.isShard(id) && groups.get(id) == GroupState.DESTROYED)
                .toList();
    }

    /**
     * Reads the state of one of the {@link #liveShards}, and first awaits its creation if necessary.
     *
     * @return empty if the group has lost all its replicas, or the hosts on which it was being created. The hosts
     *     report at different times, and could miss a replica that moves, so the group must also fail to answer
     */
    CompletableFuture<Optional<ShardState>> read(long group, NodeHost host, ShardCalls calls) {
        boolean active = groups.get(group) == GroupState.ACTIVE;
        boolean mayBeLost = active ? !hosted.contains(group) : hasLostHost && !hasStarted(group);
        CompletableFuture<?> created =
                active ? completedFuture(group) : host.groups().create(group, calls.timeout());
        return created.thenCompose(any -> calls.state(group))
                .thenApply(Optional::of)
                .exceptionallyCompose(failure -> {
                    if (!mayBeLost || !Failures.isUnanswered(failure)) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    requireAllHosts("the last replica of group " + group);
                    return completedFuture(Optional.empty());
                });
    }

    private boolean hasStarted(long group) {
        return hosted.contains(group) && !unstarted.contains(group);
    }

    private static Census of(Map<Long, GroupState> groups, int repairs, ClusterView view, NodeHost host) {
        Set<Long> hosted = new TreeSet<>();
        view.hosts().values().forEach(each -> hosted.addAll(each.stoppedGroups()));
        Set<Long> unstarted = new TreeSet<>();
        view.groups().stream().filter(Census::isUnstarted).forEach(group -> unstarted.add(group.groupId()));
        unstarted.removeAll(hosted); // a stopped replica reports nothing
        view.groups().forEach(group -> hosted.add(group.groupId()));
        PlacementConfig config = host.placement().cached();
        if (config == null) {
            throw Failures.retryLater("this host does not know the other hosts yet");
        }
        Set<String> missing = new TreeSet<>(config.hosts().keySet()); // it may be newer than the view
        missing.addAll(view.hosts().keySet());
        missing.removeIf(id -> hasReportedAll(view.hosts().get(id)));
        boolean hasLostHost = missing.removeIf(id -> isLost(id, view, config));
        List<String> up = view.hosts().keySet().stream()
                .filter(id -> hasReportedAll(view.hosts().get(id)))
                .sorted()
                .toList();
        return new Census(groups, repairs, hosted, unstarted, up, List.copyOf(missing), hasLostHost);
    }

    private static boolean isUnstarted(ClusterView.Group group) {
        long running = group.replicas().stream()
                .filter(replica -> replica.state() != null && replica.state() != ReplicaRole.REMOVED)
                .count();
        return group.commitIndex() <= 1 && 2 * running <= group.replicas().size();
    }

    private static boolean hasReportedAll(ClusterView.@Nullable Host report) {
        return report != null && report.up() && report.stoppedGroups().size() < ClusterView.Host.MAX_STOPPED_GROUPS;
    }

    private static boolean isLost(String hostId, ClusterView view, PlacementConfig config) {
        PlacementConfig.Host entry = config.hosts().get(hostId);
        ClusterView.Host report = view.hosts().get(hostId);
        return entry != null && entry.leaving() && report != null && !report.up();
    }
}
