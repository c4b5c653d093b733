package io.flotilla.api;

import static io.flotilla.api.Cluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.NodeHost;
import io.flotilla.Outcome;
import io.flotilla.ProposalResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Concurrent proposals. The group decides their order, which the model adopts after checking every outcome. */
final class InFlightWrites {
    private record Write(int id, NodeHost host, CompletableFuture<ProposalResult> future) {}

    private final Step step;
    private final List<Write> writes = new ArrayList<>();

    /** Proposes {@code count} commands on random hosts without waiting for them. */
    InFlightWrites(Step step, int count) {
        this.step = step;
        for (int i = 0; i < count; i++) {
            int id = step.cluster.nextCommandId();
            NodeHost host = step.on(step.proposer(), "start proposal " + id);
            byte[] command = ListMachines.command(id, ListMachines.HEADER_BYTES, 0);
            writes.add(new Write(id, host, host.propose(step.group.id, command, TIMEOUT)));
            step.cluster.stage.runFor(step.pick(List.of(0, 0, 1)));
        }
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
        step.cluster.stage.runFor(10 * Cluster.LAG_MS); // proposals with an unknown outcome can still commit
        compareWithGroup();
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
