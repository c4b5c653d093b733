package io.flotilla.example.kv.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.flotilla.FlotillaException;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.example.kv.api.AdminService;
import io.flotilla.example.kv.api.Deployment;
import io.flotilla.example.kv.api.NodeReport;
import io.flotilla.example.kv.cluster.NodeCall.Empty;
import io.flotilla.example.kv.config.ClusterSettings;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.example.kv.members.MemberChanges;
import io.flotilla.example.kv.store.KvBatch;
import io.flotilla.example.kv.store.KvQuery;
import io.flotilla.example.kv.store.KvValue;
import io.flotilla.model.MemberSpec;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.placement.Planner;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/**
 * Reads and replaces the cluster's configuration. A cluster starts without one, with every group on every node. The
 * first update creates the metadata group, and from then on the library places the replicas. Thread safe.
 */
public final class ClusterConfig {
    /**
     * The key in group 0 that names the metadata group's initial member. The key is not valid UTF-8, so no client can
     * access it.
     */
    private static final byte[] METADATA_KEY = {(byte) 0xFF, 'm'};

    private static final int METADATA_VOTERS = 3;

    private final KvConfig settings;
    private final NodeHost host;
    private final MemberChanges members;
    private final SessionWriter writer;
    private final Executor executor;

    /** @param executor runs steps that block briefly */
    public ClusterConfig(
            KvConfig settings, NodeHost host, MemberChanges members, SessionWriter writer, Executor executor) {
        this.settings = settings;
        this.host = host;
        this.members = members;
        this.writer = writer;
        this.executor = executor;
        NodeCalls.BOOTSTRAP.register(
                host.calls(),
                request -> CompletableFuture.runAsync(
                                () -> host.placement().bootstrap(List.of(settings.hostId())), executor)
                        .thenCompose(started -> host.ready(Placement.METADATA_GROUP, NodeCalls.TIMEOUT))
                        .thenApply(ready -> Empty.EMPTY));
        NodeCalls.REFRESH.register(
                host.calls(),
                request -> host.placement().read(NodeCalls.POLL_TIMEOUT).thenApply(config -> Empty.EMPTY));
    }

    CompletableFuture<PlacementConfig> read() {
        if (host.placement().cached() == null) {
            return CompletableFuture.supplyAsync(this::memberIds, executor)
                    .thenCompose(ids -> NodeCalls.reports(host, ids))
                    .thenApply(this::implicitConfig);
        }
        return host.placement().read(NodeCalls.TIMEOUT).thenApply(Objects::requireNonNull);
    }

    private List<String> memberIds() {
        return members.deployment().hosts().stream().map(Deployment.Host::id).toList();
    }

    private PlacementConfig implicitConfig(Map<String, CompletableFuture<NodeReport>> reports) {
        Map<String, PlacementConfig.Host> hosts = new TreeMap<>();
        reports.forEach((id, report) -> hosts.put(
                id,
                report.isCompletedExceptionally()
                        ? new PlacementConfig.Host("", "", false)
                        : new PlacementConfig.Host(
                                report.join().address(), report.join().zone(), false)));
        return PlacementConfig.of(0, settings.groups(), 0, hosts);
    }

    CompletableFuture<AdminService.Plan> update(PlacementConfig next, boolean dryRun) {
        CompletableFuture<?> prepared =
                dryRun || next.version() > 0 ? CompletableFuture.completedFuture(next) : createMetadataGroup(next);
        return prepared.thenCompose(nothing -> host.placement().observe(NodeCalls.POLL_TIMEOUT))
                .thenApplyAsync(view -> Planner.plan(next, view), executor)
                .thenCompose(moves -> (dryRun ? CompletableFuture.completedFuture(next) : store(next))
                        .thenApply(stored -> new AdminService.Plan(stored, moves)));
    }

    /** Stores a configuration and notifies the nodes at once, so that they stop changing memberships on their own. */
    CompletableFuture<PlacementConfig> store(PlacementConfig next) {
        return host.placement()
                .update(next, NodeCalls.TIMEOUT)
                .thenCompose(stored -> refresh(stored.hosts().keySet()).handle((all, failure) -> stored));
    }

