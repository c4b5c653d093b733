package io.flotilla;

import java.util.List;

/** A health or a status, whose problems can be selected by their kind. */
public interface ProblemReport {
    /** Returns the problems as an immutable list; empty if there are none. */
    List<Problem> problemValues();

    /** Returns the problems of one kind. */
    default List<Problem> problemsOf(ProblemKind kind) {
        return problemValues().stream()
                .filter(problem -> problem.kind() == kind)
                .toList();
    }

    /** Whether a problem has this kind. */
    default boolean has(ProblemKind kind) {
        return !problemsOf(kind).isEmpty();
    }

    /** Whether a problem has this kind and this {@link Problem#host}. */
    default boolean has(ProblemKind kind, String host) {
        return problemsOf(kind).stream().anyMatch(problem -> host.equals(problem.host()));
    }
}
