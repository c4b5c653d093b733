package io.flotilla.server;

import io.flotilla.ClusterId;
import io.flotilla.FlotillaException;
import io.flotilla.GroupState;
import io.flotilla.LeaderInfo;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.host.placement.MoveProgress;
import io.flotilla.model.MemberRole;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.GroupCondition;
import io.flotilla.placement.Move;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.placement.Planner;
import io.flotilla.server.ClusterStatus.Report;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Asks all servers for their state. It needs no quorum, and wakes none of the application's groups. Blocks. */
record StatusPoll(ServerParts server, LocalReport local) {
    private static final Duration ASK = Duration.ofSeconds(2);
    private static final Set<ReplicaRole> VOTING =
            Set.of(ReplicaRole.LEADER, ReplicaRole.FOLLOWER, ReplicaRole.WITNESS);

    /** @param groups the application's, including those that only the registry knows */
    private record Found(
            ClusterView view,
            List<ClusterView.Group> groups,
            List<ClusterView.Group> system,
            @Nullable Map<Long, GroupState> registry) {
        /** The metadata leader reports a creation that is stuck. */
        boolean isBeingCreated(ClusterView.Group group) {
            return registry != null && registry.get(group.groupId()) == GroupState.CREATING;
        }

        /** The groups that would raise an alarm, although every server has answered. */
        Set<Long> suspects() {
            return registry == null || !view.hosts().values().stream().allMatch(ClusterView.Host::up)
                    ? Set.of()
                    : groups.stream()
                            .filter(group -> Stream.of(GroupCondition.values())
                                    .anyMatch(each -> each.holds(group, view, id -> true)))
                            .map(ClusterView.Group::groupId)
                            .collect(Collectors.toSet());
        }
    }

    ClusterStatus cluster() {
        NodeHost host = server.host();
        PlacementConfig cached = host.placement().cached();
        SortedSet<String> ids = new TreeSet<>(
                cached != null
                        ? cached.hosts().keySet()
                        : server.settings().peers().keySet());
        ids.add(server.id());
        Map<String, CompletableFuture<@Nullable Report>> asked = reports(ids);
        var hellos = Hello.ask(server, ids);
        var fresh = host.placement().read(ASK).exceptionally(noQuorum -> null);
        Found found = find();
        Await.get(fresh);
        PlacementConfig config = host.placement().cached();
        SortedSet<String> all =
                new TreeSet<>(config == null ? ids : config.hosts().keySet());
        found.view.groups().forEach(group -> group.replicas().forEach(replica -> all.add(replica.hostId())));
        asked.putAll(reports(all.stream().filter(id -> !asked.containsKey(id)).toList()));
        List<ClusterStatus.Server> servers = new ArrayList<>();
        for (String id : all) {
            servers.add(serverOf(id, config, found, Await.get(asked.getOrDefault(id, none()))));
        }
        int required = servers.stream()
                .mapToInt(each -> each.report().requiredVersion())
                .max()
                .orElse(0);
        List<Problem> problems = server.withNames(problems(config, found, servers));
        return new ClusterStatus(
                server.settings().deployment(),
                server.id(),
                config == null ? 0 : config.replicas(),
                found.groups.size(),
                (int) found.groups.stream()
                        .filter(group -> group.leader().isEmpty() && !found.isBeingCreated(group))
                        .count(),
                (int) found.view.groups().stream()
                        .filter(ClusterView.Group::isMoving)
                        .count(),
                config == null ? 0 : plannedMoves(config, found.view),
                required,
                servers,
                problems.stream()
                        .filter(problem -> !DirectoryAdvice.isAdvice(problem.kind()))
                        .map(Problem::text)
                        .toList(),
                Objects.toString(server.identity().id(), ""),
                found.system.stream()
                        .map(group -> new ClusterStatus.SystemGroup(nameOf(group), statusOf(group, found.view)))
                        .toList(),
                StatusWarnings.of(Await.get(hellos), servers, required),
                unknown(config, found, servers),
                problems);
    }

    private static List<String> unknown(
            @Nullable PlacementConfig config, Found found, List<ClusterStatus.Server> servers) {
        List<String> names = new ArrayList<>();
        if (config == null || (found.registry == null && found.system.containsAll(found.groups))) {
            names.add("groups");
        }
        if (servers.stream().allMatch(each -> !each.up() || each.report().versionUnknown())) {
            names.add("requiredVersion");
        }
        return names;
    }

