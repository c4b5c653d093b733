package io.flotilla.api;

import static io.flotilla.api.ModelledCluster.SHORT_TIMEOUT;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException.DeadlineExceeded;
import io.flotilla.FlotillaException.MembershipChanged;
import io.flotilla.GroupInfo;
import io.flotilla.Groups;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ReplicaRole;
import io.flotilla.api.GroupModel.ReplicaState;
import io.flotilla.api.ModelledCluster.HostState;
import io.flotilla.config.GroupConfig;
import io.flotilla.model.MemberRole;
import io.flotilla.model.MemberSpec;
import io.flotilla.model.Membership;
import io.flotilla.model.MembershipEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Membership changes and leadership transfers. */
final class MembershipOperations {
    static final List<Operation> ALL = List.of(
            new Operation("add or remove", 14, step -> edit(step, 1)),
            new Operation("add and remove concurrently", 10, step -> edit(step, 2)),
            new Operation("reconfigure", 14, MembershipOperations::reconfigure),
            new Operation("set member", 8, MembershipOperations::setMember),
            new Operation("cancel addition", 3, MembershipOperations::cancelAddition),
            new Operation("cancel removal", 6, MembershipOperations::cancelRemoval),
            new Operation("membership", 4, step -> check(step.cluster, step.group, step.anyHost())),
            new Operation("transfer leadership", 8, MembershipOperations::transfer));

    private MembershipOperations() {}

    /** Reads the membership linearizably and compares it with the model. */
    static MembershipEntry check(ModelledCluster cluster, GroupModel group, String host) {
        cluster.log("group " + group.id + " on " + host + ": membership");
        MembershipEntry entry = cluster.await(cluster.host(host).membership(group.id, TIMEOUT));
        assertThat(GroupModel.roles(entry.membership())).as("members").isEqualTo(group.members);
        assertThat(entry.membership().isChanging()).as("a change is pending").isFalse();
        assertThat(entry.membership().features().leaseMs()).as("lease").isEqualTo(group.leaseMs);
        return entry;
    }

