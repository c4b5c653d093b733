package io.flotilla.example.kv.cluster;

import io.flotilla.ConsistencyReport;
import io.flotilla.FlotillaException;
import io.flotilla.HostInfo;
import io.flotilla.NodeHost;
import io.flotilla.example.kv.api.AdminService;
import io.flotilla.example.kv.api.ClusterStatus;
import io.flotilla.example.kv.api.SeedInfo;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.config.SeedRecord;
import io.flotilla.placement.PlacementConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Implements {@link AdminService} on a host. */
public final class ClusterAdmin implements AdminService {
    private static final long FRESH_NS = 500_000_000L;
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(5);

    private final KvConfig settings;
    private final NodeHost host;
    private final ClusterConfig config;
    private final BackupViews backups;
    private final BackupCut cut;
    private final KvMetrics metrics;
    private final Executor executor;
    private final SeedRecord seed;
    /** The last poll, which concurrent requests share. Guarded by {@code this}. */
    private @Nullable CompletableFuture<ClusterState> state;

    private long polledNs;

    public ClusterAdmin(
            KvConfig settings,
            NodeHost host,
            ClusterConfig config,
            BackupViews backups,
            BackupCut cut,
            KvMetrics metrics,
            Executor executor)
            throws IOException {
        this.settings = settings;
        this.host = host;
        this.config = config;
        this.backups = backups;
        this.cut = cut;
        this.metrics = metrics;
        this.executor = executor;
        this.seed = SeedRecord.read(settings.dataDir());
    }

    @Override
    public CompletableFuture<PlacementConfig> config() {
        return config.read();
    }

    @Override
    public CompletableFuture<Plan> configure(PlacementConfig next, boolean dryRun) {
        return config.update(next, dryRun);
    }

    @Override
    public CompletableFuture<ClusterStatus> status() {
        return state().thenApplyAsync(ClusterState::status, executor);
    }

    @Override
    public CompletableFuture<List<ClusterStatus.Group>> groupStates() {
        return state().thenApplyAsync(ClusterState::groups, executor);
    }

    @Override
    public CompletableFuture<Routes> routes() {
        return state().thenApplyAsync(ClusterState::routes, executor);
    }

    private synchronized CompletableFuture<ClusterState> state() {
        if (state == null || (state.isDone() && System.nanoTime() - polledNs > FRESH_NS)) {
            polledNs = System.nanoTime();
            state = host.placement()
                    .observe(NodeCalls.POLL_TIMEOUT)
                    .thenCompose(view -> NodeCalls.reports(host, view)
                            .thenApply(reports -> new ClusterState(
                                    settings,
                                    host.placement().cached(),
                                    view,
                                    reports,
                                    host.addresses(),
                                    connectedNodes())));
        }
        return state;
    }

    private Set<String> connectedNodes() {
        return host.info().connections().entrySet().stream()
                .filter(entry -> entry.getValue().connected())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    @Override
    public CompletableFuture<List<Long>> drain(String hostId, boolean undo) {
        return NodeCalls.DRAIN.call(host.calls(), requireKnown(hostId), undo, DRAIN_TIMEOUT);
    }

    @Override
    public CompletableFuture<@Nullable Void> transfer(long group, String hostId) {
        return host.transferLeadership(requireKnown(group), requireKnown(hostId), NodeCalls.TIMEOUT);
    }

    @Override
    public CompletableFuture<ConsistencyReport> check(long group) {
        long id = requireKnown(group);
        return QuorumWatch.run(
                () -> host.groups().findLeader(id, NodeCalls.TIMEOUT),
                () -> host.groups().checkConsistency(id, CHECK_TIMEOUT));
    }

    @Override
    public CompletableFuture<List<BackupView>> openBackup() {
        return cut.take();
    }

    @Override
    public CompletableFuture<BackupView> openBackup(long group) {
        return backups.open(requireKnown(group));
    }

    @Override
    public CompletableFuture<byte[]> readBackup(String hostId, long id, byte[] after) {
        return backups.read(requireKnown(hostId), id, after);
    }

    @Override
    public CompletableFuture<String> metrics() {
        return CompletableFuture.supplyAsync(metrics::scrape, executor);
    }

    @Override
    public SeedInfo seed() {
        HostInfo info = host.info();
        Map<String, String> addresses = new TreeMap<>(host.addresses());
        addresses.keySet().removeIf(id -> !PlacedMembers.isConnected(info, id));
        return new SeedInfo(
                settings.hostId(),
                settings.deployment(),
                settings.groups(),
                settings.keyTags(),
                seed.token(),
                true,
                seed.initial(),
                seed.addresses(),
                addresses);
    }

    private long requireKnown(long group) {
        if (group >= settings.groups()) {
            throw new FlotillaException.InvalidRequest(
                    "there is no group " + group + "; groups are numbered 0 to " + (settings.groups() - 1));
        }
        return group;
    }

    private String requireKnown(String hostId) {
        Set<String> ids = host.addresses().keySet();
        if (!hostId.equals(settings.hostId()) && !ids.contains(hostId)) {
            throw new FlotillaException.InvalidRequest("there is no node \"" + hostId + "\"; known nodes: " + ids);
        }
        return hostId;
    }
}