    /** By id. */
    List<GroupStatus> groups() {
        if (server.host().placement().cached() == null) {
            throw new FlotillaException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "server " + server.id() + " is not part of a cluster yet; flotilla status says why",
                    null);
        }
        Found found = find();
        return found.groups.stream().map(group -> statusOf(group, found.view)).toList();
    }

    private static GroupStatus statusOf(ClusterView.Group group, ClusterView view) {
        return new GroupStatus(
                group.groupId(),
                group.leader(),
                group.term(),
                group.commitIndex(),
                group.replicas().stream()
                        .map(replica -> replicaOf(replica, group, view))
                        .toList());
    }

    private String nameOf(ClusterView.Group system) {
        return Objects.requireNonNull(server.systemGroups().get(system.groupId()));
    }

    /** A new map of the servers' reports. A future has null if its server does not answer. */
    Map<String, CompletableFuture<@Nullable Report>> reports(Collection<String> ids) {
        Map<String, CompletableFuture<@Nullable Report>> reports = new TreeMap<>();
        byte[] request = Json.encode(AdminCall.Request.NONE.to("", ASK));
        for (String id : ids) {
            reports.put(
                    id,
                    id.equals(server.id())
                            ? CompletableFuture.completedFuture(local.get())
                            : server.host()
                                    .calls()
                                    .call(id, AdminCall.REPORT.name(), request, ASK)
                                    .handle((bytes, cause) -> cause == null ? AdminCall.REPORT.decode(bytes) : null));
        }
        return reports;
    }

    private static CompletableFuture<@Nullable Report> none() {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * The registry and the servers answer at different times, so a group that comes, goes or changes its leader can
     * look broken. It counts as broken only if it looks so in two polls, with the same state in the registry.
     */
    private Found find() {
        CompletableFuture<@Nullable SortedMap<Long, GroupState>> listed = list();
        Found first = join(observe(), Await.get(listed));
        Map<Long, GroupState> before = first.registry;
        Set<Long> suspected = first.suspects();
        if (before == null || suspected.isEmpty()) {
            return first;
        }
        Await.pause(LostGroups.RECORDING_DELAY);
        ClusterView view = observe();
        Found second = join(view, Await.get(list()));
        Map<Long, GroupState> after = second.registry;
        Set<Long> suspects = second.suspects();
        if (after == null) {
            return second;
        }
        Map<Long, ClusterView.Group> sound = new TreeMap<>();
        first.groups.stream()
                .filter(group -> !suspected.contains(group.groupId()))
                .forEach(group -> sound.put(group.groupId(), group));
        List<ClusterView.Group> groups = second.groups.stream()
                .flatMap(group -> {
                    long id = group.groupId();
                    return !suspects.contains(id) || (suspected.contains(id) && before.get(id) == after.get(id))
                            ? Stream.of(group)
                            : Stream.ofNullable(sound.get(id));
                })
                .toList();
        return new Found(view, groups, second.system, after);
    }

    /** Completes with null if the metadata group has no quorum. */
    private CompletableFuture<@Nullable SortedMap<Long, GroupState>> list() {
        return server.host().groups().list(ASK).handle((groups, noQuorum) -> groups);
    }

    private ClusterView observe() {
        return Await.get(server.host().placement().observe(ASK));
    }

    private Found join(ClusterView view, @Nullable Map<Long, GroupState> registry) {
        Map<Long, ClusterView.Group> groups = new TreeMap<>();
        view.groups().forEach(group -> groups.put(group.groupId(), group));
        if (registry != null) {
            destroyedAmong(groups.keySet().stream().filter(id -> !registry.containsKey(id)))
                    .forEach(groups::remove);
            registry.keySet().forEach(id -> groups.computeIfAbsent(id, StatusPoll::unreported));
        }
        if (server.identity().record().joined()) {
            groups.computeIfAbsent(Placement.METADATA_GROUP, StatusPoll::unreported);
        }
        List<ClusterView.Group> system = server.systemGroups().keySet().stream()
                .flatMap(id -> Stream.ofNullable(groups.get(id)))
                .toList();
        groups.keySet().removeIf(ReservedGroups::contains);
        return new Found(view, List.copyOf(groups.values()), system, registry);
    }

    /** A destroyed group can still have replicas. One whose state cannot be read counts as existing. */
    private List<Long> destroyedAmong(Stream<Long> ids) {
        Map<Long, CompletableFuture<Boolean>> asked = new TreeMap<>();
        ids.filter(id -> id != Placement.METADATA_GROUP)
                .forEach(id -> asked.put(
                        id, server.host().groups().state(id, ASK).handle((state, _) -> state == GroupState.DESTROYED)));
        asked.values().removeIf(destroyed -> !Await.get(destroyed));
        return List.copyOf(asked.keySet());
    }

    private static ClusterView.Group unreported(long id) {
        return new ClusterView.Group(id, "", 0, 0, 0, List.of());
    }

    private ClusterStatus.Server serverOf(
            String id, @Nullable PlacementConfig config, Found found, @Nullable Report report) {
        int replicas = 0;
        int leaders = 0;
        long maxLag = 0;
        for (ClusterView.Group group : found.groups) {
            leaders += group.leader().equals(id) ? 1 : 0;
            for (ClusterView.Replica replica : group.replicas()) {
                if (replica.hostId().equals(id)) {
                    replicas++;
                    maxLag = Math.max(maxLag, GroupCondition.lagOf(replica, group));
                }
            }
        }
        PlacementConfig.Host entry = config == null ? null : config.hosts().get(id);
        boolean leaving = config != null && (entry == null || entry.leaving());
        String moves = "";
        if (config != null && leaving) {
            moves = MoveProgress.describeLeaving(config, found.view, id);
        } else if (config != null && isChanging(id, found.view)) {
            moves = MoveProgress.describeJoining(config, found.view, id);
        }
        String address = server.host().addresses().getOrDefault(id, entry == null ? "" : entry.address());
        return new ClusterStatus.Server(
                id,
                address,
                entry == null ? "" : entry.zone(),
                report != null,
                leaving,
                replicas,
                leaders,
                maxLag,
                moves,
                report == null ? Report.NONE : report);
    }

    private static boolean isChanging(String id, ClusterView view) {
        return view.groups().stream()
                .flatMap(group -> group.replicas().stream())
                .anyMatch(replica -> replica.hostId().equals(id) && (replica.isJoining() || replica.lost()));
    }

    private static int plannedMoves(PlacementConfig config, ClusterView view) {
        return (int) Planner.plan(config, view).stream()
                .filter(move -> move.reason() != Move.Reason.LEADER)
                .count();
    }

    private static GroupStatus.Replica replicaOf(
            ClusterView.Replica replica, ClusterView.Group group, ClusterView view) {
        boolean damaged =
                replica.damage() != ClusterView.Damage.NONE && replica.problem().isEmpty();
        return new GroupStatus.Replica(
                replica.hostId(),
                GroupCondition.stateOf(replica, view),
                !replica.isMoving() ? "" : replica.target() == MemberRole.LEAVING ? "leaving" : "joining",
                GroupCondition.lagOf(replica, group),
                damaged ? "its state is damaged" : replica.problem());
    }

    private List<Problem> problems(@Nullable PlacementConfig config, Found found, List<ClusterStatus.Server> servers) {
        List<Problem> problems = new ArrayList<>();
        Predicate<String> isUp = id -> found.view.hosts().containsKey(id)
                && found.view.hosts().getOrDefault(id, ClusterView.Host.UP).up();
        List<ClusterStatus.Server> down =
                servers.stream().filter(each -> !each.up()).toList();
        if (servers.size() > 2 && down.size() == servers.size() - 1) {
            problems.add(Problem.ofHost(
                    ProblemKind.STATUS_INCOMPLETE,
                    server.id(),
                    server.id() + " reaches no other server, so this status may show only its own isolation"));
        }
        DirectoryAdvice advice = adviceForDirectories(found);
        for (ClusterStatus.Server each : down) {
            problems.addAll(describeDown(each, isUp.test(each.id()), advice));
        }
        if (config != null && !config.hosts().containsKey(server.id())) {
            problems.add(Problem.ofHost(
                    ProblemKind.SERVER_REMOVED,
                    server.id(),
                    server.id() + " has answered, but is no member of the cluster, so this status may be outdated;"
                            + " ask another seed, and stop it if it was removed"));
        }
        problems.addAll(unobserved(found.view, servers));
        if (config != null && found.registry == null) {
            problems.add(
                    Problem.ofGroup(
                            ProblemKind.METADATA_UNAVAILABLE,
                            Placement.METADATA_GROUP,
                            "the metadata group does not answer, so no replica can move, and groups may be missing from"
                                    + " this status; bring back the servers that are down, or see flotilla recover if their disks are lost"));
        }
        for (ClusterView.Group group : found.system) {
            for (GroupCondition condition : GroupCondition.values()) {
                if (!isGone(group, config, found) && condition.holds(group, found.view, isUp)) {
                    problems.add(Problem.ofGroup(
                            kindOf(condition),
                            group.groupId(),
                            "the system group " + nameOf(group) + " has " + nounOf(condition) + "; "
                                    + remedy(condition)));
                }
            }
        }
        List<ClusterView.Group> existing = found.groups.stream()
                .filter(group ->
                        !isGone(group, config, found) && !found.system.contains(group) && !found.isBeingCreated(group))
                .toList();
        problems.addAll(new LostGroups(server)
                .describe(Stream.concat(found.system.stream(), found.groups.stream())
                        .filter(group -> isGone(group, config, found))
                        .map(ClusterView.Group::groupId)
                        .toList()));
        problems.addAll(conditions(existing, found.view, isUp));
        String obstacle = MoveProgress.obstacle(found.view);
        if (!obstacle.isEmpty()) {
            problems.add(Problem.of(ProblemKind.MOVE_BLOCKED, "a move is waiting: " + obstacle));
        }
        return problems;
    }

    /**
     * Describes the servers that have answered, but not the poll of the replicas, which may have used an older
     * configuration. No move to them is planned, so the status must not pass for settled.
     */
    static List<Problem> unobserved(ClusterView view, List<ClusterStatus.Server> servers) {
        return servers.stream()
                .filter(each -> {
                    ClusterView.Host polled = view.hosts().get(each.id());
                    return each.up() && (polled == null || !polled.up());
                })
                .map(each -> Problem.ofHost(
                        ProblemKind.STATUS_INCOMPLETE,
                        each.id(),
                        "server " + each.id() + " is up, but has not reported its replicas yet; ask again"))
                .toList();
    }

    private DirectoryAdvice adviceForDirectories(Found found) {
        if (!doAllGroupsRun(found)) {
            return DirectoryAdvice.KEEP;
        }
        return mayHaveForgottenGroups(found) ? DirectoryAdvice.INSPECT : DirectoryAdvice.MOVE_ASIDE;
    }

    /** Whether each group of the registry runs, and no extension has a problem, such as data in a forgotten group. */
    private boolean doAllGroupsRun(Found found) {
        return found.registry != null
                && server.extensions().problems().isEmpty()
                && Stream.concat(found.system.stream(), found.groups.stream()).allMatch(StatusPoll::runs);
    }

    /** A repaired registry may lack groups that only the lost servers knew. */
    private boolean mayHaveForgottenGroups(Found found) {
        ClusterId cluster = server.identity().id();
        return (cluster != null && cluster.generation() > 0)
                || found.view.groups().stream()
                        .anyMatch(group -> group.groupId() == Placement.METADATA_GROUP
                                && new LeaderInfo(group.groupId(), 0, "", group.term()).repairCount() > 0);
    }

    /**
     * Whether the servers that have answered suffice for a group. A leader alone does not show that: it may not have
     * noticed that its quorum is gone, and a damaged replica can lead.
     */
    static boolean runs(ClusterView.Group group) {
        List<ClusterView.Replica> voters = group.replicas().stream()
                .filter(replica -> replica.role() != MemberRole.LEARNER)
                .toList();
        List<ClusterView.Replica> working = voters.stream()
                .filter(replica -> replica.state() != null && VOTING.contains(replica.state()))
                .toList();
        return !group.leader().isEmpty()
                && 2 * working.size() > voters.size()
                && working.stream()
                        .anyMatch(replica ->
                                replica.state() != ReplicaRole.WITNESS && replica.damage() == ClusterView.Damage.NONE);
    }

    private List<Problem> describeDown(ClusterStatus.Server down, boolean answersAsHost, DirectoryAdvice advice) {
        String id = down.id();
        String start = "server " + id + " is down or unreachable";
        if (answersAsHost) {
            return List.of(Problem.ofHost(
                    ProblemKind.SERVER_DOWN,
                    id,
                    "host " + id + " is up, but does not answer as a server; upgrade it if this lasts"));
        } else if (down.leaving()) {
            return List.of(Problem.ofHost(ProblemKind.SERVER_DOWN, id, start + ", and is being removed"));
        } else if (server.identity().isStranger(id)) {
            return downWithAdvice(
                    id,
                    start + ", because it has the data of another cluster or recovery plan; ",
                    DirectoryAdvice.FOLLOW_REFUSAL);
        }
        return downWithAdvice(
                id, start + ", unless a warning says that it is refused; start it with its disk mounted. ", advice);
    }

    /** The advice is a value of its own, but its text ends the line of the server. */
    private static List<Problem> downWithAdvice(String id, String start, DirectoryAdvice advice) {
        return List.of(
                Problem.ofHost(ProblemKind.SERVER_DOWN, id, start + advice.text),
                Problem.ofHost(advice.kind, id, advice.text));
    }

    /** Whether a group has existed, and all servers have answered without a replica of it. */
    private static boolean isGone(ClusterView.Group group, @Nullable PlacementConfig config, Found found) {
        return config != null
                && group.replicas().isEmpty()
                && (found.registry == null || found.registry.get(group.groupId()) == GroupState.ACTIVE)
                && LostGroups.isNowhere(group.groupId(), config, found.view);
    }

    private static ProblemKind kindOf(GroupCondition condition) {
        return switch (condition) {
            case ELECTING -> ProblemKind.NO_LEADER;
            case NO_QUORUM -> ProblemKind.NO_QUORUM;
            case LOST_QUORUM -> ProblemKind.QUORUM_LOST;
            case QUARANTINED -> ProblemKind.QUARANTINED;
            case MISSING_REPLICA, LOST_REPLICA -> ProblemKind.TOO_FEW_COPIES;
            case LAGGING -> ProblemKind.MEMBER_BEHIND;
        };
    }

    private static String nounOf(GroupCondition condition) {
        return switch (condition) {
            case ELECTING, NO_QUORUM -> "no leader";
            case LOST_QUORUM -> "lost its majority with its disks";
            case QUARANTINED -> "a quarantined replica";
            case MISSING_REPLICA, LOST_REPLICA -> "a missing replica";
            case LAGGING -> "a lagging replica";
        };
    }

    /** Neither an election nor a rebuild helps a group that quarantines have stopped, so it gets only its own line. */
    private static List<Problem> conditions(List<ClusterView.Group> groups, ClusterView view, Predicate<String> isUp) {
        List<Problem> problems = new ArrayList<>();
        Predicate<ClusterView.Group> stopped = group -> statusOf(group, view).isStoppedByQuarantine();
        List<ClusterView.Group> halted = only(stopped, groups);
        GroupCondition.QUARANTINED
                .describe(halted, view, isUp)
                .ifPresent(
                        text -> problems.add(
                                Problem.ofGroup(
                                        ProblemKind.GROUP_STOPPED,
                                        first(GroupCondition.QUARANTINED, halted, view, isUp),
                                        text
                                                + "; too few others are left, so they serve nothing. If a command threw, restart the servers one by one with a build that handles it. If a quarantine remains, fix the cause in that server's log, and run flotilla resume")));
        List<ClusterView.Group> others = only(stopped.negate(), groups);
        for (GroupCondition condition : GroupCondition.values()) {
            condition
                    .describe(others, view, isUp)
                    .ifPresent(text -> problems.add(Problem.ofGroup(
                            kindOf(condition), first(condition, others, view, isUp), text + "; " + remedy(condition))));
        }
        return problems;
    }

    private static long first(
            GroupCondition condition, List<ClusterView.Group> groups, ClusterView view, Predicate<String> isUp) {
        return groups.stream()
                .filter(group -> condition.holds(group, view, isUp))
                .findFirst()
                .orElseThrow()
                .groupId();
    }

    /** Replaces the other groups by ones in no condition, so that they still count towards the total. */
    private static List<ClusterView.Group> only(Predicate<ClusterView.Group> wanted, List<ClusterView.Group> groups) {
        return groups.stream()
                .map(group ->
                        wanted.test(group) ? group : new ClusterView.Group(group.groupId(), "any", 0, 0, 0, List.of()))
                .toList();
    }

    private static String remedy(GroupCondition condition) {
        return switch (condition) {
            case ELECTING -> "wait for an election; if this lasts, check the network and the servers' logs";
            case NO_QUORUM -> "bring back a majority of their servers; if those are gone, see flotilla recover";
            case LOST_QUORUM -> "mount those disks; if they are lost, see flotilla recover, or restore a backup";
            case QUARANTINED -> "fix the cause in that server's log, then run flotilla resume or flotilla rebuild";
            case MISSING_REPLICA -> "flotilla groups names the server; if this lasts, read its log";
            case LOST_REPLICA -> "placement rebuilds it, but only while its group and the metadata group have a leader";
            case LAGGING -> "check that server's disk and network; flotilla groups names it";
        };
    }
}
