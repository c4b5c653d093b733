package io.flotilla.report;

import io.flotilla.spi.Clock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Logs the events of a host's groups, so that the log grows with their causes, and not with the groups. The first five
 * lines of a cause are logged at once. Later ones go to the level DEBUG, and into one summary every ten seconds. A
 * cause ends with ten seconds without a line. Thread safe.
 */
public final class GroupLog {
    private static final long PERIOD_NS = 10_000_000_000L;
    /** Above this many causes, the lines of one logger and level count as one. */
    private static final int MAX_CAUSES = 64;

    private static final class Series {
        final Logger logger;
        final Level level;
        int logged;
        long periodStartNs;
        Cause omitted = new Cause();

        Series(Logger logger, Level level, long nowNs) {
            this.logger = logger;
            this.level = level;
            this.periodStartNs = nowNs;
        }
    }

    private final Clock clock;
    /** By cause. Guarded by {@code this}, as are the values. */
    private final Map<String, Series> series = new LinkedHashMap<>();

    public GroupLog(Clock clock) {
        this.clock = clock;
    }

    public void info(Logger logger, long groupId, String line) {
        log(logger, Level.INFO, groupId, line, null);
    }

    public void warn(Logger logger, long groupId, String line) {
        log(logger, Level.WARN, groupId, line, null);
    }

    public void error(Logger logger, long groupId, String line) {
        log(logger, Level.ERROR, groupId, line, null);
    }

    /** @param thrown its stack trace is logged with the line */
    public void log(Logger logger, Level level, long groupId, String line, @Nullable Throwable thrown) {
        write(logger, isAmongFirst(logger, level, groupId, line) ? level : Level.DEBUG, line, thrown);
    }

    private synchronized boolean isAmongFirst(Logger logger, Level level, long groupId, String line) {
        String key = Cause.keyOf(line);
        if (series.size() >= MAX_CAUSES && !series.containsKey(key)) {
            key = level + " " + logger.getName();
        }
        Series found = series.computeIfAbsent(key, unused -> new Series(logger, level, clock.nanoTime()));
        if (found.logged < Cause.NAMED) {
            found.logged++;
            return true;
        }
        found.omitted.add(Long.toString(groupId), line);
        return false;
    }

    /** Logs the summaries that are due. Call about once a second. */
    public void logSummaries() {
        logSummaries(PERIOD_NS);
    }

    /** Logs all summaries, because the host closes. */
    public void flush() {
        logSummaries(0);
    }

    private void logSummaries(long ageNs) {
        List<Runnable> writes = new ArrayList<>(0);
        synchronized (this) {
            series.values().removeIf(each -> clock.nanoTime() - each.periodStartNs >= ageNs && endPeriod(each, writes));
        }
        writes.forEach(Runnable::run);
    }

    /** Returns whether the series has ended. */
    private boolean endPeriod(Series each, List<Runnable> writes) {
        Cause omitted = each.omitted;
        each.omitted = new Cause();
        each.periodStartNs = clock.nanoTime();
        if (omitted.count() > 0) {
            writes.add(() -> write(each.logger, each.level, omitted.summary(), null));
        }
        return omitted.count() == 0;
    }

    private static void write(Logger logger, Level level, String line, @Nullable Throwable thrown) {
        switch (level) {
            case ERROR -> logger.error(line, thrown);
            case WARN -> logger.warn(line, thrown);
            case INFO -> logger.info(line, thrown);
            case DEBUG, TRACE -> logger.debug(line, thrown);
        }
    }
}
