package io.flotilla.api;

import static io.flotilla.api.ListMachines.HEADER_BYTES;
import static io.flotilla.api.ListMachines.QUERY;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.FlotillaException.DeadlineExceeded;
import io.flotilla.FlotillaException.InvalidRequest;
import io.flotilla.FlotillaException.LookupFailed;
import io.flotilla.FlotillaException.PayloadTooBig;
import io.flotilla.FlotillaException.UnknownGroup;
import io.flotilla.NodeHost;
import io.flotilla.Routing;
import io.flotilla.buffer.ByteView;
import io.flotilla.config.Limits;
import io.flotilla.model.MemberSpec;
import io.flotilla.statemachine.StateMachineFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Caller mistakes. Each must get a typed error and leave the model unchanged. */
final class InvalidOperations {
    static final List<Operation> ALL = List.of(
            new Operation("invalid host id", 3, InvalidOperations::invalidHostId),
            new Operation("invalid membership", 3, InvalidOperations::invalidMembership),
            new Operation("invalid transfer", 2, InvalidOperations::invalidTransfer),
            new Operation("invalid request", 2, InvalidOperations::invalidRequest),
            new Operation("unknown group", 2, InvalidOperations::unknownGroup),
            new Operation(
                    "call on a non-member",
                    4,
                    step -> assertNoReplica(
                            step.cluster,
                            step.on(step.pickHost(step::isVacant), "calls that need a replica"),
                            step.group.id)));

    static final long UNKNOWN_GROUP = 99;

    private InvalidOperations() {}

    private static void invalidHostId(Step step) {
        String id = step.pick(List.of("", "x".repeat(300), "é".repeat(128)));
        NodeHost host = step.on(step.anyHost(), "membership calls with a host id of " + id.length() + " characters");
        assertInvalid(step, () -> host.addMember(step.group.id, id, "h9:1", TIMEOUT));
        assertInvalid(step, () -> host.groups().removeMember(step.group.id, id, TIMEOUT));
        assertInvalid(step, () -> host.reconfigure(step.group.id, Map.of(id, MemberSpec.voter("h9:1")), TIMEOUT));
    }

    private static void invalidMembership(Step step) {
        NodeHost host = step.on(step.anyHost(), "invalid membership calls");
        long group = step.group.id;
        for (String outsider : ModelledCluster.hosts(other -> !step.group.members.containsKey(other))) {
            assertInvalid(step, () -> host.groups().removeMember(group, outsider, TIMEOUT));
        }
        List<String> voters = ModelledCluster.hosts(step.group::isVoter);
        if (!GroupModel.isValid(step.group.membersWithout(voters.get(0)))) {
            assertInvalid(step, () -> host.groups().removeMember(group, voters.get(0), TIMEOUT));
        }
        assertInvalid(step, () -> host.reconfigure(group, Map.of(), TIMEOUT));
        assertInvalid(step, () -> host.reconfigure(group, Map.of("h1", MemberSpec.witness("")), TIMEOUT));
        String member = step.pick(List.copyOf(step.group.members.keySet()));
        MemberSpec converted = step.group.isWitness(member) ? MemberSpec.voter("") : MemberSpec.witness("");
        assertInvalid(step, () -> host.groups().setMember(group, member, converted, TIMEOUT));
        assertInvalid(step, () -> host.reconfigure(group, Map.of("h1", MemberSpec.learner("")), TIMEOUT));
        assertInvalid(step, () -> host.addMember(group, "h9", "no port", TIMEOUT));
        assertInvalid(step, () -> host.addMember(group, "h9", "x".repeat(70_000) + ":1", TIMEOUT));
    }

    private static void invalidTransfer(Step step) {
        String target = step.pickHost(host -> !step.group.isVoter(host));
        NodeHost host = step.on(step.anyHost(), "transferLeadership to non-voter " + target);
        assertInvalid(step, () -> host.transferLeadership(step.group.id, target, TIMEOUT));
        assertInvalid(step, () -> host.transferLeadership(step.group.id, step.pick(List.of(-1L, 0L, 9_999L)), TIMEOUT));
    }

