package io.flotilla.server.settings;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Suggests the name that a user has misspelled. */
public final class Spelling {
    private Spelling() {}

    /** The nearest name, if it differs by at most one edit, and one more for each four of its characters. */
    public static Optional<String> suggest(String unknown, List<String> names) {
        return names.stream()
                .min(Comparator.comparingInt(name -> distance(unknown, name)))
                .filter(name -> distance(unknown, name) <= 1 + name.length() / 4);
    }

    /**
     * Whether a name is so near that it can hardly mean anything else: by one edit for each four characters, and by at
     * most two. Other programs set variables with the same prefix, so a mere suggestion must not refuse them.
     */
    public static boolean isTypo(String name, String known) {
        return distance(name, known) <= Math.min(2, known.length() / 4);
    }

    /** The Levenshtein distance. */
    private static int distance(String one, String other) {
        int[] row = new int[other.length() + 1];
        Arrays.setAll(row, column -> column);
        for (int i = 1; i <= one.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= other.length(); j++) {
                int replaced = diagonal + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
            }
        }
        return row[other.length()];
    }
}
