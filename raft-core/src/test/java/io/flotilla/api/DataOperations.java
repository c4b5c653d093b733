package io.flotilla.api;

import static io.flotilla.api.ListMachines.HEADER_BYTES;
import static io.flotilla.api.ListMachines.QUERY;
import static io.flotilla.api.ModelledCluster.SHORT_TIMEOUT;
import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.FlotillaException;
import io.flotilla.FlotillaException.DeadlineExceeded;
import io.flotilla.FlotillaException.LeadershipLost;
import io.flotilla.FlotillaException.NoLeader;
import io.flotilla.FlotillaException.NotLeader;
import io.flotilla.FlotillaException.ResultUnavailable;
import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.buffer.ByteView;
import io.flotilla.config.Limits;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Proposals and reads. */
final class DataOperations {
    static final List<Operation> ALL = List.of(
            new Operation(
                    "propose",
                    12,
                    step -> write(
                            step.cluster, step.group, step.proposer(), step.pick(List.of(HEADER_BYTES, 100, 20_000)))),
            new Operation("propose concurrently", 8, step -> new InFlightWrites(step, 6).checkAllSucceed()),
            new Operation("propose with routing", 6, DataOperations::proposeWithRouting),
            new Operation("large result", 4, DataOperations::largeResult),
            new Operation("read", 12, DataOperations::read),
            new Operation("stale read", 6, DataOperations::staleRead),
            new Operation("read while isolated", 6, DataOperations::readWhileIsolated));

    private DataOperations() {}

    static ProposalResult write(ModelledCluster cluster, GroupModel group, String host, int commandBytes) {
        int id = cluster.nextCommandId();
        cluster.log("group " + group.id + " on " + host + ": propose " + id + ", " + commandBytes + " bytes");
        byte[] command = ListMachines.command(id, commandBytes, 0);
        ProposalResult result = cluster.await(cluster.host(host).propose(group.id, command, TIMEOUT, Routing.FORWARD));
        commit(group, id, result);
        return result;
    }

    static void commit(GroupModel group, int id, ProposalResult result) {
        group.data.add(id);
        assertThat(result.value()).as("position of proposal %d", id).isEqualTo(group.data.size());
    }

    private static void proposeWithRouting(Step step) {
        String host = step.member();
        Routing routing = step.pick(List.of(Routing.values()));
        int id = step.cluster.nextCommandId();
        int offset = 3;
        ByteView buffer = new ByteView(new byte[offset + HEADER_BYTES]);
        buffer.putBytes(offset, ListMachines.command(id, HEADER_BYTES, 0));
        CompletableFuture<ProposalResult> call = step.on(host, "propose " + id + " " + routing)
                .propose(step.group.id, buffer, offset, HEADER_BYTES, TIMEOUT, routing);
        buffer.setMemory(0, buffer.capacity(), (byte) 0); // the call has copied the payload
        if (routing == Routing.LOCAL_ONLY && !host.equals(step.cluster.leader(step.group))) {
            step.cluster.assertRefused(NotLeader.class, () -> call);
        } else {
            commit(step.group, id, step.cluster.await(call));
        }
    }

    private static void largeResult(Step step) {
        String host = step.proposer();
        int bytes = step.pick(List.of(70_000, Limits.MAX_PAYLOAD_BYTES, Limits.MAX_FRAME_BYTES, 2 << 20));
        int id = step.cluster.nextCommandId();
        CompletableFuture<ProposalResult> call = step.on(host, "propose " + id + ", result of " + bytes + " bytes")
                .propose(step.group.id, ListMachines.command(id, HEADER_BYTES, bytes), TIMEOUT, Routing.FORWARD);
        if (bytes >= Limits.MAX_FRAME_BYTES && !host.equals(step.cluster.leader(step.group))) {
            FlotillaException failure = step.cluster.failure(() -> call);
            assertThat(failure).isInstanceOf(ResultUnavailable.class);
            assertThat(failure.outcome()).isEqualTo(Outcome.APPLIED);
            step.group.data.add(id);
        } else {
            ProposalResult result = step.cluster.await(call);
            commit(step.group, id, result);
            assertThat(result.data()).isEqualTo(ListMachines.resultData(id, bytes));
        }
    }

    /** Reads all groups of a host at once, so that they can share a quorum confirmation. */
    private static void read(Step step) {
        String host = step.member();
        NodeHost node = step.on(host, "read, with the host's other groups");
        List<GroupModel> groups = step.cluster.groups.stream()
                .filter(group -> step.cluster.serves(group, host))
                .toList();
        var reads = groups.stream()
                .map(group -> node.read(group.id, QUERY, TIMEOUT))
                .toList();
        for (int i = 0; i < groups.size(); i++) {
            assertThat(ListMachines.ids(step.cluster.await(reads.get(i)))).isEqualTo(groups.get(i).data);
        }
    }

    private static void staleRead(Step step) {
        NodeHost host = step.on(step.member(), "staleRead");
        if (!host.info(step.group.id).role().equals("installing")) {
            assertPrefix(ListMachines.ids(host.staleRead(step.group.id, QUERY)), step.group.data);
        }
    }

    private static void readWhileIsolated(Step step) {
        NodeHost host = step.on(step.isolatedReplica(), "read without a quorum");
        assertThat(step.cluster.failure(() -> host.read(step.group.id, QUERY, SHORT_TIMEOUT)))
                .isInstanceOfAny(NoLeader.class, DeadlineExceeded.class, LeadershipLost.class);
    }

    static void assertPrefix(List<Integer> prefix, List<Integer> whole) {
        assertThat(whole.subList(0, Math.min(prefix.size(), whole.size()))).isEqualTo(prefix);
    }
}
