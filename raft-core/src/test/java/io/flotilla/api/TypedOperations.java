package io.flotilla.api;

import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.Codec;
import io.flotilla.FlotillaException.InvalidRequest;
import io.flotilla.FlotillaException.LookupFailed;
import io.flotilla.FlotillaException.ResultUnavailable;
import io.flotilla.GroupClient;
import io.flotilla.GroupCodec;
import io.flotilla.NodeHost;
import io.flotilla.api.ListMachines.ByteQuery;
import io.flotilla.client.SessionCommand;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Calls through a {@link GroupClient}, whose commands are ids and whose results are lists of integers. */
final class TypedOperations {
    static final List<Operation> ALL = List.of(
            new Operation("typed calls", 3, TypedOperations::calls),
            new Operation("typed session", 2, TypedOperations::session),
            new Operation("invalid typed calls", 1, TypedOperations::invalidCalls));

    private static final Codec<Integer> COMMANDS =
            Codec.of((id, out) -> out.write(SessionModel.payload(id)), unreadable());
    private static final Codec<ByteQuery> QUERIES = Codec.of((query, out) -> out.write(query.bytes()), unreadable());
    private static final Codec<List<Integer>> RESULTS = new Codec<>() {
        @Override
        public byte[] encode(List<Integer> value) {
            throw new AssertionError("a client must not encode results");
        }

        @Override
        public List<Integer> decode(byte[] bytes) {
            return ListMachines.ids(bytes);
        }
    };

    private TypedOperations() {}

    private static <T> Codec.Reader<T> unreadable() {
        return in -> {
            throw new IOException("injected decoding failure");
        };
    }

    private static GroupClient<Integer, ByteQuery, List<Integer>> client(Step step, String host) {
        return GroupClient.of(
                step.on(host, "typed calls"), step.group.id, new GroupCodec<>(COMMANDS, QUERIES, RESULTS));
    }

    private static GroupClient.Applied<List<Integer>> commit(
            Step step, int id, CompletableFuture<GroupClient.Applied<List<Integer>>> call) {
        var applied = step.cluster.await(call);
        assertThat(applied.result()).isEqualTo(ListMachines.ids(ListMachines.resultData(id, Integer.BYTES)));
        step.group.data.add(id);
        return applied;
    }

    private static void calls(Step step) {
        ModelledCluster cluster = step.cluster;
        int id = cluster.nextCommandId();
        var anywhere = client(step, step.proposer());
        step.group.managed.add(id);
        long index = commit(step, id, anywhere.propose(id, TIMEOUT)).index();
        var local = client(step, step.member());
        assertThat(cluster.await(local.readAtIndex(index, ByteQuery.IDS, TIMEOUT)))
                .isEqualTo(step.group.data);
        assertThat(local.staleRead(ByteQuery.IDS)).isEqualTo(step.group.data);
        assertThat(cluster.await(anywhere.read(ByteQuery.IDS, TIMEOUT))).isEqualTo(step.group.data);
        assertThat(cluster.await(anywhere.readWithLease(ByteQuery.IDS, TIMEOUT)))
                .isEqualTo(step.group.data);
        assertThat(cluster.await(anywhere.read(ByteQuery.NULL_ANSWER, TIMEOUT))).isEmpty();
    }

    private static void session(Step step) {
        ModelledCluster cluster = step.cluster;
        String host = step.proposer();
        var client = client(step, host);
        SessionModel model = new SessionModel(cluster, step.group, host, cluster.await(client.openSession(TIMEOUT)));
        step.group.sessions.add(model);
        int first = model.register(cluster.nextCommandId());
        commit(step, first, client.propose(model.session, first, TIMEOUT));
        int second = model.register(cluster.nextCommandId());
        SessionCommand command = client.prepare(model.session, second);
        model.prepared.put(second, command);
        var applied = commit(step, second, client.submit(command, TIMEOUT));
        assertThat(cluster.await(client(step, step.proposer()).submit(command, TIMEOUT)))
                .isEqualTo(applied);
        var otherGroup =
                GroupClient.of(cluster.host(host), step.group.id + 1, new GroupCodec<>(COMMANDS, QUERIES, RESULTS));
        cluster.assertRefused(InvalidRequest.class, () -> otherGroup.submit(command, TIMEOUT));
        cluster.assertRefused(InvalidRequest.class, () -> otherGroup.propose(model.session, first, TIMEOUT));
    }

    private static void invalidCalls(Step step) {
        ModelledCluster cluster = step.cluster;
        NodeHost host = step.on(step.proposer(), "typed calls with a failing codec");
        Codec<Integer> broken = Codec.of(
                (value, out) -> {
                    throw new IOException("injected encoding failure");
                },
                unreadable());
        int id = cluster.nextCommandId();
        var cannotEncode = GroupClient.of(host, step.group.id, new GroupCodec<>(broken, broken, RESULTS));
        cluster.assertRefused(InvalidRequest.class, () -> cannotEncode.propose(id, TIMEOUT));
        cluster.assertRefused(InvalidRequest.class, () -> cannotEncode.read(id, TIMEOUT));
        var cannotDecode = GroupClient.of(host, step.group.id, new GroupCodec<>(COMMANDS, QUERIES, broken));
        cluster.assertRefused(LookupFailed.class, () -> cannotDecode.read(ByteQuery.IDS, TIMEOUT));
        assertThat(cluster.failure(() -> cannotDecode.propose(id, TIMEOUT))).isInstanceOf(ResultUnavailable.class);
        step.group.managed.add(id);
        step.group.data.add(id);
    }
}
