package io.flotilla.fleet;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.slf4j.LoggerFactory;

/** The log output of one part of the engine while this is open. */
public final class LogLines implements AutoCloseable {
    private final Logger logger;
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    /** @param part a class name relative to the package engine */
    public LogLines(String part) {
        this(LoggerFactory.getLogger("io.flotilla.engine." + part));
    }

    public LogLines(Class<?> source) {
        this(LoggerFactory.getLogger(source));
    }

    private LogLines(org.slf4j.Logger source) {
        logger = (Logger) source;
        lines.start();
        logger.addAppender(lines);
    }

    /** Those that a person should see: warnings and errors. */
    public List<ILoggingEvent> troubles() {
        return List.copyOf(lines.list).stream()
                .filter(line -> line.getLevel().isGreaterOrEqual(Level.WARN))
                .toList();
    }

    @Override
    public void close() {
        logger.detachAppender(lines);
    }
}
