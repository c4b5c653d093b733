package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.placement.PlacementConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that makes a server a member, and then carries out what the {@link ServiceState} asks for. Every step is
 * idempotent and keeps nothing in memory, so an operation continues after its caller or any server has stopped.
 */
final class ServerAgent {
    private static final Logger LOG = LoggerFactory.getLogger(ServerAgent.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration STARTING_PAUSE = Duration.ofMillis(200);
    private static final Duration PAUSE = Duration.ofSeconds(2);
    /** A search for lost groups polls every replica. */
    private static final long SEARCH_INTERVAL_NS = 10_000_000_000L;
    /** A member reports a failing step only after this many, because an election or a restart fails one or two. */
    private static final int QUIET_FAILURES = 3;

    private static final int VERSIONS_AT_ONCE = 256;

    final Bootstrap bootstrap;

    private final ServerParts server;
    private final NodeHost host;
    private final Thread thread;
    private final ServerIdentity identity;
    private final FirstGroups firstGroups;
    private final ClusterUpgrade upgrade;
    private final LocalRecovery recovery;
    private final PeerSearch search;
    private volatile ServiceState state = ServiceState.EMPTY;
    private volatile @Nullable Problem problem = Problem.of(ProblemKind.SERVER_NOT_JOINED, "the server is starting");
    private volatile boolean closed;
    /** Until the server has joined for the first time, and the extensions of a new cluster are initialized. */
    private volatile boolean starting;

    private volatile List<Problem> lostGroups = List.of();
    private Map<String, String> configuredPeers;
    private int failures;
    private long searchedNs = System.nanoTime();

    ServerAgent(ServerParts server, int firstGroups) {
        this.server = server;
        this.host = server.host();
        this.identity = server.identity();
        this.configuredPeers = server.settings().peers();
        this.bootstrap = new Bootstrap(server);
        this.firstGroups = new FirstGroups(server, firstGroups);
        this.upgrade = new ClusterUpgrade(server);
        this.recovery = new LocalRecovery(host, identity);
        this.search = new PeerSearch(server);
        this.thread = server.newThread("server", this::run);
        this.starting = !identity.record().joined() || identity.record().isInitializing();
        this.problem = starting ? problem : null;
    }

    /** The version that all groups must require, as of the last step. */
    int requiredVersion() {
        ServerRecord.BootstrapStores first = identity.record().bootstrapStores();
        return Math.max(state.requiredVersion(), first == null ? 0 : first.requiredVersion());
    }

    private CompletableFuture<Integer> readVersionOfNew(long groupId, Duration timeout) {
        if (ReservedGroups.contains(groupId)) {
            return CompletableFuture.completedFuture(0);
        }
        return ServiceState.read(host, timeout).handle((found, cause) -> {
            if (cause == null) {
                return Math.max(found.requiredVersion(), requiredVersion());
            }
            FlotillaException failure = Await.unwrap(cause);
            // A cluster of bare hosts has no such group until all of them are servers.
            if (state.complete() || !(failure.getCause() instanceof FlotillaException.UnknownGroup)) {
                throw failure;
            }
            return requiredVersion();
        });
    }

    /** The application groups of these replicas that do not require {@code version} yet. */
    static List<GroupInfo> below(int version, List<GroupInfo> replicas) {
        return replicas.stream()
                .filter(group -> !ReservedGroups.contains(group.groupId())
                        && group.replicaRole() != ReplicaRole.REMOVED
                        && group.membership().features().applicationVersion() < version)
                .toList();
    }

    void start() {
        host.hooks().setVersionSource(this::readVersionOfNew);
        server.resolver().expectGroupsUntil(() -> server.identity().record().joined());
        search.begin();
        thread.start();
    }

    /** The state as of the last step. */
    ServiceState state() {
        return state;
    }

    /** Whether the server is a member, and a new cluster has all its first groups. */
    boolean isServing() {
        PlacementConfig config = host.placement().cached();
        return !starting && config != null && config.hosts().containsKey(server.id());
    }

    List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        Problem step = problem;
        if (step != null) {
            problems.add(step);
        } else if (!isServing()) {
            problems.add(Problem.of(ProblemKind.SERVER_NOT_JOINED, "the server is not in the cluster's configuration"));
        }
        problems.addAll(recovery.problems());
        problems.addAll(lostGroups);
        return problems;
    }

