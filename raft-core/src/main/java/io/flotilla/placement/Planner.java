package io.flotilla.placement;

import io.flotilla.ReplicaRole;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.model.MemberRole;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the moves that bring a cluster in line with its configuration. It is a pure function.
 *
 * <p>It leaves alone groups that have no working leader, are already moving, or have permanent learners or witnesses.
 * It plans leadership transfers only when no replica has to move. A balanced cluster yields no move.
 */
public final class Planner {
    /** A move is planned again once a replica that it needs has been down or blocked for this long. */
    public static final Duration STALLED = Duration.ofSeconds(10);

    private final PlacementConfig config;
    private final ClusterView view;
    private final LeaderBalancing leaders;
    private final Map<String, PlannedHost> hosts = new TreeMap<>();
    private final Map<String, Integer> zones = new TreeMap<>();
    private final List<PlannedHost> available;
    private final List<PlannedHost> receivers;

    /** The groups that may be changed. */
    private final List<PlannedGroup> groups = new ArrayList<>();

    private Planner(PlacementConfig config, ClusterView view, LeaderBalancing leaders) {
        this.leaders = leaders;
        this.config = config;
        this.view = view;
        List<PlannedHost> members = config.hosts().keySet().stream()
                .map(this::host)
                .filter(host -> !host.leaving)
                .toList();
        int staying = members.size();
        available = members.stream().filter(PlannedHost::isAvailable).toList();
        receivers = members.stream().filter(PlannedHost::acceptsReplicas).toList();
        // No host counts as dead if over a third are down. That suggests a partition, and rebuilding would only
        // overload the rest.
        Duration replaceAfter = config.balancing().replaceAfter();
        if (!replaceAfter.isZero() && 3 * (staying - available.size()) <= staying) {
            members.forEach(host -> host.dead = host.state.downFor().compareTo(replaceAfter) >= 0);
        }
    }

    /** Returns at most one move per group, the most urgent first. Any subset of them can be carried out. */
    public static List<Move> plan(PlacementConfig config, ClusterView view) {
        return plan(config, view, LeaderBalancing.DEFAULT);
    }

    /** As {@link #plan(PlacementConfig, ClusterView)}, and moves leaders to the preferred hosts of {@code leaders}. */
    public static List<Move> plan(PlacementConfig config, ClusterView view, LeaderBalancing leaders) {
        return new Planner(config, view, leaders).plan();
    }

    private List<Move> plan() {
        view.groups().stream()
                .filter(group -> config.manages(group.groupId()) || group.groupId() == Placement.METADATA_GROUP)
                .forEach(this::addObservedGroup);
        for (PlannedGroup group : groups) {
            List<String> pin = config.pins().get(group.observed.groupId());
            if (pin != null) {
                applyPin(group, pin.stream().map(this::host).toList());
                if (group.hosts.size() == pin.size()) {
                    replaceDamaged(group, false);
                }
                continue;
            }
            restoreReplicaCount(group);
            if (group.reason == null) {
                replaceDamaged(group, true);
            }
            if (group.hosts.stream().allMatch(host -> host.isAvailable() && group.worksOn(host))
                    && group.observed.replicas().stream()
                            .allMatch(replica -> replica.damage() == ClusterView.Damage.NONE)) {
                spreadOverZones(group);
                if (group.isCounted()) {
                    group.hosts.forEach(host -> host.movable.add(group));
                }
            }
        }
        Comparator<Move> order = byGain();
        new LoadSpreader(receivers, false).run();
        List<Move> moves = new ArrayList<>();
        groups.forEach(group -> addMove(group, moves));
        // Ties are broken by descending group id, so the metadata group, which has the highest id, goes first.
        moves.sort(Comparator.comparing(Move::reason).thenComparing(order).thenComparingLong(move -> -move.groupId()));
        return moves.isEmpty() && config.balancing().maxTransfers() > 0 ? leaderMoves() : moves;
    }

