package io.flotilla.host.placement;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.host.replicas.Copies;
import io.flotilla.model.MemberRole;
import io.flotilla.placement.ClusterView;
import io.flotilla.placement.Move;
import io.flotilla.placement.Placement;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.placement.Planner;
import io.flotilla.request.Backoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What the driver has learned over several rounds: how long hosts have been down and replicas blocked, and which hosts
 * have failed to take a replica or a leadership. A new driver starts without this history. Owned by the driver's
 * thread.
 *
 * <p>If a new replica is declined or unreachable, or fails to open or restore, placement chooses another host or
 * cancels the move. A restore continues if it is only slow, or has no alternative. If the leader cannot write its log,
 * or no replica supplies a snapshot, another voter takes over; without one, the move waits.
 */
final class Obstacles {
    private static final int MAX_LINES = 20;
    private static final long REMEMBER_FAILURE_NS = Duration.ofHours(1).toNanos();

    private record Member(long groupId, String hostId) {}

    private static final Comparator<Member> ORDER =
            Comparator.comparingLong(Member::groupId).thenComparing(Member::hostId);

    private final Backoff replicas = new Backoff(Duration.ofSeconds(20), Duration.ofSeconds(80));
    private final Backoff leaders = new Backoff(Duration.ofSeconds(2), Duration.ofSeconds(60));
    private final Map<String, Long> downSinceNs = new TreeMap<>();
    private Map<Member, Long> blockedSinceNs = new TreeMap<>(ORDER);

    /** Blocked members for which placement has already paused moves to their host. */
    private final Set<Member> blamed = new TreeSet<>(ORDER);
    /** By group id: when a new member last failed to join. */
    private final Map<Long, Long> failedAtNs = new TreeMap<>();

    /** Records a new view, and returns it with the durations and pauses filled in. */
    ClusterView update(PlacementConfig config, ClusterView view, long nowNs) {
        Map<Member, Long> blocked = new TreeMap<>(ORDER);
        List<ClusterView.Group> groups = view.groups().stream()
                .map(group ->
                        group.isMoving() && !group.leader().isEmpty() ? withDurations(group, blocked, nowNs) : group)
                .toList();
        blockedSinceNs = blocked;
        blamed.retainAll(blocked.keySet());
        failedAtNs.values().removeIf(atNs -> nowNs - atNs > REMEMBER_FAILURE_NS);
        groups.stream()
                .filter(group -> group.isMoving() && isChangeable(group, config))
                .forEach(group -> pauseBlockedHosts(group, nowNs));
        downSinceNs
                .keySet()
                .removeIf(
                        id -> view.hosts().getOrDefault(id, ClusterView.Host.UP).up());
        SortedMap<String, ClusterView.Host> hosts = new TreeMap<>(view.hosts());
        hosts.replaceAll((id, state) -> state.up()
                ? new ClusterView.Host(
                        true,
                        state.acceptsLeaders() && !leaders.isPaused(id, nowNs),
                        Duration.ZERO,
                        state.acceptsReplicas() && !replicas.isPaused(id, nowNs),
                        state.stoppedGroups(),
                        state.slow(),
                        state.downLinks(),
                        state.badLinks())
                : ClusterView.Host.down(Duration.ofNanos(nowNs - downSinceNs.computeIfAbsent(id, key -> nowNs))));
        return new ClusterView(hosts, groups);
    }

    private ClusterView.Group withDurations(ClusterView.Group group, Map<Member, Long> blocked, long nowNs) {
        List<ClusterView.Replica> members = new ArrayList<>();
        for (ClusterView.Replica replica : group.replicas()) {
            Duration blockedFor = Duration.ZERO;
            Member member = new Member(group.groupId(), replica.hostId());
            Long knownSinceNs = blockedSinceNs.get(member);
            if (!replica.problem().isEmpty()) {
                long sinceNs = knownSinceNs == null ? nowNs : knownSinceNs;
                blocked.put(member, sinceNs);
                blockedFor = Duration.ofNanos(nowNs - sinceNs);
            } else if (knownSinceNs != null && replica.state() == null) {
                // Keep the member blocked: its host reports no problem while it handles another invitation, which may
                // fail too.
                blocked.put(member, knownSinceNs);
            }
            members.add(new ClusterView.Replica(
                    replica.hostId(),
                    replica.role(),
                    replica.target(),
                    replica.lost(),
                    replica.state(),
                    replica.appliedIndex(),
                    replica.problem(),
                    blockedFor,
                    replica.damage()));
        }
        return new ClusterView.Group(
                group.groupId(),
                group.leader(),
                group.term(),
                group.membershipIndex(),
                group.commitIndex(),
                members,
                group.unfitHosts());
    }

