package io.flotilla;

import java.util.Objects;

/** Selects problems in tests. */
public final class Problems {
    private Problems() {}

    /** Whether a problem of this kind carries this group. A problem of several groups carries only the first. */
    public static boolean names(ProblemReport report, ProblemKind kind, long group) {
        return report.problemsOf(kind).stream().anyMatch(problem -> Objects.equals(problem.group(), group));
    }
}
