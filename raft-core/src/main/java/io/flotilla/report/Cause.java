package io.flotilla.report;

import java.util.ArrayList;
import java.util.List;

/** The lines of several groups that differ only in their numbers, such as ids, indexes and times. Not thread safe. */
final class Cause {
    /** Up to this many groups get a line each, and a summary names this many. */
    static final int NAMED = 5;

    private final List<String> groups = new ArrayList<>();
    private String first = "";
    private int count;

    /** The line without its numbers. Those in the name or address of a host stay, because they tell causes apart. */
    static String keyOf(String line) {
        StringBuilder key = new StringBuilder(line.length());
        boolean inName = false;
        for (int i = 0; i < line.length(); i++) {
            char next = line.charAt(i);
            inName = next != ' ' && (inName || line.startsWith("host ", i - "host ".length()));
            if (inName || !Character.isDigit(next)) {
                key.append(next);
            }
        }
        return key.toString();
    }

    void add(String group, String line) {
        if (count == 0) {
            first = line;
        }
        if (count++ <= NAMED) {
            groups.add(group);
        }
    }

    int count() {
        return count;
    }

    /** The first line, with the number of the others and some of their groups. */
    String summary() {
        return count == 1
                ? first
                : first + " (and " + (count - 1) + " more like it: groups "
                        + String.join(", ", groups.subList(1, groups.size())) + (count > groups.size() ? ", …)" : ")");
    }
}
