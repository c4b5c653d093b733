package io.flotilla.example.kv.node;

import io.flotilla.GroupInfo;
import io.flotilla.HostHealth;
import io.flotilla.HostInfo;
import io.flotilla.NodeHost;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.engine.identity.RefusedHosts;
import io.flotilla.example.kv.cluster.KeyReads;
import io.flotilla.example.kv.cluster.NodeCall.Empty;
import io.flotilla.example.kv.cluster.NodeCalls;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the node is ready. Each group must have served one linearizable read through this node, and each
 * local voter must know a leader that answers this node. Without placement, this node must be a voter of every group;
 * with placement, the node's lost replicas must be rebuilt, and every leader that answers other nodes must answer this
 * one. A group without a leader makes only its own voters unready, so that it does not take all nodes out of service.
 */
public final class Readiness implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Readiness.class);
    private static final byte[] PROBE_KEY = {0};
    private static final long ROUND_MS = 50;
    private static final long ADVICE_MS = 1_000;
    private static final long POLL_MS = 500;
    private static final String NETWORK_ADVICE = "; check its load, and the network in both directions";

    /** The condition for moving a node's data directory aside. A leader alone may be damaged, or have no majority. */
    public static final String RUNS_ELSEWHERE =
            "each of the node's groups has a working majority and an undamaged replica on the other nodes";

    private static final String LOST_STORE_ADVICE =
            "the cluster knows this host with a different data directory. Mount that one if it exists. To rejoin"
                    + " instead, check that " + RUNS_ELSEWHERE + ", stop the node,"
                    + " move its data directory aside and start with --join=MEMBER_HTTP_ADDRESS and --host.address instead of --members";

    private final NodeHost host;
    private final int groups;
    private final KvConfig config;
    private final KeyReads reads;
    /** Whether this start bootstraps a cluster whose flags require a placement configuration. */
    private final boolean awaitsConfig;

    private final GroupReplicas replicas;

    private final Reachability peers;
    private final HiddenLeaders hiddenLeaders;
    /** Null unless this host is joining. */
    private final @Nullable Joining joining;

    private final Set<Long> waiting = new ConcurrentSkipListSet<>();
    private final Set<Long> probing = new ConcurrentSkipListSet<>();
    private final ScheduledExecutorService rounds;

    private boolean advised;

    Readiness(KvConfig config, NodeHost host, KeyReads reads, GroupReplicas replicas, @Nullable Joining joining) {
        this.config = config;
        this.host = host;
        this.reads = reads;
        this.groups = config.groups();
        this.awaitsConfig = config.isInitialMember()
                && config.cluster().needsConfig()
                && config.members().size() >= config.cluster().replicas()
                && host.groups().recorded().isEmpty();
        this.replicas = replicas;
        this.joining = joining;

        this.peers = new Reachability(
                node -> NodeCalls.PING.call(host.calls(), node, Empty.EMPTY, Reachability.PING_TIMEOUT),
                System::nanoTime);
        NodeCalls.PING.register(host.calls(), CompletableFuture::completedFuture);
        this.hiddenLeaders = new HiddenLeaders(host.calls(), () -> leadsAGroup(host));
        for (long group = 0; group < groups; group++) {
            waiting.add(group);
        }
        rounds = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, "kv-readiness");
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Starts the probes. Call it after all replicas have started. */
    public void start() {
        rounds.execute(this::probeGroups);
        var unused = rounds.scheduleWithFixedDelay(this::logAdvice, 0, ADVICE_MS, TimeUnit.MILLISECONDS);
        var unusedPolls = rounds.scheduleWithFixedDelay(this::poll, 0, POLL_MS, TimeUnit.MILLISECONDS);
    }

    private void poll() {
        try {
            PlacementConfig placement = host.placement().cached();
            Set<String> others = neededPeers(placement);
            peers.poll(others);
            if (placement != null) {
                Map<Boolean, List<String>> failing =
                        others.stream().collect(Collectors.partitioningBy(peers::isFailing));
                hiddenLeaders.poll(failing.getOrDefault(true, List.of()), failing.getOrDefault(false, List.of()));
            }
        } catch (RuntimeException e) { // an uncaught exception would cancel all later polls
            LOG.debug("will retry: {}", e.toString());
        }
    }

    /** The peers that this node may need in order to serve a request. */
    private Set<String> neededPeers(@Nullable PlacementConfig placement) {
        Set<String> nodes = new TreeSet<>(
                placement != null
                        ? placement.hosts().keySet()
                        : host.addresses().keySet());
        nodes.remove(config.hostId());
        return nodes;
    }

    private static boolean leadsAGroup(NodeHost host) {
        return host.info().groups().stream()
                .anyMatch(group ->
                        group.groupId() != Placement.METADATA_GROUP && group.replicaRole() == ReplicaRole.LEADER);
    }

    /** Returns why the node cannot serve; empty if it is ready. Thread safe; does not block. */
    String notReadyReason() {
        HostHealth health = host.health();
        if (!health.live()) {
            return advice() + String.join("; ", health.problems());
        }
        PlacementConfig placement = host.placement().cached();
        HostInfo info = host.info();
        List<GroupInfo> local = info.groups().stream()
                .filter(group ->
                        group.groupId() != Placement.METADATA_GROUP && group.replicaRole() != ReplicaRole.REMOVED)
                .toList();
        long removed = info.groups().stream()
                .filter(group -> group.replicaRole() == ReplicaRole.REMOVED)
                .count();
        if (placement == null ? removed > 0 : !placement.hosts().containsKey(config.hostId())) {
            return (placement == null ? removed + " of " + groups + " groups have" : "the cluster has")
                    + " removed this host: stop it, or add it again (POST /raft/join on a member)";
        }
        if (placement == null && local.size() < groups && replicas.faults().isEmpty()) {
            return advice() + "the cluster has not added this host as a member yet: it has replicas of " + local.size()
                    + " of " + groups + " groups";
        }
        Iterator<Long> unread = waiting.iterator();
        if (unread.hasNext()) {
            return waiting.size() + " of " + groups + " groups are not ready, such as group " + unread.next() + ". "
                    + replicas.faults() + advice() + host.status();
        }
        if (placement == null && awaitsConfig) {
            return "the first configuration is not stored yet; that needs all initial members";
        }
        if (local.isEmpty() && info.connections().values().stream().noneMatch(connection -> connection.connected())) {
            return "this host has no replica and is not connected to any other";
        }
        String reason = localReason(local, placement != null, health);
        if (!reason.isEmpty()) {
            return reason;
        }
        if (placement == null) {
            return "";
        }
        return local.stream().filter(group -> group.leader().isKnown()).count() < groups
                ? forwardingReason(neededPeers(placement))
                : "";
    }

    /** Why forwarding would fail for groups that have no replica on this node; empty if no reason is known. */
    private String forwardingReason(Set<String> others) {
        if (!others.isEmpty() && others.stream().allMatch(peers::isUnreachable)) {
            return "no other node answers this node" + NETWORK_ADVICE;
        }
        for (String node : others) {
            String relay = hiddenLeaders.relayOf(node);
            if (!relay.isEmpty() && peers.isUnreachable(node)) {
                return node + " leads groups and answers " + relay + ", but does not answer this node" + NETWORK_ADVICE;
            }
        }
        return "";
    }

    private String localReason(List<GroupInfo> local, boolean placed, HostHealth health) {
        for (GroupInfo group : local) {
            boolean votes = group.membership().voters().containsKey(group.replicaId());
            if ((votes || !placed) && !group.leader().isKnown()) {
                return "group " + group.groupId() + " has no known leader. " + host.status();
            }
            if (group.leader().isKnown() && peers.isUnreachable(group.leader().hostId())) {
                return group.leader().hostId() + ", the leader of group " + group.groupId()
                        + ", does not answer this node" + NETWORK_ADVICE;
            }
            if (!votes && !placed) {
                return "this host is not a voter of group " + group.groupId() + " yet";
            }
        }
        if (replicas.isDiskFull()) {
            return "the disk of the key-value store is full: writes wait until there is space";
        }
        // A replica that is moving here, or the metadata group, does not keep this node from serving.
        boolean excused = placed
                && health.missingReplicas().isEmpty()
                && !hasFullOrStalledDisk(health)
                && local.stream()
                        .allMatch(group -> !health.unreadyGroups().contains(group.groupId())
                                || !group.membership().voters().containsKey(group.replicaId())
                                || group.replicaRole() == ReplicaRole.WAITING);
        return health.ready() || excused
                ? replicas.faults()
                : health.problems().stream().reduce((a, b) -> a + "; " + b).orElse("the host is not ready");
    }

    private static boolean hasFullOrStalledDisk(HostHealth health) {
        return health.has(ProblemKind.LOG_STORE_FULL) || health.has(ProblemKind.LOG_STORE_STALLED);
    }

    /** Returns advice for the operator, with a trailing space; or an empty string. */
    private String advice() {
        String joins = joining == null ? "" : joining.problem();
        if (!joins.isEmpty()) {
            return joins + ". ";
        }
        if (host.info().connections().values().stream()
                .anyMatch(connection -> connection.lastProblem().contains(HostWiring.KEY_TAGS_SUFFIX))) {
            return "all nodes need the same values of deployment and key.tags. ";
        }
        return joining == null && isRefused() ? LOST_STORE_ADVICE + ". " : "";
    }

    private boolean isRefused() {
        HostHealth health = host.health();
        if (!health.live()) {
            return health.has(ProblemKind.SECOND_CLUSTER);
        }
        return host.info().connections().values().stream()
                .anyMatch(connection -> RefusedHosts.refusesNewStore(connection, config.hostId()));
    }

    @Override
    public void close() {
        rounds.shutdownNow();
    }

    private void probeGroups() {
        for (Long group : waiting) {
            if (probing.add(group)) {
                probe(group);
            }
        }

        if (waiting.isEmpty()) {
            LOG.info("all {} groups have served a read through this node", groups);
        } else {
            var unused = rounds.schedule(this::probeGroups, ROUND_MS, TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Logs advice for the operator. Runs even on a ready node, because the node's former cluster may contact it at any
     * time.
     */
    private void logAdvice() {
        if (!advised && joining == null && isRefused()) {
            advised = true;
            LOG.error("{}", LOST_STORE_ADVICE);
        }
    }

    private void probe(Long group) {
        var unused = reads.get(group, PROBE_KEY, true).whenComplete((applied, failure) -> {
            if (failure == null) {
                waiting.remove(group);
            }
            probing.remove(group);
        });
    }
}