    private PlannedHost host(String id) {
        return hosts.computeIfAbsent(id, key -> {
            PlacementConfig.Host configured = config.hosts().get(id);
            int number = hosts.size();
            int zone = configured == null || configured.zone().isEmpty()
                    ? number
                    : zones.computeIfAbsent(configured.zone(), name -> number);
            return new PlannedHost(
                    id,
                    number,
                    zone,
                    view.hosts().getOrDefault(id, ClusterView.Host.down(Duration.ZERO)),
                    configured == null || configured.leaving());
        });
    }

    private void addObservedGroup(ClusterView.Group observed) {
        PlannedGroup group = new PlannedGroup(observed, config.countsAsLoad(observed.groupId()));
        boolean stalled = observed.isMoving() && isStalled(observed);
        boolean changeable =
                !observed.leader().isEmpty() && observed.leaderProblem().isEmpty() && (stalled || !observed.isMoving());
        for (ClusterView.Replica replica : observed.replicas()) {
            changeable &= replica.target() == MemberRole.VOTER || replica.target() == MemberRole.LEAVING;
            if (replica.state() == ReplicaRole.REMOVED
                    || (stalled && replica.isJoining() && replica.blockedFor().compareTo(STALLED) >= 0)) {
                group.barred.add(host(replica.hostId()));
                group.markChanged(Move.Reason.REPLICAS);
            } else if ((stalled ? replica.role() : replica.target()) == MemberRole.VOTER) {
                group.add(host(replica.hostId()));
            }
            if (stalled || replica.lost()) {
                group.markChanged(Move.Reason.REPLICAS);
            }
        }
        if (changeable && !group.hosts.isEmpty()) {
            groups.add(group);
        }
    }

    /** Whether a move cannot finish: a new replica is gone, or the new voters have no majority. */
    private boolean isStalled(ClusterView.Group group) {
        int margin = 0;
        boolean joinerGone = false;
        for (ClusterView.Replica replica : group.replicas()) {
            if (replica.role() == MemberRole.LEAVING) {
                return false; // joint consensus cannot be cancelled
            }
            if (replica.target() == MemberRole.VOTER) {
                PlannedHost host = host(replica.hostId());
                boolean gone = replica.lost()
                        || replica.state() == ReplicaRole.REMOVED
                        || host.dead
                        || host.state.downFor().compareTo(STALLED) >= 0
                        || replica.blockedFor().compareTo(STALLED) >= 0;
                joinerGone |= replica.isMoving() && (gone || host.leaving);
                margin += gone ? -1 : 1;
            }
        }
        return joinerGone || margin <= 0;
    }

    private static void applyPin(PlannedGroup group, List<PlannedHost> pinned) {
        if (group.barred.isEmpty()
                && pinned.stream()
                        .allMatch(host ->
                                (host.state.acceptsReplicas() && group.canAdd(host)) || group.hosts.contains(host))) {
            List.copyOf(group.hosts).forEach(group::remove);
            pinned.forEach(group::add);
            group.markChanged(Move.Reason.CONSTRAINT);
        }
    }

    private void restoreReplicaCount(PlannedGroup group) {
        int wanted = config.replicasOf(group.observed.groupId());
        List<PlannedHost> evicted = group.hosts.stream()
                .filter(host -> host.leaving || host.dead)
                .sorted(Comparator.comparing(host -> host.leaving))
                .toList();
        if (evicted.isEmpty() && group.hosts.size() == wanted) {
            return;
        }
        group.markChanged(Move.Reason.REPLICAS);
        evicted.forEach(group::remove);
        while (group.hosts.size() > wanted) {
            group.remove(mostDispensable(group));
        }
        Iterator<PlannedHost> kept = evicted.iterator(); // a replica stays until another host can take it
        while (group.hosts.size() < wanted) {
            PlannedHost receiver = bestReceiver(group);
            if (receiver == null && !kept.hasNext()) {
                return;
            }
            group.add(receiver != null ? receiver : kept.next());
        }
    }

