package io.flotilla.server;

import static io.flotilla.server.TestCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.ProblemKind;
import io.flotilla.RecordedReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Does whatever the messages say about the servers that serve nothing, and deletes a directory that they let go. The
 * invariant: no such advice destroys the last copy of a group.
 */
record ObedientOperator(TestCluster cluster, AcknowledgedCounts counts) {
    /** The advice of release 0.8, which had no condition. */
    private static final Pattern WIPE =
            Pattern.compile("(?i)(with|give it) an empty (data )?directory|empty (the|its|all) ");

    /**
     * @param stuck running servers that are disabled, or are from before a recovery
     * @param trusted the server whose history is kept if the plan asks
     * @param replicated the counts that every copy has
     */
    void resolve(List<String> stuck, String trusted, Map<Long, Long> replicated) {
        for (String id : stuck) {
            ProblemKind advice = adviceAbout(id, trusted);
            if (advice == ProblemKind.DOWN_AND_REPLACEABLE
                    || (advice == ProblemKind.DOWN_WITH_UNKNOWN_DATA && !hasUnlistedGroup(id, trusted))) {
                giveUp(id, advice.name());
            } else {
                recoverAll(trusted, replicated);
                return;
            }
        }
    }

    /** Checks the invariant against the directories themselves, and then starts the server on a new disk. */
    void giveUp(String id, String advice) {
        cluster.stop(id);
        List<Long> elsewhere = new ArrayList<>();
        for (String other : cluster.running()) {
            ClusterServer server = cluster.server(other);
            if (server.health().live()) {
                server.host().groups().recorded().stream()
                        .filter(RecordedReplica::started)
                        .forEach(replica -> elsewhere.add(replica.groupId()));
            }
        }
        assertThat(cluster.inspect(List.of(id)).get(0).replicas())
                .allSatisfy(replica -> assertThat(elsewhere)
                        .as("the last copy of group %d is destroyed after: %s", replica.group(), advice)
                        .contains(replica.group()));
        cluster.wipe(id);
        cluster.start(id);
    }

    /** Compares {@code flotilla inspect} with {@code flotilla groups}. */
    private boolean hasUnlistedGroup(String id, String asked) {
        cluster.stop(id);
        Inspection own = cluster.inspect(List.of(id)).get(0);
        cluster.start(id);
        try (var client = cluster.connect(List.of(asked))) {
            List<Long> listed = ClusterAdmin.of(client).groups(TIMEOUT).stream()
                    .map(GroupStatus::id)
                    .toList();
            return own.replicas().stream()
                    .map(Inspection.Replica::group)
                    .anyMatch(group -> !ReservedGroups.contains(group) && !listed.contains(group));
        }
    }

    /** The kind of the status's advice. No line that names the server may advise emptying its directory. */
    private ProblemKind adviceAbout(String id, String asked) {
        List<String> lines = new ArrayList<>(cluster.server(id).health().problems());
        try (var client = cluster.connect(List.of(asked))) {
            ClusterStatus status = await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(
                            () -> ClusterAdmin.of(client).status(TIMEOUT),
                            found -> found.has(ProblemKind.SERVER_DOWN, id));
            lines.addAll(status.problems());
            lines.addAll(status.warnings());
            lines.removeIf(line -> !line.matches(".*(server|host) " + id + "\\b.*"));
            assertThat(lines).noneMatch(WIPE.asPredicate());
            return Stream.of(
                            ProblemKind.DOWN_WITH_NEEDED_DATA,
                            ProblemKind.DOWN_WITH_UNKNOWN_DATA,
                            ProblemKind.DOWN_AND_REPLACEABLE)
                    .filter(kind -> status.has(kind, id))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("no advice to follow: " + lines));
        }
    }

    private void recoverAll(String trusted, Map<Long, Long> replicated) {
        List<String> all = cluster.running();
        cluster.stopAtOnce(all);
        List<String> withData = cluster.inspect(all).stream()
                .filter(each -> !each.cluster().isEmpty())
                .map(Inspection::server)
                .toList();
        boolean asks = RecoveryPlanner.plan(cluster.inspect(withData), List.of()).groups().stream()
                .anyMatch(group -> group.step() == RecoveryPlan.Step.UNDECIDED);
        RecoveryPlan plan = asks ? cluster.recover(withData, trusted) : cluster.recover(withData);
        assertThat(plan.withoutCopy()).isEmpty();
        counts.onForced(plan, replicated);
        all.forEach(cluster::start);
    }
}
