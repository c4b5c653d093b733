package io.flotilla.example.kv.store;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Tracks whether the process has recently had major page faults, as it does after a start or when its state exceeds
 * memory. A lookup may block then; otherwise it takes microseconds, less than a handoff to another thread. One thread
 * calls {@link #sample}.
 */
final class PageFaults {
    /** Up to this many faults between two samples are ignored. */
    private static final long IGNORED_FAULTS = 8;

    /** Position of the major fault count after the program name in {@code /proc/PID/stat} (proc(5)). */
    private static final int MAJOR_FAULTS_FIELD = 10;

    private final Path stat;
    private long seen = -1;
    private volatile boolean frequent = true;

    /** @param stat a file in the format of {@code /proc/self/stat}; if it is unreadable, faults count as frequent */
    PageFaults(Path stat) {
        this.stat = stat;
    }

    /** Whether there were many faults between the last two samples, or the count is unknown. Thread safe. */
    boolean areFrequent() {
        return frequent;
    }

    void sample() {
        long now = count();
        frequent = now < 0 || seen < 0 || now - seen > IGNORED_FAULTS;
        seen = now;
    }

    private long count() {
        try {
            String line = Files.readString(stat, US_ASCII);
            String[] fields = line.substring(line.lastIndexOf(')') + 1).split(" ", MAJOR_FAULTS_FIELD + 2);
            return Long.parseLong(fields[MAJOR_FAULTS_FIELD]);
        } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
            return -1;
        }
    }
}
