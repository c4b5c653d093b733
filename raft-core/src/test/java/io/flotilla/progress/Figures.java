package io.flotilla.progress;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;

/**
 * The result of a scenario. Times are virtual.
 *
 * @param finished whether the operation ended within the scenario's time limit
 * @param idealMs the time that the bottleneck needs for the operation beside the steady load
 * @param sentBytes all bytes on the measured links
 * @param neededBytes the commands and snapshots that had to cross those links
 * @param elections the sum of the increases of the groups' terms, including leadership transfers
 * @param longestGapMs the longest time for which one group had writes pending and completed none
 * @param peakLogBytes the largest size of one host's log
 */
record Figures(
        boolean finished,
        long timeMs,
        long idealMs,
        long sentBytes,
        long neededBytes,
        long elections,
        long failedWrites,
        long longestGapMs,
        long peakLogBytes) {
    double timeRatio() {
        return (double) timeMs / idealMs;
    }

    double bytesRatio() {
        return (double) sentBytes / neededBytes;
    }

    void assertWithin(double maxTimeRatio, double maxBytesRatio, long maxElections) {
        assertThat(finished).as("finished: %s", this).isTrue();
        assertThat(timeRatio()).as("time: %s", this).isLessThanOrEqualTo(maxTimeRatio);
        assertThat(bytesRatio()).as("bytes: %s", this).isLessThanOrEqualTo(maxBytesRatio);
        assertThat(elections).as("elections: %s", this).isLessThanOrEqualTo(maxElections);
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%s%.1f s (ideal %.1f s, %.2fx), %.2f MB sent (needed %.2f MB, %.2fx), %d elections, %d failed writes,"
                        + " longest gap %d ms, peak log %.1f MB",
                finished ? "" : "unfinished after ",
                timeMs / 1e3,
                idealMs / 1e3,
                timeRatio(),
                sentBytes / 1e6,
                neededBytes / 1e6,
                bytesRatio(),
                elections,
                failedWrites,
                longestGapMs,
                peakLogBytes / 1e6);
    }
}
