package io.flotilla.sim.liveness;

import io.flotilla.GroupInfo;
import io.flotilla.NodeHost;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.sim.Setting;
import io.flotilla.sim.SimHost;
import io.flotilla.sim.World;
import io.flotilla.sim.check.Invariant;
import io.flotilla.sim.check.Members;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * After a fault-injection phase with membership changes, picks a final membership for each group. The groups must
 * reach it from any half-finished change, also while dispensable hosts are down. When those return, removed replicas
 * must learn of their removal ({@link Invariant#LIVENESS}).
 */
final class FinalMembers {
    private static final long AWAY_PERCENT = 30;
    private static final long TIMEOUTS = 100;
    /** Changes from the fault-injection phase are retried until their deadlines, and can interfere. */
    private static final long SLACK_NS = 60_000_000_000L;

    private static final long ASK_NS = 10_000_000_000L;
    private static final long ASK_TIMEOUTS = 10;
    private static final long BETWEEN_NS = 50_000_000;
    private static final long AGAIN_NS = 1_000_000_000;

    private final World world;
    private final long electionNs;
    /** The hosts that are up. */
    private final List<SimHost> present;
    /** The final membership of each group. */
    private final TreeMap<Long, SortedMap<String, MemberSpec>> targets = new TreeMap<>();
    /** The groups that have not reached it, with the last problem. */
    private final TreeMap<Long, String> open = new TreeMap<>();

    private boolean settled;

    FinalMembers(World world) {
        this.world = world;
        this.electionNs = world.shape().get(Setting.ELECTION_MS) * 1_000_000;
        this.present = new ArrayList<>(world.hosts());
    }

    /**
     * Applies the final memberships. Returns false if a group has lost its quorum, because a host was wiped that a
     * membership change needed.
     */
    boolean settle() {
        for (long group = 1; group <= world.shape().get(Setting.GROUPS); group++) {
            if (!world.canDecide(group, host -> true)) {
                return false;
            }
        }
        sendAway();
        long untilNs = world.nowNs() + TIMEOUTS * electionNs + SLACK_NS;
        for (long group = 1; group <= world.shape().get(Setting.GROUPS); group++) {
            SortedMap<String, MemberSpec> target = drawTarget(group);
            targets.put(group, target);
            open.put(group, "nobody was asked");
            ask(group, target, untilNs);
        }
        while (!open.isEmpty()) {
            if (world.nowNs() > untilNs || !world.step()) {
                throw world.violated(
                        Invariant.LIVENESS, "groups do not get their last members:\n" + describeProblems());
            }
        }
        comeBack();
        return true;
    }

    private void sendAway() {
        for (SimHost host : world.hosts()) {
            present.remove(host);
            boolean mayGo = present.size()
                            >= world.shape().get(Setting.VOTERS) + world.shape().witnesses()
                    && host.groups().stream()
                            .allMatch(group ->
                                    world.facts().isFounded(group) && world.canDecide(group, present::contains));
            if (!mayGo || !world.numbers().chance(AWAY_PERCENT)) {
                present.add(host);
            }
        }
        for (SimHost host : world.hosts()) {
            boolean mustRestart = host.isExcused() || host.disk().hangs();
            host.calm();
            if (!present.contains(host)) {
                host.crash();
                world.network().banish(host.index());
                continue;
            }
            if (mustRestart) {
                host.crash();
            }
            host.start();
            host.groups().forEach(host::startReplica);
        }
    }

    private SortedMap<String, MemberSpec> drawTarget(long group) {
        List<SimHost> left = new ArrayList<>(present);
        left.removeIf(host -> host.isWitness(group));
        SortedMap<String, MemberSpec> target = new TreeMap<>();
        while (target.size() < world.shape().get(Setting.VOTERS)) {
            SimHost host = left.remove((int) world.numbers().below(left.size()));
            target.put(host.toString(), MemberSpec.voter(""));
        }
        present.stream()
                .filter(host -> host.isWitness(group))
                .forEach(host -> target.put(host.toString(), MemberSpec.witness("")));
        return target;
    }

    /** Requests the change through random hosts until it succeeds. */
    private void ask(long group, SortedMap<String, MemberSpec> target, long untilNs) {
        if (world.nowNs() > untilNs) {
            return;
        }
        SimHost host = present.get((int) world.numbers().below(present.size()));
        var change = host.reconfigure(group, target, ASK_NS + ASK_TIMEOUTS * electionNs);
        if (change == null) {
            world.after(BETWEEN_NS, () -> ask(group, target, untilNs));
            return;
        }
        var unused = change.whenComplete((members, cause) -> world.after(BETWEEN_NS, () -> {
            if (cause == null) {
                world.expect(
                        matches(members, target) && members.learners().isEmpty(),
                        Invariant.CALLS_END,
                        host + " has made others members of group " + group + " than it was asked for: " + members);
                if (present.stream().allMatch(each -> hasFinalRole(each, group))) {
                    open.remove(group);
                } else { // that host may not have known a new store incarnation yet
                    ask(group, target, untilNs);
                }
            } else {
                open.put(group, host + " says: " + cause.getMessage());
                ask(group, target, untilNs);
            }
        }));
    }

    private static boolean matches(Membership members, Map<String, MemberSpec> target) {
        return isSame(members.voters().values(), hostsWith(MemberRole.VOTER, target))
                && isSame(members.witnesses().values(), hostsWith(MemberRole.WITNESS, target));
    }

    private static List<String> hostsWith(MemberRole role, Map<String, MemberSpec> target) {
        return target.entrySet().stream()
                .filter(host -> host.getValue().role() == role)
                .map(Map.Entry::getKey)
                .toList();
    }

    private static boolean isSame(Collection<String> some, Collection<String> others) {
        return some.size() == others.size() && some.containsAll(others);
    }

    /** Restarts all hosts, and waits until each knows its role. */
    private void comeBack() {
        world.network().heal();
        world.hosts().forEach(SimHost::start);
        present.clear();
        present.addAll(world.hosts()); // an earlier change may have made an absent host the leader
        long untilNs = world.nowNs() + TIMEOUTS * electionNs + SLACK_NS;
        askAgain(untilNs);
        while (!world.hosts().stream().allMatch(this::hasFinalRole)) {
            if (world.nowNs() > untilNs || !world.step()) {
                throw world.violated(
                        Invariant.LIVENESS, "hosts do not learn who belongs to their groups:\n" + describeProblems());
            }
        }
        settled = true;
    }

    /** Requests the final membership again if an earlier change, still within its deadline, has overridden it. */
    private void askAgain(long untilNs) {
        targets.forEach((group, target) -> {
            if (!open.containsKey(group) && world.hosts().stream().anyMatch(host -> leadsOthers(host, group, target))) {
                open.put(group, "an earlier change came in");
                ask(group, target, untilNs);
            }
        });
        if (!settled) {
            world.after(AGAIN_NS, () -> askAgain(untilNs));
        }
    }

    private static boolean leadsOthers(SimHost host, long group, SortedMap<String, MemberSpec> target) {
        NodeHost node = host.node();
        GroupInfo info = node == null || !host.runs(group) ? null : node.info(group);
        return info != null && info.role().equals("leader") && !matches(info.membership(), target);
    }

    private boolean hasFinalRole(SimHost host) {
        return targets.keySet().stream().allMatch(group -> hasFinalRole(host, group));
    }

    private boolean hasFinalRole(SimHost host, long group) {
        boolean belongs = Objects.requireNonNull(targets.get(group)).containsKey(host.toString());
        return belongs == (host.replicaOf(group) != 0) && belongs == host.runs(group);
    }

    /** Describes the groups that have not converged, with one line per host. */
    private String describeProblems() {
        StringBuilder text = new StringBuilder();
        targets.forEach((group, target) -> {
            String last = open.get(group);
            if (last == null && world.hosts().stream().allMatch(host -> hasFinalRole(host, group))) {
                return;
            }
            text.append("group ")
                    .append(group)
                    .append(" of ")
                    .append(target.keySet())
                    .append(": ")
                    .append(last);
            for (SimHost host : world.hosts()) {
                text.append("\n  ")
                        .append(host)
                        .append(" has ")
                        .append(host.replicaOf(group))
                        .append(": ");
                text.append(standing(host, group));
            }
            text.append('\n');
        });
        return text.toString();
    }

    private static String standing(SimHost host, long group) {
        NodeHost node = host.node();
        if (node == null || !host.runs(group)) {
            return node == null ? "down" : "runs none";
        }
        GroupInfo info = node.info(group);
        return info.role() + ", term " + info.leader().term() + ", leader "
                + info.leader().replicaId() + ", log up to " + info.lastIndex() + ", commit " + info.commitIndex()
                + ", members " + Members.words(info.membership()) + " since " + info.membershipIndex() + ": "
                + info.status();
    }
}
