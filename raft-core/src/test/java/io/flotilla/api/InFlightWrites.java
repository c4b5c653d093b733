package io.flotilla.api;

import static io.flotilla.api.ModelledCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import io.flotilla.Routing;
import io.flotilla.client.SessionCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Concurrent proposals. The group decides their order, which the model adopts after checking every outcome. */
final class InFlightWrites {
    private record Write(int id, NodeHost host, CompletableFuture<ProposalResult> future) {}

    /** The writes that belong to a session. Their host retries them. */
    private record Retried(Write write, String host, SessionCommand command) {}

    private final Step step;
    private final List<Retried> retried = new ArrayList<>();
    private final List<Write> writes = new ArrayList<>();

    /** Proposes {@code count} commands on random hosts, and some more through sessions, without waiting. */
    InFlightWrites(Step step, int count) {
        this.step = step;
        for (int i = 0; i < count; i++) {
            int id = step.cluster.nextCommandId();
            NodeHost host = step.on(step.proposer(), "start proposal " + id);
            byte[] command = ListMachines.command(id, ListMachines.HEADER_BYTES, 0);
            writes.add(new Write(id, host, host.propose(step.group.id, command, TIMEOUT, Routing.FORWARD)));
            if (step.flip()) {
                startSessionWrite();
            }
            step.cluster.stage.runFor(step.pick(List.of(0, 0, 1)));
        }
    }

    private void startSessionWrite() {
        List<SessionModel> open =
                step.group.sessions.stream().filter(session -> !session.closed).toList();
        if (open.isEmpty()) {
            return;
        }
        int id = step.cluster.nextCommandId();
        SessionCommand command = step.pick(open).prepare(id);
        String caller = step.proposer();
        NodeHost host = step.on(caller, "start proposal " + id + " as " + command);
        Write write = new Write(id, host, host.propose(command, TIMEOUT));
        writes.add(write);
        retried.add(new Retried(write, caller, command));
    }

    /** Runs an action that may change the leader, sometimes with proposals in flight. */
    static void around(Step step, Runnable action) {
        InFlightWrites writes = new InFlightWrites(step, step.pick(List.of(0, 0, 4)));
        action.run();
        writes.checkOutcomes();
    }

    void checkAllSucceed() {
        writes.forEach(write -> step.cluster.await(write.future));
        compareWithGroup();
    }

    /** Allows failures, but only with a typed error whose outcome is true. */
    void checkOutcomes() {
        if (writes.isEmpty()) {
            return;
        }
        for (Write write : writes) {
            if (step.cluster.stage.hosts().containsValue(write.host)) {
                step.cluster.await(write.future.handle((result, failure) -> true));
            }
        }
        ClusterChecks.settle(step.cluster);
        step.cluster.stage.runFor(10 * ModelledCluster.LAG_MS); // proposals with an unknown outcome can still commit
        compareWithGroup();
        retried.forEach(this::checkRetried);
    }

    /** A session write is applied unless its own host failed. A repeat then applies it, but never a second time. */
    private void checkRetried(Retried each) {
        ModelledCluster cluster = step.cluster;
        cluster.covered.add("session write during a fault");
        if (cluster.routes(step.group, each.host) && cluster.host(each.host).equals(each.write.host)) {
            assertThat(step.group.data).contains(each.write.id);
            SessionModel.checkAnswer(cluster, step.group, each.write.id, each.write.future);
        }
        SessionModel.checkAnswer(
                cluster,
                step.group,
                each.write.id,
                step.on(step.proposer(), "repeat " + each.command).propose(each.command, TIMEOUT));
    }

    private void compareWithGroup() {
        List<Integer> expected = step.group.data;
        List<Integer> actual = step.cluster.read(step.group, step.member());
        DataOperations.assertPrefix(expected, actual);
        List<Integer> added = actual.subList(expected.size(), actual.size());
        assertThat(added)
                .doesNotHaveDuplicates()
                .isSubsetOf(writes.stream().map(Write::id).toList());
        for (Write write : writes) {
            if (write.future.isCompletedExceptionally()) {
                assertThat(step.cluster.failure(write::future).outcome())
                        .as("outcome of proposal %d", write.id)
                        .isIn(Outcome.UNKNOWN, added.contains(write.id) ? Outcome.APPLIED : Outcome.NOT_APPLIED);
            } else if (write.future.isDone()) {
                assertThat(write.future.join().value())
                        .as("position of proposal %d", write.id)
                        .isEqualTo(actual.indexOf(write.id) + 1L);
            }
        }
        expected.addAll(added);
    }
}
