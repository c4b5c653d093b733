package io.flotilla.sim.fleet;

import io.flotilla.GroupInfo;
import io.flotilla.HostHealth;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.model.Member;
import io.flotilla.model.Membership;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.Move;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.placement.Planner;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Finds what keeps a fleet from being converged. It makes no request, so it wakes no group. */
final class Convergence {
    record Problem(Invariant invariant, String message) {}

    private final Cluster cluster;

    Convergence(Cluster cluster) {
        this.cluster = cluster;
    }

    boolean isRecoverable() {
        return cluster.groups.values().stream().allMatch(this::isRecoverable);
    }

    /** The remaining replicas of a destroyed group cannot learn of that if every record of it was wiped. */
    private boolean isRecoverable(GroupModel group) {
        if (!group.destroyed) {
            return group.copies.isRecoverable();
        }
        return !group.isDestructionForgotten()
                || (group.destroyAcknowledged && leftover(group, hostId -> false) == null);
    }

    /** Returns the first problem; null if there is none. */
    @Nullable
    Problem find() {
        for (GroupModel group : cluster.groups.values()) {
            GroupInfo leader = cluster.leaderInfo(group);
            String problem;
            if (!isRecoverable(group)) {
                continue;
            } else if (group.destroyed) {
                problem = leftover(group, hostId -> false);
            } else if (leader == null) {
                return new Problem(Invariant.ELECTABLE, group + " has no leader");
            } else {
                problem = replicaProblem(group, leader);
            }
            if (problem != null) {
                return new Problem(Invariant.CONVERGES, group + ": " + problem);
            }
            Problem timers = cluster.settings.timers() && !group.isMetadata() ? timerProblem(group, leader) : null;
            if (timers != null) {
                return timers;
            }
        }
        if (!isRecoverable()) {
            return null;
        }
        String problem = cluster.settings.placement() ? placementProblem() : null;
        return problem != null ? new Problem(Invariant.CONVERGES, problem) : healthProblem();
    }

    private static @Nullable Problem timerProblem(GroupModel group, @Nullable GroupInfo leader) {
        List<Long> expected =
                leader == null ? List.of() : List.of(leader.leader().term());
        if (!group.leaderships.running().equals(expected)) {
            return new Problem(
                    Invariant.LEADER_TASKS,
                    group + " runs the tasks of terms " + group.leaderships.running() + ", not " + expected);
        }
        return leader != null && group.history.latest().deadlineMs() != ChainState.NO_DEADLINE
                ? new Problem(Invariant.GROUP_TIME, group + " has not fired its timer: " + group.history.latest())
                : null;
    }

    private @Nullable String replicaProblem(GroupModel group, GroupInfo leader) {
        Membership membership = leader.membership();
        if (membership.isChanging() || leader.commitIndex() < leader.lastIndex()) {
            return "its leader has not finished: " + leader;
        }
        for (Map.Entry<Long, Member> member : membership.members().entrySet()) {
            FleetHost host = cluster.host(member.getValue().hostId());
            GroupInfo info = host.info(group.id);
            if (info == null || info.replicaId() != member.getKey()) {
                return "member " + member.getKey() + " does not run on " + host;
            }
            if (!info.leader().equals(leader.leader()) || info.appliedIndex() != leader.lastIndex()) {
                return host + " is behind its leader: " + info;
            }
            if (!group.isMetadata()
                    && !member.getValue().witness()
                    && !group.history
                            .latest()
                            .equals(ChainState.decode(host.runningNode().staleRead(group.id, Clients.QUERY)))) {
                return host + " does not have " + group.history.latest();
            }
        }
        return leftover(group, membership::hasHost);
    }

    private @Nullable String leftover(GroupModel group, Predicate<String> isMember) {
        for (FleetHost host : cluster.hosts) {
            if (!isMember.test(host.id)
                    && (group.copies.on(host.id) != null || host.application.disk.containsKey(group.id))) {
                return host + " is not a member, but keeps its " + (group.copies.on(host.id) != null ? "log" : "state");
            }
        }
        return null;
    }