    void close() {
        closed = true;
        thread.interrupt();
        try {
            thread.join(TIMEOUT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        try {
            search.finish();
        } catch (InterruptedException | FlotillaException.Stopped e) {
            return; // the server is closing
        }
        while (!closed) {
            try {
                step();
                failures = 0;
            } catch (FlotillaException.ConfigChanged e) {
                continue; // another server was first
            } catch (RuntimeException e) {
                onFailure(e);
            }
            try {
                Thread.sleep((starting ? STARTING_PAUSE : PAUSE).toMillis());
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private void onFailure(RuntimeException cause) {
        if (closed || (!starting && ++failures < QUIET_FAILURES)) {
            return;
        }
        boolean awaitsInit = identity.id() == null && bootstrap.awaitsInit();
        problem = Problem.of(
                awaitsInit ? ProblemKind.AWAITING_INIT : ProblemKind.SERVER_NOT_JOINED,
                cause instanceof FlotillaException ? String.valueOf(cause.getMessage()) : cause.toString());
    }

    private void step() {
        if (identity.failure() != null) {
            identity.storeLaterCluster();
            return;
        }
        recovery.discardSuperseded();
        PlacementConfig cached = host.placement().cached();
        if (cached == null) {
            bootstrap.obtainConfig();
        } else {
            upgrade.learnId(cached);
            bootstrap.startRestoredReplicas();
        }
        // The configuration is read first: a server that it lacks after a removal is then in the state's list.
        PlacementConfig config =
                Objects.requireNonNull(Await.get(host.placement().read(TIMEOUT)));
        state = readCompleteState(config);
        if (state.cluster() != null) {
            identity.adopt(ClusterId.parse(state.cluster()));
        }
        forgetRemovedPeers();
        boolean removed = state.removed().contains(server.id());
        PlacementConfig next = removed ? config : withThisServer(config);
        if (server.metadataRole() == ReplicaRole.LEADER) {
            next = upgrade.advance(withSettings(Removals.apply(next, state.removed())), state, TIMEOUT);
        }
        if (!next.equals(config)) {
            Await.get(host.placement().update(next, TIMEOUT));
        }
        identity.update(
                record -> record.withStore(server.store())); // not at the start, which a full disk must not fail
        if (!identity.record().joined() && !removed) {
            identity.update(ServerRecord::asJoined);
            LOG.info(
                    "server {} is a member of {}",
                    server.id(),
                    server.settings().deployment());
        }
        if (starting && !removed) {
            if (identity.record().isInitializing()) {
                server.extensions().initialize(TIMEOUT);
                identity.update(ServerRecord::asInitialized);
            }
            problem = null;
            starting = false;
        }
        searchLostGroups(config);
        recovery.announceSurvivors(survivors -> server.extensions().onRecovery(survivors, TIMEOUT));
        requireVersion();
        storeContents();
        problem = removed && !config.hosts().containsKey(server.id())
                ? Problem.of(
                        ProblemKind.SERVER_REMOVED,
                        "this server was removed; stop it, and keep its directories, which may have the last copy of a group."
                                + " To use its id again, run flotilla readmit " + server.id()
                                + ", and start it on a new disk")
                : null;
    }

    /** Stores the extensions' descriptions of the groups for offline commands, which run without extensions. */
    private void storeContents() {
        Map<Long, String> contents = server.extensions().groupContents();
        if (!contents.isEmpty()) {
            identity.update(record -> record.withContents(contents));
        }
    }

    private ServiceState readCompleteState(PlacementConfig config) {
        ServiceState found = ServiceState.EMPTY;
        try {
            found = Await.get(ServiceState.read(host, TIMEOUT));
        } catch (FlotillaException.Unavailable e) {
            if (state.complete() || !(e.getCause() instanceof FlotillaException.UnknownGroup)) {
                throw e;
            }
        }
        if (found.complete()) {
            return found;
        }
        if (!config.hosts().containsKey(server.id())) {
            throw new FlotillaException.Busy("the cluster has not created its first groups; see flotilla status");
        }
        return firstGroups.create(config);
    }

    private PlacementConfig withThisServer(PlacementConfig config) {
        PlacementConfig.Host known = config.hosts().get(server.id());
        PlacementConfig next =
                config.withHost(server.id(), server.ownEntry().withLeaving(known != null && known.leaving()));
        // After a separate update, placement would move copies to the new server instead of adding them.
        return known == null ? withWantedReplicas(next) : next;
    }

    /** No server has a replica of such a group, so none would report it by itself. */
    private void searchLostGroups(PlacementConfig config) {
        if (server.metadataRole() != ReplicaRole.LEADER) {
            lostGroups = List.of();
        } else if (!lostGroups.isEmpty() || System.nanoTime() - searchedNs > SEARCH_INTERVAL_NS) {
            searchedNs = System.nanoTime();
            lostGroups = new LostGroups(server).search(config, TIMEOUT);
        }
    }

    private PlacementConfig withSettings(PlacementConfig stored) {
        PlacementConfig config = server.settings()
                .replaceAfter()
                .map(time ->
                        stored.withBalancing(stored.balancing().withReplaceAfter(Duration.ofMillis(time.toMillis()))))
                .orElse(stored);
        return withWantedReplicas(config);
    }

    private PlacementConfig withWantedReplicas(PlacementConfig config) {
        int wanted = Math.min(server.settings().replicas(), Removals.staying(config.hosts()));
        return config.replicas() != 0 && config.replicas() < wanted ? config.withReplicas(wanted) : config;
    }

    /** Otherwise a removed initial member would be dialled, and reported as down, for ever. */
    private void forgetRemovedPeers() {
        Map<String, String> peers = server.settings().peers();
        peers.keySet().removeAll(state.removed());
        if (!peers.equals(configuredPeers)) {
            host.setAddresses(peers);
            configuredPeers = peers;
        }
    }

    private void requireVersion() {
        int version = state.requiredVersion();
        if (version == 0) {
            return;
        }
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (GroupInfo group : below(version, host.info().groups())) {
            if (calls.size() == VERSIONS_AT_ONCE) {
                Await.get(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)));
                calls.clear();
            }
            if (group.replicaRole() == ReplicaRole.LEADER) {
                calls.add(host.groups().requireVersion(group.groupId(), version, TIMEOUT));
            }
        }
        Await.get(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)));
    }
}
