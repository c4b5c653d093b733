package io.flotilla.shards.recording;

import io.flotilla.shards.format.Wire;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The kinds, records, fields and constants that a build of entities knows. Each name is a {@link #root}, and then a
 * path. Nothing changes the sets.
 *
 * @param stored those of states and rows
 * @param sent the kinds, and those of commands, queries, messages and events
 * @param removed the fields whose removal the build declares
 * @param answers those of the answers to commands and queries; empty for a server of 0.13
 */
public record BuildNames(Set<String> stored, Set<String> sent, Set<String> removed, Set<String> answers) {
    public static final BuildNames NONE = new BuildNames(Set.of(), Set.of(), Set.of(), Set.of());

    private static final String END_OF_ROOT = ":";

    /** The classes of names. The first in which two builds differ decides which one is older. */
    public enum Rank {
        /** Within a state or rows that both builds have. */
        FIELDS,
        /** The states and rows that only one build has. */
        ROOTS,
        SENT,
        ANSWERS;

        public boolean isStored() {
            return this == FIELDS || this == ROOTS;
        }
    }

    /** The start of the names within one state, one collection of rows, one event or answer, or a kind's inputs. */
    public static String root(String text) {
        return text + END_OF_ROOT;
    }

    public static BuildNames union(Collection<BuildNames> parts) {
        return new BuildNames(
                union(parts, BuildNames::stored),
                union(parts, BuildNames::sent),
                union(parts, BuildNames::removed),
                union(parts, BuildNames::answers));
    }

    /**
     * Returns the other build's names that this build lacks, with their ranks. Only the answers to calls that both know
     * count, so that a build does not become older by retiring a command.
     */
    public SortedMap<Rank, SortedSet<String>> lackedOf(BuildNames other) {
        SortedMap<Rank, SortedSet<String>> lacked = new TreeMap<>();
        BiConsumer<Rank, String> add = (rank, name) -> {
            if (!covers(name)) {
                lacked.computeIfAbsent(rank, any -> new TreeSet<>()).add(name);
            }
        };
        other.stored.forEach(name -> add.accept(stored.contains(rootOf(name)) ? Rank.FIELDS : Rank.ROOTS, name));
        other.sent.forEach(name -> add.accept(Rank.SENT, name));
        other.answers.stream()
                .filter(name -> answers.contains(rootOf(name)))
                .forEach(name -> add.accept(Rank.ANSWERS, name));
        return lacked;
    }

    public void writeTo(Wire.Writer out) {
        for (Set<String> names : List.of(stored, sent, removed, answers)) {
            out.number(names.size());
            names.forEach(out::text);
        }
    }

    public static BuildNames read(Wire.Reader in) {
        return new BuildNames(readNames(in), readNames(in), readNames(in), in.hasMore() ? readNames(in) : Set.of());
    }

    /** A removed field takes all names within it along. */
    private boolean covers(String name) {
        return stored.contains(name)
                || sent.contains(name)
                || answers.contains(name)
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
