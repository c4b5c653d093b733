package io.flotilla.sim.fleet;

import io.flotilla.GroupInfo;
import io.flotilla.HostHealth;
import io.flotilla.ProblemKind;
import io.flotilla.ReplicaRole;
import io.flotilla.config.LeaderBalancing;
import io.flotilla.placement.PlacementConfig;
import io.flotilla.sim.check.Invariant;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Checks {@link Invariant#SERVING_LEADERS} for a host that stays up, but applies nothing or is far from its peers. */
final class ImpairedHost {
    /** For the estimates to settle, and for a balancer to move a few groups in each round. */
    private static final long MOVE_MS = 120_000;
    /** A host announces a lag once it has lasted 5 s. Samples that are 1 s apart miss up to 1 s at each end. */
    private static final long LASTING_LAG_MS = 3_000;
    /** A host announces a lag for 6 s after its end, and its peers keep an announcement for 3 s. */
    private static final long LAG_ANNOUNCED_MS = 10_000;

    private final Cluster cluster;
    private final FleetHost victim;

    /** The groups under load. */
    private final List<GroupModel> groups;
    /** By host that lags now: the first sample that showed the lag. */
    private final Map<String, Long> laggingSinceMs = new TreeMap<>();
    /** By host: the last sample that showed a lasting lag. */
    private final Map<String, Long> laggedAtMs = new TreeMap<>();

    ImpairedHost(Cluster cluster, FleetHost victim, List<GroupModel> groups) {
        this.cluster = cluster;
        this.victim = victim;
        this.groups = groups;
    }

    /** Requires that the victim has handed over, and tries to make it the leader again. */
    void offerLeaderships(FleetHost via) {
        recordLags();
        for (GroupModel group : groups) {
            if (otherVoters(group) > 0) {
                cluster.require(
                        !leads(group),
                        Invariant.SERVING_LEADERS,
                        () -> victim + " applies nothing, but leads " + group);
                var unused = via.runningNode().transferLeadership(group.id, victim.id, Duration.ofSeconds(5));
                cluster.reach("leadership offered to a lagging replica");
            }
        }
    }

    void requireUnready() {
        recordLags();
        HostHealth health = victim.runningNode().health();
        groups.forEach(group -> cluster.require(
                otherVoters(group) == 0
                        || !halfOfVotersKeepUp(group)
                        || (!health.ready() && health.unreadyGroups().contains(group.id)),
                Invariant.SERVING_LEADERS,
                () -> victim + " applies nothing in " + group + ", but reports " + health));
    }

    /** Another host lags here only while one of its replicas catches up, from a snapshot or from the log. */
    private void recordLags() {
        long nowMs = cluster.nowMs();
        for (FleetHost host : cluster.hosts) {
            if (host == victim || !isLagging(host)) {
                laggingSinceMs.remove(host.id);
            } else if (nowMs - laggingSinceMs.computeIfAbsent(host.id, id -> nowMs) >= LASTING_LAG_MS) {
                laggedAtMs.put(host.id, nowMs);
            }
        }
    }

    private static boolean isLagging(FleetHost host) {
        return host.isUp()
                && host.runningNode().info().groups().stream()
                        .anyMatch(info -> info.role().equals("installing") || info.has(ProblemKind.APPLY_BEHIND));
    }

    /** Otherwise the victim stays ready, so that an overload cannot make all hosts unready. */
    private boolean halfOfVotersKeepUp(GroupModel group) {
        Collection<String> voters = Objects.requireNonNull(victim.info(group.id))
                .membership()
                .voters()
                .values();
        long lagging = laggedAtMs.entrySet().stream()
                .filter(lag -> voters.contains(lag.getKey()) && cluster.nowMs() - lag.getValue() < LAG_ANNOUNCED_MS)
                .count();
        return 2 * (voters.size() - 1 - lagging) >= voters.size();
    }

    /** Blocks until the distant victim reports that it is slow, and the balancer has moved its leaderships. */
    void awaitDemotion() {
        boolean hasFasterQuorums =
                cluster.groups.values().stream().mapToInt(this::otherVoters).noneMatch(others -> others == 1);
        if (!hasFasterQuorums || groups.stream().allMatch(group -> otherVoters(group) == 0)) {
            return;
        }
        long deadlineMs = cluster.nowMs() + MOVE_MS;
        while (!victim.runningNode().health().has(ProblemKind.HOST_SLOW)
                || groups.stream().anyMatch(this::mustMove)) {
            cluster.require(
                    cluster.nowMs() < deadlineMs,
                    Invariant.SERVING_LEADERS,
                    () -> victim + " is far from its peers, but keeps a leadership or does not report it");
            cluster.stage.runFor(1000);
        }
        cluster.reach("slow host reported");
    }

    private boolean mustMove(GroupModel group) {
        LeaderBalancing balancing = cluster.settings.leaderBalancing();
        PlacementConfig config = cluster.placementConfig();
        boolean isBalanced = config == null
                ? balancing != null
                : config.manages(group.id) && config.balancing().maxTransfers() > 0;
        return isBalanced
                && leads(group)
                && otherVoters(group) > 0
                && (balancing == null
                        || !balancing.preferredHosts().apply(group.id).contains(victim.id));
    }

    private boolean leads(GroupModel group) {
        GroupInfo leader = cluster.leaderInfo(group);
        return leader != null && leader.leader().hostId().equals(victim.id);
    }

    /** The number of voters beside the victim; 0 if the victim is none. */
    private int otherVoters(GroupModel group) {
        GroupInfo info = victim.info(group.id);
        return info != null
                        && info.replicaRole() != ReplicaRole.REMOVED
                        && info.membership().voters().containsValue(victim.id)
                ? info.membership().voters().size() - 1
                : 0;
    }
}
