package io.flotilla.example.infrastructure;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that slow links and disks, and the proxies that apply them. Not thread safe. */
public final class Infrastructure {
    @Option(names = "--round-trip-ms", paramLabel = "N", description = "Round trip between any two hosts.")
    public int roundTripMs;

    @Option(names = "--bandwidth-mbit", paramLabel = "N", description = "Each host's line, each way; 0 for no limit.")
    public int bandwidthMbit;

    @Option(names = "--flush-ms", paramLabel = "N", description = "Least duration of a log commit.")
    public int flushMs;

    private final Map<String, Line> lines = new TreeMap<>();

    /**
     * Checks the ranges of the options.
     *
     * @throws IllegalArgumentException with a message for the user
     */
    public void validate() {
        requireAtMost("--round-trip-ms", roundTripMs, 2_000);
        requireAtMost("--bandwidth-mbit", bandwidthMbit, 100_000);
        requireAtMost("--flush-ms", flushMs, 1_000);
    }

    private static void requireAtMost(String option, int value, int max) {
        if (value < 0 || value > max) {
            throw new IllegalArgumentException(option + " must be within 0.." + max + ", not " + value);
        }
    }

    public boolean slowsLinks() {
        return roundTripMs > 0 || bandwidthMbit > 0;
    }

    /**
     * Starts a proxy on loopback, which the caller must close.
     *
     * @param from the dialling host; null if all hosts use this proxy, so that only the line of {@code to} limits it
     * @param port the port to listen on; 0 for any
     * @param target the port of {@code to}
     */
    public Link link(@Nullable String from, String to, int port, int target) throws IOException {
        List<Line> path = from == null ? List.of(line("to " + to)) : List.of(line("from " + from), line("to " + to));
        return new Link(
                (from == null ? "any" : from) + "->" + to,
                port,
                target,
                roundTripMs * 500_000L,
                bandwidthMbit == 0 ? List.of() : path);
    }

    private Line line(String name) {
        return lines.computeIfAbsent(name, unused -> new Line(bandwidthMbit));
    }
}