    /**
     * Replaces one damaged replica of a group that needs no other change. Without a spare host, it only removes the
     * replica, if all others work, are a quorum, and are not draining. The next plan then adds that host again.
     */
    private void replaceDamaged(PlannedGroup group, boolean mayMove) {
        PlannedHost damaged = group.hosts.stream()
                .filter(host -> group.damageOn(host) == ClusterView.Damage.REPLACEABLE)
                .findFirst()
                .orElse(null);
        if (damaged == null || !group.isSoundOn(host(group.leader)) || !isUnchanged(group)) {
            return;
        }
        group.remove(damaged);
        group.barred.add(damaged);
        PlannedHost spare = mayMove ? bestReceiver(group) : null;
        if (spare != null) {
            group.add(spare);
        } else if (!damaged.acceptsReplicas()
                || group.hosts.size() < 2
                || !group.hosts.stream().allMatch(host -> group.worksOn(host) && host.state.acceptsLeaders())) {
            group.add(damaged);
            return;
        }
        group.markChanged(Move.Reason.REPLICAS);
    }

    private boolean isUnchanged(PlannedGroup group) {
        return group.hosts.size() == group.observed.replicas().size()
                && group.observed.replicas().stream()
                        .allMatch(replica ->
                                !replica.lost() && !replica.isMoving() && group.hosts.contains(host(replica.hostId())));
    }

    private void spreadOverZones(PlannedGroup group) {
        while (true) {
            PlannedHost from = mostDispensable(group);
            PlannedHost to = group.replicasInZoneOf(from) > 1 ? bestReceiver(group) : null;
            if (to == null || group.replicasInZoneOf(to) + 1 >= group.replicasInZoneOf(from)) {
                return;
            }
            group.remove(from);
            group.add(to);
            group.markChanged(Move.Reason.CONSTRAINT);
        }
    }

    private static PlannedHost mostDispensable(PlannedGroup group) {
        return Collections.max(
                group.hosts,
                Comparator.<PlannedHost, Boolean>comparing(host -> !group.worksOn(host))
                        .thenComparing(host -> !group.isSoundOn(host))
                        .thenComparingInt(group::replicasInZoneOf)
                        .thenComparing(Comparator.naturalOrder()));
    }

    /** The least loaded host in the zones where the group has the fewest replicas; null if no host is left. */
    private @Nullable PlannedHost bestReceiver(PlannedGroup group) {
        PlannedHost best = null;
        int fewest = Integer.MAX_VALUE;
        int lightest = Integer.MAX_VALUE;
        for (PlannedHost host : receivers) {
            int inZone = group.replicasInZoneOf(host);
            if ((inZone < fewest || (inZone == fewest && host.load < lightest)) && group.canAdd(host)) {
                best = host;
                fewest = inZone;
                lightest = host.load;
            }
        }
        return best;
    }

    private static void addMove(PlannedGroup group, List<Move> moves) {
        Move.Reason reason = group.reason;
        if (reason == null) {
            return;
        }
        ClusterView.Group observed = group.observed;
        List<String> from = observed.replicas().stream()
                .filter(replica ->
                        replica.role() == MemberRole.VOTER && !replica.lost() && replica.state() != ReplicaRole.REMOVED)
                .map(ClusterView.Replica::hostId)
                .sorted()
                .toList();
        // Leave out a wiped host that cannot receive its new replica now.
        List<String> to = group.hosts.stream()
                .filter(host -> host.state.acceptsReplicas() || from.contains(host.id))
                .map(host -> host.id)
                .sorted()
                .toList();
        boolean differs =
                observed.isMoving() || from.size() != observed.replicas().size() || !from.equals(to);
        long working = group.hosts.stream()
                .filter(host -> to.contains(host.id) && group.worksOn(host))
                .count();
        boolean cancels = observed.isMoving() && from.equals(to);
        if (cancels && isWorthWaitingFor(group)) {
            return;
        }
        boolean keepsCopy = group.hosts.stream().anyMatch(host -> to.contains(host.id) && group.isSoundOn(host));
        if (differs && (cancels || (keepsCopy && 2 * working > to.size()))) {
            moves.add(new Move(observed.groupId(), observed.membershipIndex(), reason, from, to));
        }
    }

