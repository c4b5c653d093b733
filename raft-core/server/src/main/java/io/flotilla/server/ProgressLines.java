package io.flotilla.server;

import java.util.function.Consumer;

/** Counts groups and bytes, and reports them about once a second. Thread safe. */
final class ProgressLines {
    private static final long INTERVAL_NS = 1_000_000_000L;

    private final String verb;
    private final int totalGroups;
    private final Consumer<String> lines;
    private int groups;
    private long bytes;
    private long reportedNs = System.nanoTime();

    ProgressLines(String verb, int totalGroups, Consumer<String> lines) {
        this.verb = verb;
        this.totalGroups = totalGroups;
        this.lines = lines;
    }

    synchronized void add(int moreGroups, long moreBytes) {
        groups += moreGroups;
        bytes += moreBytes;
        if (System.nanoTime() - reportedNs >= INTERVAL_NS) {
            say(verb + " " + groups + " of " + totalGroups + " groups, " + (bytes >> 20) + " MiB");
        }
    }

    synchronized void say(String line) {
        reportedNs = System.nanoTime();
        lines.accept(line);
    }
}
