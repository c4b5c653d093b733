package io.flotilla.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Shortens a list of problems, so that its size follows the number of causes, and not that of groups. */
public final class ProblemLines {
    /** Limits the causes, because the message of an application's exception may differ in every group. */
    private static final int MAX_CAUSES = 32;
    /** How a line about one group begins: with the key of its replica, or with the group. */
    private static final Pattern GROUP = Pattern.compile("(?:\\[|group )(-?[0-9]+)[: ]");

    /** What ends the library's own words in a line, before an exception's message. */
    private static final Pattern DETAIL = Pattern.compile("[:;] | \\(");

    private static final Pattern HOST = Pattern.compile("host [^ ]+");
    /** The groups of placement and of the servers. A summary must not hide them, because all others depend on them. */
    private static final List<String> SYSTEM_GROUPS =
            List.of(Long.toString(Long.MAX_VALUE), Long.toString(Long.MAX_VALUE - 2));

    private ProblemLines() {}

    /** Merges the lines of more than five groups with the same cause into the first of them. Other lines stay. */
    public static List<String> summarize(List<String> lines) {
        if (lines.size() <= Cause.NAMED) {
            return lines;
        }
        Map<String, Cause> causes = new LinkedHashMap<>();
        List<Cause> ordered = new ArrayList<>();
        Set<String> kinds = new TreeSet<>();
        Cause others = new Cause();
        for (String line : lines) {
            Matcher group = GROUP.matcher(line);
            boolean ofGroup = group.lookingAt() && !SYSTEM_GROUPS.contains(group.group(1));
            String key = ofGroup ? Cause.keyOf(line) : "";
            Cause cause = causes.get(key);
            if (!ofGroup || (cause == null && isListed(key, causes.size(), kinds))) {
                cause = new Cause();
                ordered.add(cause);
                if (ofGroup) {
                    causes.put(key, cause);
                }
            }
            (cause == null ? others : cause).add(ofGroup ? group.group(1) : "", line);
        }
        List<String> summary = new ArrayList<>();
        ordered.forEach(cause -> summary.addAll(cause.lines()));
        summary.addAll(
                others.count() <= Cause.NAMED
                        ? others.lines()
                        : List.of(others.count() + " more problems have other causes, such as: " + others.first()
                                + "; NodeHost.info has the status of each group"));
        return summary;
    }

    /** The first cause of each kind is listed beyond the limit, so that the many causes of one kind hide no other. */
    private static boolean isListed(String key, int causes, Set<String> kinds) {
        boolean isNewKind = kinds.size() < MAX_CAUSES
                && kinds.add(HOST.matcher(DETAIL.split(key, 2)[0]).replaceAll(""));
        return isNewKind || causes < MAX_CAUSES;
    }
}