    private static boolean isChangeable(ClusterView.Group group, PlacementConfig config) {
        return (config.manages(group.groupId()) || group.groupId() == Placement.METADATA_GROUP)
                && group.leaderProblem().isEmpty()
                && group.replicas().stream()
                        .allMatch(replica ->
                                replica.target() == MemberRole.VOTER || replica.target() == MemberRole.LEAVING);
    }

    /** Pauses moves to the host of a blocked new member, once per attempt to add that member. */
    private void pauseBlockedHosts(ClusterView.Group group, long nowNs) {
        for (ClusterView.Replica replica : group.replicas()) {
            if (replica.isJoining()
                    && replica.blockedFor().compareTo(Planner.STALLED) >= 0
                    && blamed.add(new Member(group.groupId(), replica.hostId()))) {
                replicas.onFailure(replica.hostId(), name(group) + " could not join it: " + replica.problem(), nowNs);
                failedAtNs.put(group.groupId(), nowNs);
            }
        }
    }

    /**
     * Sorts the moves so that groups whose new member failed to join come last and cannot starve the others. The most
     * recent failure is at the end. Groups that are already moving are not postponed.
     */
    List<Move> sortMoves(List<Move> moves, ClusterView view, long nowNs) {
        if (failedAtNs.isEmpty()) {
            return moves;
        }
        Map<Long, Long> ageNs = new TreeMap<>();
        failedAtNs.forEach((groupId, atNs) -> ageNs.put(groupId, nowNs - atNs));
        view.groups().stream().filter(ClusterView.Group::isMoving).forEach(group -> ageNs.remove(group.groupId()));
        return moves.stream()
                .sorted(Comparator.comparingLong(move -> -ageNs.getOrDefault(move.groupId(), Long.MAX_VALUE)))
                .toList();
    }

    /**
     * Pauses leadership transfers to a host after a transfer has failed, because each attempt blocks the group's
     * writes.
     */
    void onTransferFailed(String hostId, long nowNs) {
        leaders.onFailure(hostId, "", nowNs);
    }

    void clear() {
        replicas.clear();
        leaders.clear();
        downSinceNs.clear();
        blockedSinceNs.clear();
        blamed.clear();
        failedAtNs.clear();
    }

    /** Why the change in progress cannot finish; null if nothing is known to prevent it. */
    static @Nullable String moveProblem(ClusterView.Group group, ClusterView view) {
        if (group.leader().isEmpty()) {
            return "the group has no leader";
        }
        for (ClusterView.Replica replica : group.replicas()) {
            if (replica.state() == ReplicaRole.LEADER && replicaProblem(replica, view) != null) {
                return replicaProblem(replica, view);
            }
        }
        int margin = 0;
        String missing = null;
        for (ClusterView.Replica replica : group.replicas()) {
            String reason = replicaProblem(replica, view);
            if (reason != null && replica.isJoining()) {
                return reason;
            }
            if (replica.target() == MemberRole.VOTER || replica.target() == MemberRole.WITNESS) {
                margin += reason == null ? 1 : -1;
                missing = reason == null ? missing : reason;
            }
        }
        return margin > 0 ? null : "the new voters have no majority; " + missing;
    }

    /**
     * If the group's leader is blocked, returns the host of a healthy voter, preferably one that stays in the group;
     * otherwise null.
     */
    static @Nullable String successorOfBlockedLeader(ClusterView.Group group, ClusterView view) {
        if (group.replicas().stream()
                .noneMatch(replica -> replica.state() == ReplicaRole.LEADER && replicaProblem(replica, view) != null)) {
            return null;
        }
        return group.replicas().stream()
                .filter(replica -> replica.role() == MemberRole.VOTER
                        && replica.state() == ReplicaRole.FOLLOWER
                        && replica.problem().isEmpty()
                        && replica.damage() == ClusterView.Damage.NONE
                        && view.hosts()
                                .getOrDefault(replica.hostId(), ClusterView.Host.UP)
                                .acceptsLeaders())
                .min(Comparator.comparing(ClusterView.Replica::isMoving))
                .map(ClusterView.Replica::hostId)
                .orElse(null);
    }