    /**
     * Whether a stalled move should continue instead of being cancelled: the group must leave a host in any case, and
     * its new replicas have already fetched a snapshot and are retrying the install.
     */
    private static boolean isWorthWaitingFor(PlannedGroup group) {
        return group.hosts.stream().anyMatch(host -> host.leaving)
                && group.observed.replicas().stream().anyMatch(ClusterView.Replica::isJoining)
                && group.observed.replicas().stream()
                        .allMatch(replica -> !replica.isJoining()
                                || (replica.state() == ReplicaRole.INSTALLING
                                        && group.barred.stream()
                                                .anyMatch(host -> host.id.equals(replica.hostId()) && !host.leaving)));
    }

    private List<Move> leaderMoves() {
        for (PlannedHost host : hosts.values()) {
            host.load = 0;
            host.movable.clear();
        }
        view.groups().stream()
                .filter(group ->
                        config.countsAsLoad(group.groupId()) && !group.leader().isEmpty())
                .forEach(group -> host(group.leader()).load++);
        Comparator<Move> order = byGain();
        Set<Long> misplaced = new TreeSet<>();
        for (PlannedGroup group : groups) {
            if (config.manages(group.observed.groupId()) && !group.observed.isMoving()) {
                group.hosts.clear();
                group.observed.replicas().stream()
                        .filter(replica -> replica.state() == ReplicaRole.LEADER
                                || (replica.state() == ReplicaRole.FOLLOWER
                                        && replica.problem().isEmpty()
                                        && replica.damage() == ClusterView.Damage.NONE))
                        .forEach(replica -> group.hosts.add(host(replica.hostId())));
                if (restrictToCandidates(group)) {
                    misplaced.add(group.observed.groupId());
                }
                if (group.isCounted()) {
                    host(group.leader).movable.add(group);
                }
            }
        }
        new LoadSpreader(
                        available.stream()
                                .filter(host -> host.state.acceptsLeaders())
                                .toList(),
                        true)
                .run();
        return groups.stream()
                .filter(group -> !group.leader.equals(group.observed.leader()))
                .map(group -> new Move(
                        group.observed.groupId(),
                        group.observed.membershipIndex(),
                        Move.Reason.LEADER,
                        List.of(group.observed.leader()),
                        List.of(group.leader)))
                .sorted(Comparator.<Move, Boolean>comparing(move -> !misplaced.contains(move.groupId()))
                        .thenComparing(order))
                .toList();
    }

    /**
     * Keeps only the hosts that may lead the group. Returns true if the leadership has to move to one of those hosts.
     * A leader that reaches fewer members than another voter hands over by itself, because a plan may not reach it.
     */
    private boolean restrictToCandidates(PlannedGroup group) {
        PlannedHost leader = host(group.leader);
        List<String> usable = Stream.concat(
                        Stream.of(leader),
                        group.hosts.stream().filter(host -> host.isAvailable() && host.state.acceptsLeaders()))
                .filter(host -> group.reachesAsMany(host, leader))
                .map(host -> host.id)
                .toList();
        List<String> candidates = leaders.candidates(
                group.observed.groupId(), usable, id -> host(id).state.slow());
        group.hosts.removeIf(host -> !candidates.contains(host.id));
        if (candidates.contains(leader.id)) {
            return false;
        }
        PlannedHost next = Collections.min(group.hosts);
        if (group.isCounted()) {
            leader.load--;
            next.load++;
        }
        group.leader = next.id;
        return true;
    }

    /**
     * Orders balancing moves by how much they even out the present loads. The driver may carry out only the first few,
     * and a step from the middle of a chain would be undone by the next plan.
     */
    private Comparator<Move> byGain() {
        Map<String, Integer> loads = new TreeMap<>();
        hosts.forEach((id, host) -> loads.put(id, host.load));
        return Comparator.comparingInt(move -> {
            int change = 0;
            if (move.reason() == Move.Reason.BALANCE || move.reason() == Move.Reason.LEADER) {
                for (String id : move.to()) {
                    change += move.from().contains(id) ? 0 : loads.getOrDefault(id, 0) + 1;
                }
                for (String id : move.from()) {
                    change -= move.to().contains(id) ? 0 : loads.getOrDefault(id, 0);
                }
            }
            return change;
        });
    }
}