    private @Nullable String placementProblem() {
        PlacementConfig config = cluster.placementConfig();
        if (config == null) {
            return "no host has a configuration";
        }
        List<String> staying = PlacementOperations.staying(config);
        for (String hostId : config.hosts().keySet()) {
            if (!staying.contains(hostId)
                    && cluster.groups.values().stream().allMatch(group -> group.copies.on(hostId) == null)) {
                return hostId + " has no replicas, but is still leaving";
            }

            if (!config.equals(cluster.host(hostId).cachedConfig())) {
                return hostId + " does not have configuration " + config.version();
            }
        }
        LeaderBalancing balancing =
                Objects.requireNonNullElse(cluster.settings.leaderBalancing(), LeaderBalancing.DEFAULT);
        Map<String, Integer> replicas = new TreeMap<>();
        List<ClusterView.Group> observed = new ArrayList<>();
        for (GroupModel group : cluster.groups.values()) {
            GroupInfo leader = cluster.leaderInfo(group);
            if (cluster.isManaged(group) && leader != null) {
                List<String> hosts =
                        leader.membership().all().values().stream().sorted().toList();
                if (!isPlaced(config, group, hosts)) {
                    return group + " is on " + hosts + ", against " + config;
                }
                Set<String> preferred = balancing.preferredHosts().apply(group.id);
                if (config.balancing().maxTransfers() > 0
                        && hosts.stream().anyMatch(host -> preferred.contains(host) && staying.contains(host))
                        && !preferred.contains(leader.leader().hostId())) {
                    return group + " is led on " + leader.leader().hostId() + ", not on its preferred host "
                            + preferred;
                }
                hosts.forEach(host -> replicas.merge(host, 1, Integer::sum));
                observed.add(view(leader));
            }
        }
        SortedMap<String, ClusterView.Host> up = new TreeMap<>();
        cluster.hosts.forEach(host -> up.put(host.id, ClusterView.Host.UP));
        List<Move> moves = Planner.plan(config, new ClusterView(up, observed), balancing);
        return moves.isEmpty() ? null : "the fleet is not balanced, with replicas " + replicas + ": " + moves;
    }

    private static boolean isPlaced(PlacementConfig config, GroupModel group, List<String> hosts) {
        List<String> pin = config.pins().get(group.id);
        if (pin != null) {
            return pin.equals(hosts);
        }
        int wanted = group.isMetadata() ? 3 : config.replicas();
        return hosts.size() == wanted
                && PlacementOperations.staying(config).containsAll(hosts)
                && zones(config, hosts) == Math.min(wanted, zones(config, PlacementOperations.staying(config)));
    }

    private static long zones(PlacementConfig config, Collection<String> hosts) {
        return config.hosts().entrySet().stream()
                .filter(host -> hosts.contains(host.getKey()))
                .map(host -> host.getValue().zone().isEmpty()
                        ? host.getKey()
                        : host.getValue().zone())
                .distinct()
                .count();
    }

    private static ClusterView.Group view(GroupInfo leader) {
        List<ClusterView.Replica> replicas = leader.membership().members().values().stream()
                .map(member -> new ClusterView.Replica(
                        member.hostId(),
                        member.role(),
                        member.target(),
                        false,
                        ReplicaRole.FOLLOWER,
                        leader.lastIndex(),
                        "",
                        Duration.ZERO,
                        ClusterView.Damage.NONE))
                .toList();
        return new ClusterView.Group(
                leader.groupId(),
                leader.leader().hostId(),
                leader.leader().term(),
                leader.membershipIndex(),
                leader.commitIndex(),
                replicas);
    }

    private @Nullable Problem healthProblem() {
        for (FleetHost host : cluster.hosts) {
            HostHealth health = host.runningNode().health();
            if (!health.ready() || !health.problemValues().stream().allMatch(this::isExpected)) {
                return new Problem(Invariant.HONEST_HEALTH, host + " has converged, but reports " + health);
            }
        }
        return null;
    }

    /** Whether a problem is a lasting condition that the operator has asked for. */
    private boolean isExpected(io.flotilla.Problem problem) {
        GroupModel group = problem.group() == null ? null : cluster.groups.get(problem.group());
        if (group == null) {
            return false;
        } else if (problem.kind() == ProblemKind.MOVE_BLOCKED) {
            return !cluster.isManaged(group) && problem.host() != null; // it is on that leaving host
        }
        // A single copy brings the rest of its leader's status into health.
        GroupInfo leader = cluster.leaderInfo(group);
        return leader != null
                && leader.membership().voters().size() == 1
                && leader.has(ProblemKind.SINGLE_COPY)
                && leader.has(problem.kind());
    }
}