    private static @Nullable String replicaProblem(ClusterView.Replica replica, ClusterView view) {
        if (view.hosts()
                        .getOrDefault(replica.hostId(), ClusterView.Host.UP)
                        .downFor()
                        .compareTo(Planner.STALLED)
                >= 0) {
            return "host " + replica.hostId() + " is down";
        }
        return replica.blockedFor().compareTo(Planner.STALLED) >= 0
                ? "on host " + replica.hostId() + ", " + replica.problem()
                : null;
    }

    /** Describes what keeps placement from finishing its work, for the host's health. */
    List<Problem> describe(
            PlacementConfig config, ClusterView view, Departures departures, Set<Long> planned, long nowNs) {
        List<Problem> problems = new ArrayList<>();
        for (String hostId : config.hosts().keySet()) {
            String reason = replicas.reason(hostId, nowNs);
            if (reason != null) {
                problems.add(Problem.ofHost(
                        ProblemKind.HOST_AVOIDED,
                        hostId,
                        "placement gives host " + hostId + " no new replicas for now, because " + reason));
            }
        }
        departures
                .reasonsToKeep()
                .forEach((hostId, reason) -> problems.add(Problem.ofHost(
                        ProblemKind.MOVE_BLOCKED, hostId, "placement keeps leaving host " + hostId + ": " + reason)));
        for (ClusterView.Group group : view.groups()) {
            String reason = group.isMoving()
                    ? moveProblem(group, view)
                    : planned.contains(group.groupId()) ? null : unplannedMoveProblem(group, config, view);
            if (reason != null) {
                problems.add(new Problem(
                        ProblemKind.MOVE_BLOCKED,
                        group.groupId(),
                        null,
                        group.isMoving() ? null : leavingHostOf(group, config).orElse(null),
                        "placement cannot move " + name(group) + ": " + reason));
            }
        }
        if (problems.size() > MAX_LINES) {
            int omitted = problems.size() - MAX_LINES;
            problems.subList(MAX_LINES, problems.size()).clear();
            problems.add(Problem.of(ProblemKind.MOVE_BLOCKED, "placement has " + omitted + " more problems"));
        }
        return List.copyOf(problems);
    }

    /**
     * For a group without a planned move, explains why it stays on a leaving host or is missing from a host that it is
     * pinned to.
     */
    private static @Nullable String unplannedMoveProblem(
            ClusterView.Group group, PlacementConfig config, ClusterView view) {
        List<String> hosts = group.replicas().stream()
                .map(ClusterView.Replica::hostId)
                .sorted()
                .toList();
        List<String> pin = config.pins().getOrDefault(group.groupId(), hosts);
        String need = leavingHostOf(group, config)
                .map(id -> "it is on leaving host " + id)
                .orElse(pin.equals(hosts) ? null : "it is pinned to " + pin);
        if (need == null) {
            return null;
        }
        if (!config.manages(group.groupId()) && group.groupId() != Placement.METADATA_GROUP) {
            return need + ", but is outside the managed range; change its members yourself";
        }
        if (group.replicas().stream().anyMatch(replica -> replica.role() != MemberRole.VOTER)) {
            return need + ", but has learners or witnesses; change its members yourself";
        }
        if (!group.leaderProblem().isEmpty()) {
            return need + ", but on its leader's host " + group.leader() + ", " + group.leaderProblem();
        }
        List<String> unable = view.hosts().entrySet().stream()
                .filter(host -> config.hosts().containsKey(host.getKey())
                        && !host.getValue().acceptsReplicas())
                .map(Map.Entry::getKey)
                .toList();
        return need
                + (group.leader().isEmpty()
                        ? ", but has no leader"
                        : ", but these hosts take no replicas now: " + unable
                                + Copies.describeUnfit(group.unfitHosts()));
    }

    private static Optional<String> leavingHostOf(ClusterView.Group group, PlacementConfig config) {
        return group.replicas().stream()
                .map(ClusterView.Replica::hostId)
                .sorted()
                .filter(id ->
                        config.hosts().containsKey(id) && config.hosts().get(id).leaving())
                .findFirst();
    }

    private static String name(ClusterView.Group group) {
        return group.groupId() == Placement.METADATA_GROUP ? "the metadata group" : "group " + group.groupId();
    }
}
