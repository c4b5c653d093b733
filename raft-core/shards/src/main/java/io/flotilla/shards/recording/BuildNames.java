package io.flotilla.shards.recording;

import io.flotilla.shards.format.Wire;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * The kinds, records, fields and constants that a build of entities knows. Each name is a {@link #root}, and then a
 * path. Nothing changes the sets.
 *
 * @param stored those of states and rows
 * @param sent the kinds, and those of commands, queries, messages and events
 * @param removed the fields whose removal the build declares
 */
public record BuildNames(Set<String> stored, Set<String> sent, Set<String> removed) {
    public static final BuildNames NONE = new BuildNames(Set.of(), Set.of(), Set.of());

    private static final String END_OF_ROOT = ":";

    /** The start of the names within one state, one collection of rows, one event, or the inputs of one kind. */
    public static String root(String text) {
        return text + END_OF_ROOT;
    }

    public static BuildNames union(Collection<BuildNames> parts) {
        return new BuildNames(
                union(parts, BuildNames::stored), union(parts, BuildNames::sent), union(parts, BuildNames::removed));
    }

    /**
     * Returns the names for which this build leaves its work to the other. The other must have the name, and lack no
     * field of a state or row that both have. For a name that is only sent, it must lack nothing at all. So of two
     * builds, at most one ever leaves work to the other, and a newer field counts for more than a retired command.
     */
    public Set<String> leftTo(BuildNames other) {
        Set<String> names = new TreeSet<>();
        if (stored.stream().allMatch(name -> other.covers(name) || !other.stored.contains(rootOf(name)))) {
            names.addAll(other.stored);
        }
        if (stored.stream().allMatch(other::covers) && sent.stream().allMatch(other::covers)) {
            names.addAll(other.sent);
        }
        names.removeIf(this::covers);
        return names;
    }

    public void writeTo(Wire.Writer out) {
        for (Set<String> names : List.of(stored, sent, removed)) {
            out.number(names.size());
            names.forEach(out::text);
        }
    }

    public static BuildNames read(Wire.Reader in) {
        return new BuildNames(readNames(in), readNames(in), readNames(in));
    }

    /** A removed field takes all names within it along. */
    private boolean covers(String name) {
        return stored.contains(name)
                || sent.contains(name)
                || removed.stream()
                        .anyMatch(field -> name.startsWith(field)
                                && (name.length() == field.length()
                                        || ".[{".indexOf(name.charAt(field.length())) >= 0));
    }

    private static String rootOf(String name) {
        return name.substring(0, name.indexOf(END_OF_ROOT) + 1);
    }

    private static SortedSet<String> readNames(Wire.Reader in) {
        SortedSet<String> names = new TreeSet<>();
        for (int left = in.count(); left > 0; left--) {
            names.add(in.text());
        }
        return names;
    }

    private static Set<String> union(Collection<BuildNames> parts, Function<BuildNames, Set<String>> part) {
        Set<String> all = new TreeSet<>();
        parts.forEach(each -> all.addAll(part.apply(each)));
        return all;
    }
}
