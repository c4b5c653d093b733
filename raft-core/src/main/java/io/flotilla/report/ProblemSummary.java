package io.flotilla.report;

import io.flotilla.Problem;
import io.flotilla.ProblemKind;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Shortens a list of problems, so that its size follows the number of causes, and not that of groups. */
public final class ProblemSummary {
    /** Limits the causes, because the message of an application's exception may differ in every group. */
    private static final int MAX_CAUSES = 32;
    /** The groups of placement and of the servers. A summary must not hide them, because all others depend on them. */
    private static final List<Long> SYSTEM_GROUPS = List.of(Long.MAX_VALUE, Long.MAX_VALUE - 2);

    /** @param own the position of a problem that is never merged; otherwise -1 */
    private record Key(ProblemKind kind, @Nullable String host, String cause, int own) {}

    private ProblemSummary() {}

    /**
     * Merges the problems of more than five groups with the same kind, host and cause into the first of them. Beyond 32
     * causes, it lists only the first cause of each kind, and counts the other problems.
     */
    public static List<Problem> of(List<Problem> problems) {
        Map<Key, List<Problem>> alike = new LinkedHashMap<>();
        for (int i = 0; i < problems.size(); i++) {
            Problem problem = problems.get(i);
            boolean merges = problem.group() != null && !SYSTEM_GROUPS.contains(problem.group());
            Key key = new Key(problem.kind(), problem.host(), Cause.keyOf(problem.text()), merges ? -1 : i);
            alike.computeIfAbsent(key, _ -> new ArrayList<>()).add(problem);
        }
        List<Problem> summary = new ArrayList<>();
        List<Problem> others = new ArrayList<>();
        Set<ProblemKind> kinds = EnumSet.noneOf(ProblemKind.class);
        int causes = 0;
        for (Map.Entry<Key, List<Problem>> each : alike.entrySet()) {
            if (each.getKey().own >= 0) {
                summary.addAll(each.getValue());
            } else if (kinds.add(each.getKey().kind) || causes < MAX_CAUSES) {
                causes++;
                summary.addAll(merge(each.getValue()));
            } else {
                others.addAll(each.getValue());
            }
        }
        summary.addAll(others.size() <= Cause.NAMED ? others : List.of(count(others)));
        return summary;
    }

    private static Problem count(List<Problem> others) {
        return Problem.of(
                ProblemKind.OMITTED,
                others.size() + " more problems have other causes, such as: "
                        + others.getFirst().text() + "; NodeHost.info has the status of each group");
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
