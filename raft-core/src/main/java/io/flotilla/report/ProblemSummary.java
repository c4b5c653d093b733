package io.flotilla.report;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Shortens a list of problems, so that its size follows the number of kinds and hosts, and not that of groups. */
public final class ProblemSummary {
    /** The groups of placement and of the servers. A summary must not hide them, because all others depend on them. */
    private static final List<Long> SYSTEM_GROUPS = List.of(Long.MAX_VALUE, Long.MAX_VALUE - 2);

    /** @param own the position of a problem that is never merged; otherwise -1 */
    private record Key(ProblemKind kind, @Nullable String host, int own) {}

    private ProblemSummary() {}

    /** Merges the problems of more than five groups with the same kind and host into the first of them. */
    public static List<Problem> of(List<Problem> problems) {
        Map<Key, List<Problem>> alike = new LinkedHashMap<>();
        for (int i = 0; i < problems.size(); i++) {
            Problem problem = problems.get(i);
            boolean merges = problem.group() != null && !SYSTEM_GROUPS.contains(problem.group());
            alike.computeIfAbsent(new Key(problem.kind(), problem.host(), merges ? -1 : i), key -> new ArrayList<>())
                    .add(problem);
        }
        return alike.values().stream().flatMap(each -> merge(each).stream()).toList();
    }

    /** The texts of {@link #of}. */
    public static List<String> lines(List<Problem> problems) {
        return of(problems).stream().map(Problem::text).toList();
    }

    private static List<Problem> merge(List<Problem> alike) {
        if (alike.size() <= Cause.NAMED) {
            return alike;
        }
        Cause cause = new Cause();
        alike.stream()
                .map(Problem::group)
                .distinct()
                .forEach(group ->
                        cause.add(String.valueOf(group), alike.getFirst().text()));
        return cause.count() <= Cause.NAMED ? alike : List.of(alike.getFirst().withText(cause.summary()));
    }
}
