package io.flotilla.fleet.snapshots;

import io.flotilla.NodeHost;
import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import java.util.List;
import java.util.Set;

/** Selects the problems that concern snapshots. */
final class SnapshotProblems {
    private static final Set<ProblemKind> KINDS = Set.of(
            ProblemKind.SNAPSHOT_FAILED,
            ProblemKind.SNAPSHOT_DAMAGED,
            ProblemKind.FETCHING_SNAPSHOT,
            ProblemKind.TRANSFER_FAILED,
            ProblemKind.INSTALLING_SNAPSHOT,
            ProblemKind.RESTORE_FAILED,
            ProblemKind.NO_PROGRESS,
            ProblemKind.MEMBER_BEHIND,
            ProblemKind.CANNOT_CATCH_UP);

    private SnapshotProblems() {}

    static List<Problem> of(NodeHost host) {
        return host.health().problemValues().stream()
                .filter(problem -> KINDS.contains(problem.kind()))
                .toList();
    }
}