    /** Adds, promotes or removes one or two hosts at once. Either order of the calls must leave a quorum. */
    private static void edit(Step step, int count) {
        SortedMap<String, MemberRole> target = new TreeMap<>(step.group.members);
        List<String> subjects = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String subject = step.pickHost(
                    host -> !subjects.contains(host) && (target.containsKey(host) || step.isVacant(host)));
            subjects.add(subject);
            if (step.isVacant(subject) || (step.cluster.serves(step.group, subject) && step.flip())) {
                target.put(subject, MemberRole.VOTER);
            } else {
                target.remove(subject);
                requireQuorum(step, step.group.membersWithout(subject));
            }
        }
        requireQuorum(step, target);
        // A host that another call removes may no longer be a member when its own call is handled.
        List<String> callers = subjects.stream()
                .map(subject -> step.pickHost(host -> step.cluster.routes(step.group, host)
                        && (target.containsKey(host) || host.equals(subject) || step.isVacant(host))))
                .toList();
        change(step, target, () -> {
            List<CompletableFuture<Membership>> calls = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                String subject = subjects.get(i);
                calls.add(
                        target.containsKey(subject)
                                ? step.on(callers.get(i), "addMember " + subject)
                                        .addMember(step.group.id, subject, ModelledCluster.address(subject), TIMEOUT)
                                : step.on(callers.get(i), "removeMember " + subject)
                                        .groups()
                                        .removeMember(step.group.id, subject, TIMEOUT));
                step.cluster.stage.runFor(step.pick(List.of(0, 1, 50)));
            }
            for (int i = 0; i < count; i++) {
                String subject = subjects.get(i);
                assertThat(GroupModel.roles(step.cluster.await(calls.get(i))).get(subject))
                        .as("role of %s", subject)
                        .isEqualTo(target.get(subject));
            }
        });
    }

    /** Adds a witness or a learner. */
    private static void setMember(Step step) {
        String subject = step.pickHost(step::isVacant);
        MemberRole role = step.pick(List.of(MemberRole.WITNESS, MemberRole.WITNESS, MemberRole.LEARNER));
        SortedMap<String, MemberRole> target = new TreeMap<>(step.group.members);
        target.put(subject, role);
        requireQuorum(step, target);
        String caller = step.anyHost();
        change(step, target, () -> {
            Groups groups = step.on(caller, "setMember " + subject + " " + role).groups();
            MemberSpec spec = new MemberSpec(role, ModelledCluster.address(subject));
            assertThat(GroupModel.roles(step.cluster.await(groups.setMember(step.group.id, subject, spec, TIMEOUT))))
                    .isEqualTo(target);
        });
    }

    private static void reconfigure(Step step) {
        SortedMap<String, MemberRole> target = new TreeMap<>(step.group.members);
        for (String host : ModelledCluster.HOSTS) {
            if (step.pick(List.of(false, false, false, false, true))) {
                target.remove(host);
            } else if (isUsable(step, host) && !step.group.isWitness(host) && step.flip()) {
                target.put(host, step.flip() ? MemberRole.VOTER : MemberRole.LEARNER);
            }
        }
        requireQuorum(step, target);
        Map<String, MemberSpec> before = specs(step.group.members);
        long index =
                check(step.cluster, step.group, step.cluster.leader(step.group)).index();
        String caller = step.anyHost();
        boolean conditional = step.flip();
        change(step, target, () -> {
            NodeHost host = step.on(caller, "reconfigure " + target + (conditional ? " at index " + index : ""));
            CompletableFuture<Membership> call = conditional
                    ? host.reconfigure(step.group.id, specs(target), index, TIMEOUT)
                    : host.reconfigure(step.group.id, specs(target), TIMEOUT);
            if (!step.group.isLearner(caller)
                    || !step.cluster.serves(step.group, caller)
                    || target.containsKey(caller)) {
                assertThat(GroupModel.roles(step.cluster.await(call))).isEqualTo(target);
            } else {
                // As documented, a learner that the change removes cannot see the result. The change must still happen.
                assertThat(step.cluster.failure(() -> call).outcome()).isEqualTo(Outcome.UNKNOWN);
                step.cluster.awaitUntil(
                        "the change completes",
                        () -> target.keySet().stream()
                                .filter(step.cluster::isReachable)
                                .anyMatch(member -> hasReplica(
                                        step,
                                        member,
                                        info -> !info.membership().isChanging()
                                                && GroupModel.roles(info.membership())
                                                        .equals(target)
                                                && info.membershipIndex() > index)));
            }
        });
        if (conditional && !before.equals(specs(target))) {
            NodeHost host = step.on(step.anyHost(), "reconfigure back at stale index " + index);
            step.cluster.assertRefused(
                    MembershipChanged.class, () -> host.reconfigure(step.group.id, before, index, TIMEOUT));
        }
    }

    /** Starts the joining replicas, makes the calls, and checks that they led to {@code target}. */
    private static void change(Step step, Map<String, MemberRole> target, Runnable calls) {
        InFlightWrites.around(step, () -> {
            List<String> joining = ModelledCluster.hosts(host -> target.containsKey(host) && step.isVacant(host));
            for (String host : joining) {
                if (step.cluster.setup.resolver() && step.flip()) {
                    step.on(host, "the resolver accepts");
                    step.group.accepting.add(host);
                    step.group.setState(host, ReplicaState.RUNNING);
                } else {
                    step.on(host, "startReplica(joining)");
                    step.cluster.start(step.group, host, GroupConfig.joining(step.group.id));
                }
            }
            calls.run();
            for (String host : joining) {
                if (step.cluster.state(host) == HostState.LAGGING || step.group.accepting.contains(host)) {
                    // A delayed, withdrawn invitation may fail an early ready() call, but the join must go on.
                    step.cluster.awaitUntil(
                            host + " joins",
                            () -> hasReplica(
                                    step,
                                    host,
                                    info -> info.lastIndex() > 0 && info.replicaRole() != ReplicaRole.REMOVED));
                }
            }
            step.group.accepting.clear();
            step.group.members.clear();
            step.group.members.putAll(target);
        });
        ClusterChecks.settle(step.cluster);
        check(step.cluster, step.group, step.cluster.leader(step.group));
    }

    /** Adds a host that never starts its replica, then withdraws the pending change. */
    private static void cancelAddition(Step step) {
        String absent = step.pickHost(host -> step.group.state(host) == ReplicaState.ABSENT);
        NodeHost host = step.on(step.anyHost(), "addMember " + absent + ", which does not join");
        assertThat(step.cluster.failure(
                        () -> host.addMember(step.group.id, absent, ModelledCluster.address(absent), SHORT_TIMEOUT)))
                .isInstanceOf(DeadlineExceeded.class);
        step.cluster.await(
                step.flip()
                        ? step.on(step.anyHost(), "removeMember " + absent)
                                .groups()
                                .removeMember(step.group.id, absent, TIMEOUT)
                        : step.on(step.anyHost(), "reconfigure back")
                                .reconfigure(step.group.id, specs(step.group.members), TIMEOUT));
        check(step.cluster, step.group, step.anyHost());
    }

    /** A removal that would leave no reachable quorum must stay pending, not stop the group, and be cancellable. */
    private static void cancelRemoval(Step step) {
        ModelledCluster cluster = step.cluster;
        GroupModel group = step.group;
        String needed = step.pickHost(host -> cluster.serves(group, host) && group.isVoter(host));
        SortedMap<String, MemberRole> rest = group.membersWithout(needed);
        step.require(GroupModel.isValid(rest) && !GroupModel.hasQuorum(rest, host -> cluster.isActive(group, host)));
        // The leader needs an election timeout to notice an unavailable voter. Reads must not hide it.
        for (int i = 0; i < 10; i++) {
            assertThat(cluster.read(group, step.member())).isEqualTo(group.data);
            cluster.stage.runFor(GroupConfig.DEFAULT_ELECTION_TIMEOUT_MS / 4);
        }
        NodeHost host = step.on(step.anyHost(), "removeMember " + needed + ", which the quorum needs");
        assertThat(cluster.failure(() -> host.groups().removeMember(group.id, needed, SHORT_TIMEOUT)))
                .isInstanceOf(DeadlineExceeded.class);
        DataOperations.write(cluster, group, step.proposer(), ListMachines.HEADER_BYTES);
        cluster.await(step.on(step.anyHost(), "addMember " + needed).addMember(group.id, needed, "", TIMEOUT));
        check(cluster, group, step.anyHost());
    }

    private static void transfer(Step step) {
        String target = step.pickHost(host -> step.cluster.serves(step.group, host) && step.group.isVoter(host));
        long replicaId = step.cluster.host(target).info(step.group.id).replicaId();
        InFlightWrites.around(step, () -> {
            boolean byHost = step.flip();
            NodeHost host =
                    step.on(step.anyHost(), "transferLeadership to " + target + (byHost ? "" : " by replica id"));
            step.cluster.await(
                    byHost
                            ? host.transferLeadership(step.group.id, target, TIMEOUT)
                            : host.transferLeadership(step.group.id, replicaId, TIMEOUT));
            assertThat(step.cluster.host(target).leader(step.group.id).hostId()).isEqualTo(target);
        });
    }

    private static boolean hasReplica(Step step, String host, Predicate<GroupInfo> condition) {
        return step.cluster.host(host).info().groups().stream()
                .anyMatch(info -> info.groupId() == step.group.id && condition.test(info));
    }

    static void requireQuorum(Step step, Map<String, MemberRole> members) {
        step.require(GroupModel.isValid(members) && GroupModel.hasQuorum(members, host -> isUsable(step, host)));
    }

    private static boolean isUsable(Step step, String host) {
        return step.isVacant(host) || step.cluster.isActive(step.group, host);
    }

    private static Map<String, MemberSpec> specs(Map<String, MemberRole> members) {
        Map<String, MemberSpec> specs = new TreeMap<>();
        members.forEach((host, role) -> specs.put(host, new MemberSpec(role, ModelledCluster.address(host))));
        return specs;
    }
}
