package io.flotilla.example.kv.cluster;

import static java.util.Objects.requireNonNull;

import io.flotilla.FlotillaException;
import io.flotilla.example.kv.api.AdminService;
import io.flotilla.example.kv.api.ClusterStatus;
import io.flotilla.example.kv.api.NodeReport;
import io.flotilla.example.kv.config.KvConfig;
import io.flotilla.host.placement.MoveProgress;
import io.flotilla.model.MemberRole;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.GroupCondition;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.placement.Planner;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The reports of all nodes from one poll. The cluster's status and the clients' routes are derived from it.
 *
 * @param config null if none is stored
 * @param reports completed futures, by node
 * @param connected the nodes to which this one has a connection. The transport closes one that makes no progress for
 *     seconds
 */
record ClusterState(
        KvConfig settings,
        @Nullable PlacementConfig config,
        ClusterView view,
        Map<String, CompletableFuture<NodeReport>> reports,
        Map<String, String> addresses,
        Set<String> connected) {
    List<ClusterStatus.Group> groups() {
        return allGroups().stream()
                .map(group -> new ClusterStatus.Group(
                        group.groupId(),
                        group.leader(),
                        group.term(),
                        group.commitIndex(),
                        group.replicas().stream()
                                .map(replica -> replica(group, replica))
                                .toList()))
                .toList();
    }

    /** The groups of the store, including those that no node has reported. */
    private List<ClusterView.Group> allGroups() {
        ClusterView.Group[] groups = new ClusterView.Group[settings.groups()];
        Arrays.setAll(groups, id -> new ClusterView.Group(id, "", 0, 0, 0, List.of()));
        view.groups().stream()
                .filter(group -> group.groupId() < groups.length)
                .forEach(group -> groups[(int) group.groupId()] = group);
        return List.of(groups);
    }

    private ClusterStatus.Replica replica(ClusterView.Group group, ClusterView.Replica replica) {
        return new ClusterStatus.Replica(
                replica.hostId(),
                GroupCondition.stateOf(replica, view),
                !replica.isMoving() ? "" : replica.target() == MemberRole.LEAVING ? "leaving" : "joining",
                GroupCondition.lagOf(replica, group));
    }

    /** Whether the node is connected, but has not registered its calls yet. */
    private boolean isStarting(String id) {
        return NodeCalls.failure(requireNonNull(reports.get(id))) instanceof FlotillaException.Unsupported;
    }

    private boolean isUp(String id) {
        ClusterView.Host host = view.hosts().get(id);
        return host != null && host.up();
    }

    private @Nullable NodeReport report(String id) {
        CompletableFuture<NodeReport> report = reports.get(id);
        return report == null || report.isCompletedExceptionally() ? null : report.join();
    }

    AdminService.Routes routes() {
        Function<String, String> thrift = id -> {
            NodeReport report = report(id);
            return report == null ? "" : report.thrift();
        };
        return new AdminService.Routes(
                groups().stream().map(ClusterStatus.Group::leader).map(thrift).toList(),
                reports.keySet().stream()
                        .map(thrift)
                        .filter(address -> !address.isEmpty())
                        .toList());
    }

    ClusterStatus status() {
        List<ClusterStatus.Group> groups = groups();
        Map<String, Integer> replicas = new HashMap<>();
        Map<String, Integer> leaders = new HashMap<>();
        for (ClusterStatus.Group group : groups) {
            leaders.merge(group.leader(), 1, Integer::sum);
            group.replicas().forEach(replica -> replicas.merge(replica.node(), 1, Integer::sum));
        }
        List<ClusterStatus.Node> nodes = view.hosts().keySet().stream()
                .map(id -> node(id, replicas.getOrDefault(id, 0), leaders.getOrDefault(id, 0)))
                .toList();
        List<ClusterStatus.Problem> problems = new ArrayList<>();
        // A node that is starting does not report which groups it leads.
        if (reports.keySet().stream().noneMatch(this::isStarting)) {
            groupProblems(problems);
        }
        nodes.forEach(node -> nodeProblems(node, problems));
        String obstacle = MoveProgress.obstacle(view);
        if (!obstacle.isEmpty()) {
            problems.add(new ClusterStatus.Problem(
                    "warning", "a move is waiting: " + obstacle, "flotilla-kv status --groups lists the moves"));
        }
        if (nodes.size() > 2
                && nodes.stream().filter(node -> node.state().equals("down")).count() == nodes.size() - 1) {
            problems.add(
                    0,
                    new ClusterStatus.Problem(
                            "error",
                            settings.hostId()
                                    + " reaches no other node, so this status may show only its own isolation",
                            "ask another node before you act on it"));
        }
        problems.sort(Comparator.comparing(ClusterStatus.Problem::severity));
        return new ClusterStatus(
                settings.deployment(),
                settings.hostId(),
                groups.size(),
                config == null ? 0 : config.version(),
                config == null ? 0 : config.replicas(),
                (int) view.groups().stream().filter(ClusterView.Group::isMoving).count(),
                config == null ? 0 : Planner.plan(config, view).size(),
                nodes,
                problems);
    }

    private ClusterStatus.Node node(String id, int replicas, int leaders) {
        NodeReport report = report(id);
        PlacementConfig.Host configured = config == null ? null : config.hosts().get(id);
        String state = !isUp(id)
                ? (isStarting(id) ? "outdated" : "down")
                : configured != null && configured.leaving()
                        ? "leaving"
                        : report != null && report.draining() ? "draining" : "up";
        return new ClusterStatus.Node(
                id,
                addresses.getOrDefault(id, ""),
                configured != null ? configured.zone() : report != null ? report.zone() : "",
                state,
                replicas,
                leaders,
                report);
    }

    private void nodeProblems(ClusterStatus.Node node, List<ClusterStatus.Problem> problems) {
        String id = node.id();
        NodeReport report = node.report();
        if (report == null) {

            problems.add(
                    isStarting(id)
                            ? new ClusterStatus.Problem(
                                    "warning",
                                    id + " is still starting, so this status is incomplete",
                                    "ask again; if this lasts, read its log")
                            : new ClusterStatus.Problem(
                                    "error",
                                    "node " + id + " is down or unreachable; it has " + node.replicas() + " replicas",
                                    (isAlive(id)
                                                    ? "it was heard a moment ago, so check its network link; if it has stopped, "
                                                    : "")
                                            + "start it again, on a new disk and with --join if its own is lost; or, if enough nodes remain, run: flotilla-kv remove "
                                            + id));
            return;
        }
        problems.addAll(report.warnings());
        if (!report.notReady().isEmpty()) {
            problems.add(new ClusterStatus.Problem(
                    "error", "node " + id + " is not ready: " + report.notReady(), "if this lasts, read its log"));
        }
        if (report.draining()) {
            problems.add(new ClusterStatus.Problem(
                    "warning",
                    "node " + id + " is drained and "
                            + (node.leaders() == 0 ? "leads no group" : "still leads " + node.leaders() + " groups"),
                    "restart it, or run: flotilla-kv drain --undo " + id));
        }
    }

    private void groupProblems(List<ClusterStatus.Problem> problems) {
        List<ClusterView.Group> groups = allGroups();
        for (GroupCondition condition : GroupCondition.values()) {
            String severity = condition.compareTo(GroupCondition.QUARANTINED) <= 0 ? "error" : "warning";
            condition
                    .describe(groups, view, this::isAlive)
                    .ifPresent(text -> problems.add(new ClusterStatus.Problem(severity, text, remedy(condition))));
        }
        if (config != null
                && view.groups().stream()
                        .noneMatch(group -> group.groupId() == Placement.METADATA_GROUP
                                && !group.leader().isEmpty())) {
            problems.add(new ClusterStatus.Problem(
                    "error",
                    "the metadata group has no leader, so no replica can move",
                    "bring back the nodes that are down"));
        }
    }

    private String remedy(GroupCondition condition) {
        return switch (condition) {
            case ELECTING ->
                "wait for an election; if this lasts, check the network between their nodes, and read their logs";
            case NO_QUORUM ->
                "bring back a majority of their nodes, or the network to them, because they may be serving without "
                        + settings.hostId()
                        + "; if they are gone for good, see \"Recover from quorum loss\" in operations.md";
            case LOST_QUORUM -> "restore a backup, or see: flotilla-kv repair --help";
            case QUARANTINED -> "fix the cause in that node's log, then send it POST /raft/resume?group=N";
            case MISSING_REPLICA -> "flotilla-kv status --groups names the node; if this lasts, read its log";
            case LOST_REPLICA -> rebuildRemedy();
            case LAGGING -> "check that node's disk and network; flotilla-kv status --groups names it";
        };
    }

    /** Whether a node has answered, or is only too slow to answer in time: its connection still makes progress. */
    private boolean isAlive(String id) {
        return isUp(id) || connected.contains(id);
    }

    private String rebuildRemedy() {
        String next = config != null && MoveProgress.isPaused(config)
                ? "no rebuild can start, because " + MoveProgress.PAUSED
                : "wait while it is rebuilt";
        return next + "; the node must run with --join";
    }
}
