package io.flotilla.compatibility;

import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Compares the current lines of {@link Signatures} with the recorded ones.
 *
 * @param broken descriptions of the changes that break released programs; must be empty
 * @param added current lines that are not recorded
 */
record Comparison(List<String> broken, SortedSet<String> added) {
    /** Compares the released signatures with the current ones. */
    static Comparison of(Set<String> released, Set<String> code) {
        SortedSet<String> broken = new TreeSet<>();
        for (String line : released) {
            if (!isDemand(line) && !code.contains(line)) {
                broken.add("gone: " + line);
            }
        }
        SortedSet<String> added = new TreeSet<>(code);
        added.removeAll(released);
        for (String line : added) {
            if (isDemand(line) && released.contains(typeOf(line) + ": " + Signatures.OPEN)) {
                broken.add("new demand: " + line);
            }
        }
        return new Comparison(List.copyOf(broken), added);
    }

    private static boolean isDemand(String line) {
        return line.startsWith(": " + Signatures.DEMAND, typeOf(line).length());
    }

    private static String typeOf(String line) {
        return line.substring(0, line.indexOf(':'));
    }
}