    /**
     * One node bootstraps the group, because a node that has replaced a lost disk cannot be one of several initial
     * members. The group gets its other voters before it holds a configuration.
     */
    private CompletableFuture<?> createMetadataGroup(PlacementConfig first) {
        Set<String> nodes = first.hosts().keySet();
        Map<String, MemberSpec> voters =
                nodes.stream().limit(METADATA_VOTERS).collect(Collectors.toMap(id -> id, id -> MemberSpec.voter("")));
        return NodeCalls.reports(host, nodes)
                .thenAccept(reports -> reports.forEach(ClusterConfig::requireUnconfigured))
                .thenCompose(nothing ->
                        host.placement().read(NodeCalls.POLL_TIMEOUT).handle((config, failure) -> failure == null))
                .thenCompose(exists -> exists
                        ? CompletableFuture.completedFuture(null)
                        : initialMember(first)
                                .thenCompose(id ->
                                        NodeCalls.BOOTSTRAP.call(host.calls(), id, Empty.EMPTY, NodeCalls.TIMEOUT)))
                .thenCompose(nothing -> host.reconfigure(Placement.METADATA_GROUP, voters, NodeCalls.TIMEOUT))
                .thenAcceptAsync(
                        membership -> {
                            if (!nodes.containsAll(memberIds())) {
                                throw new FlotillaException.Unavailable(
                                        Outcome.NOT_APPLIED,
                                        "a node has joined meanwhile; read the configuration again",
                                        null);
                            }
                        },
                        executor);
    }

    /** Agrees on the initial member through group 0. The choice is kept while that node is a member. */
    private CompletableFuture<String> initialMember(PlacementConfig first) {
        String proposed = first.hosts().firstKey();
        return host.read(0, new KvQuery.Get(METADATA_KEY), NodeCalls.TIMEOUT).thenCompose(answer -> {
            KvValue found = (KvValue) requireNonNull(answer);
            String decided = new String(requireNonNullElse(found.value(), new byte[0]), UTF_8);
            return first.hosts().containsKey(decided)
                    ? CompletableFuture.completedFuture(decided)
                    : writer.proposeBatch(
                                    0, KvBatch.conditional(METADATA_KEY, proposed.getBytes(UTF_8), found.revision()))
                            .thenCompose(result -> initialMember(first));
        });
    }

    /**
     * Whether this node's flags are about to become the first configuration. A node that joined now would be left out
     * of it.
     */
    public boolean isPending() {
        return settings.cluster().needsConfig()
                && host.placement().cached() == null
                && memberIds().size() >= settings.cluster().replicas();
    }

    private static void requireUnconfigured(String node, CompletableFuture<NodeReport> report) {
        Throwable failure = NodeCalls.failure(report);
        if (failure instanceof FlotillaException.Unsupported unsupported) {
            throw unsupported;
        }
        if (failure != null) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "the first configuration needs every node, but " + node + " does not answer: "
                            + failure.getMessage(),
                    failure);
        }
        if (report.join().configVersion() > 0) {
            throw new FlotillaException.ConfigChanged(0, report.join().configVersion());
        }
    }

    private CompletableFuture<Void> refresh(Collection<String> nodes) {
        return NodeCalls.all(nodes.stream()
                .map(node -> NodeCalls.REFRESH.call(host.calls(), node, Empty.EMPTY, NodeCalls.POLL_TIMEOUT))
                .toList());
    }

    /**
     * Takes one step towards a configuration that reflects this node's flags, address and zone. Blocks; throws if the
     * step fails.
     */
    public void reconcile() {
        PlacementConfig known = host.placement().cached();
        ClusterSettings flags = settings.cluster();
        if (known == null) {
            if (isPending()) {
                PlacementConfig first = read().join();
                if (first.version() == 0) {
                    update(
                                    first.withReplicas(flags.replicas())
                                            .withBalancing(first.balancing().withReplaceAfter(flags.replaceAfter())),
                                    false)
                            .join();
                }
            }
            return;
        }
        PlacementConfig.Host own = known.hosts().get(settings.hostId());
        if (own != null) {
            PlacementConfig.Host now = new PlacementConfig.Host(
                    settings.advertised(), own.zone().isEmpty() ? flags.zone() : own.zone(), own.leaving());
            if (!now.equals(own)) {
                store(known.withHost(settings.hostId(), now)).join();
            }
        }
    }
}
