package io.flotilla.server;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the status of a server of release 0.12, which has only the texts of its problems. */
final class UntypedProblems {
    private UntypedProblems() {}

    /** @param values null if the status has no such field */
    static List<Problem> orElse(@Nullable List<Problem> values, List<String> texts, List<String> warnings) {
        return values != null
                ? List.copyOf(values)
                : texts.stream()
                        .map(text ->
                                Problem.of(warnings.contains(text) ? ProblemKind.WARNING : ProblemKind.UNKNOWN, text))
                        .toList();
    }
}