    private static void invalidRequest(Step step) {
        String caller = step.member();
        NodeHost host = step.on(caller, "invalid requests");
        ModelledCluster cluster = step.cluster;
        long group = step.group.id;
        Duration expired = Duration.ofSeconds(step.pick(List.of(0, -1)));
        cluster.assertRefused(
                PayloadTooBig.class,
                () -> host.propose(group, new byte[Limits.MAX_PAYLOAD_BYTES + 1], TIMEOUT, Routing.FORWARD));
        cluster.assertRefused(
                DeadlineExceeded.class, () -> host.propose(group, new byte[HEADER_BYTES], expired, Routing.FORWARD));
        cluster.assertRefused(DeadlineExceeded.class, () -> host.read(group, QUERY, expired));
        cluster.assertRefused(LookupFailed.class, () -> host.read(group, "unknown", TIMEOUT));
        cluster.assertRefused(LookupFailed.class, () -> host.staleRead(group, "unknown"));
        assertInvalid(step, () -> host.reads().atIndex(group, -1, QUERY, TIMEOUT));
        assertInvalid(step, () -> host.reads().log(group, 0, 1));
        assertInvalid(step, () -> host.reads().log(group, 1, step.pick(List.of(-1, 0, (64 << 20) + 1))));
        Duration lease = step.pick(List.of(Duration.ofMillis(-1), Duration.ofNanos(1), Duration.ofMillis(60_001)));
        assertInvalid(step, () -> host.groups().setLease(group, lease, TIMEOUT));
        assertInvalid(step, () -> host.groups().deleteReplica(group));
        cluster.assertRefused(DeadlineExceeded.class, () -> host.openSession(group, expired));
        cluster.assertRefused(DeadlineExceeded.class, () -> host.groups().destroy(group, expired));
        StateMachineFactory factory = cluster.machines(step.group, caller).factory();
        assertThatThrownBy(() -> host.startReplica(group, factory)).isInstanceOf(InvalidRequest.class);
        assertThatThrownBy(() -> host.startReplica(UNKNOWN_GROUP, factory)).isInstanceOf(InvalidRequest.class);
        assertThatThrownBy(() -> host.setAddresses(Map.of("h9", "no port"))).isInstanceOf(InvalidRequest.class);
    }

    private static void unknownGroup(Step step) {
        NodeHost host = step.on(step.proposer(), "calls for an unknown group");
        assertNoReplica(step.cluster, host, UNKNOWN_GROUP);
        routedCalls(host, UNKNOWN_GROUP).forEach(call -> step.cluster.assertRefused(UnknownGroup.class, call));
        step.cluster.assertRefused(UnknownGroup.class, () -> host.groups().destroy(UNKNOWN_GROUP, TIMEOUT));
        step.cluster.assertRefused(UnknownGroup.class, () -> host.groups().stopReplica(UNKNOWN_GROUP));
        step.cluster.assertRefused(UnknownGroup.class, () -> host.groups().resume(UNKNOWN_GROUP));
        step.cluster.assertRefused(UnknownGroup.class, () -> host.leader(UNKNOWN_GROUP));
        step.cluster.assertRefused(UnknownGroup.class, () -> host.info(UNKNOWN_GROUP));
    }

    private static void assertNoReplica(ModelledCluster cluster, NodeHost host, long group) {
        cluster.assertRefused(UnknownGroup.class, () -> host.read(group, QUERY, TIMEOUT));
        cluster.assertRefused(UnknownGroup.class, () -> host.staleRead(group, QUERY));
        cluster.assertRefused(
                UnknownGroup.class,
                () -> host.propose(
                        group, new ByteView(new byte[HEADER_BYTES]), 0, HEADER_BYTES, TIMEOUT, Routing.LOCAL_ONLY));
        cluster.assertRefused(UnknownGroup.class, () -> host.ready(group, TIMEOUT));
        cluster.assertRefused(UnknownGroup.class, () -> host.snapshot(group, TIMEOUT));
        cluster.assertRefused(
                UnknownGroup.class, () -> host.exportSnapshot(group, Path.of("target", "never-exported")));
        cluster.assertRefused(UnknownGroup.class, () -> host.reads().withLease(group, QUERY, TIMEOUT));
        cluster.assertRefused(UnknownGroup.class, () -> host.reads().atIndex(group, 0, QUERY, TIMEOUT));
        cluster.assertRefused(UnknownGroup.class, () -> host.reads().log(group, 1, 1));
        cluster.assertRefused(UnknownGroup.class, () -> host.groups().deleteReplica(group));
    }

    /** The calls that are routed to the leader. */
    static List<Supplier<CompletableFuture<?>>> routedCalls(NodeHost host, long group) {
        return List.of(
                () -> host.propose(group, new byte[HEADER_BYTES], TIMEOUT, Routing.FORWARD),
                () -> host.read(group, ListMachines.ByteQuery.IDS.bytes(), TIMEOUT),
                () -> host.membership(group, TIMEOUT),
                () -> host.addMember(group, "h1", "", TIMEOUT),
                () -> host.groups().removeMember(group, "h1", TIMEOUT),
                () -> host.transferLeadership(group, 1, TIMEOUT),
                () -> host.openSession(group, TIMEOUT),
                () -> host.groups().findLeader(group, TIMEOUT),
                () -> host.groups().setLease(group, Duration.ofSeconds(1), TIMEOUT));
    }

    private static <T extends @Nullable Object> void assertInvalid(Step step, Supplier<T> call) {
        step.cluster.assertRefused(InvalidRequest.class, call);
    }
}
