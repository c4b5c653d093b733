package io.flotilla.api;

import io.flotilla.NodeHost;
import io.flotilla.api.GroupModel.ReplicaState;
import io.flotilla.api.ModelledCluster.HostState;
import io.flotilla.testkit.SeededRandom;
import java.util.List;
import java.util.function.Predicate;

/** The context of one operation: the cluster, a group, and a seeded source for the remaining arguments. */
final class Step {
    /** Skips an operation whose precondition does not hold. Must be thrown before the operation changes anything. */
    static final class NotApplicableException extends RuntimeException {}

    final ModelledCluster cluster;
    final GroupModel group;
    private final SeededRandom random;

    Step(ModelledCluster cluster, long seed) {
        this.cluster = cluster;
        this.random = new SeededRandom(seed);
        this.group = pick(cluster.groups);
    }

    void require(boolean precondition) {
        if (!precondition) {
            throw new NotApplicableException();
        }
    }

    <T> T pick(List<T> choices) {
        require(!choices.isEmpty());
        return choices.get(Math.floorMod(random.nextLong(), choices.size()));
    }

    boolean flip() {
        return pick(List.of(false, true));
    }

    String pickHost(Predicate<String> filter) {
        return pick(ModelledCluster.hosts(filter));
    }

    /** Picks a serving member in any role. */
    String member() {
        return caller(host -> cluster.serves(group, host));
    }

    /** Picks a host that must accept proposals: an active member, or a reachable host without a running replica. */
    String proposer() {
        return caller(host -> cluster.routes(group, host));
    }

    /** Picks a host for a call that works anywhere. Favours members, which have more code paths. */
    String anyHost() {
        return flip() ? member() : proposer();
    }

    /** Picks an isolated host with a running full replica. */
    String isolatedReplica() {
        return pickHost(host -> cluster.state(host) == HostState.ISOLATED
                && group.state(host) == ReplicaState.RUNNING
                && cluster.machines(group, host).isOpen());
    }

    private String caller(Predicate<String> filter) {
        String host = pickHost(filter);
        cluster.covered.add("on " + role(host));
        return host;
    }

    private String role(String host) {
        if (!group.members.containsKey(host)) {
            return "non-member";
        }
        if (cluster.state(host) == HostState.LAGGING) {
            return "lagging";
        }
        if (!group.isVoter(host)) {
            return group.isWitness(host) ? "witness" : "learner";
        }
        return cluster.leader(group).equals(host) ? "leader" : "follower";
    }

    /** Whether the host is reachable and has no replica of the group. */
    boolean isVacant(String host) {
        return cluster.isReachable(host) && group.state(host) == ReplicaState.ABSENT;
    }

    /** Adds the call to the trace and returns the host to make it on. */
    NodeHost on(String host, String call) {
        cluster.log("group " + group.id + " on " + host + ": " + call);
        return cluster.host(host);
    }
}
