package io.flotilla.example.chaos;

import io.flotilla.history.Event;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import io.flotilla.history.HistoryWriter;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Records the client history in real-time order: an invocation before the request is sent, and a completion after the
 * response arrives. Thread safe.
 */
public final class Recorder implements AutoCloseable {
    private final BufferedWriter out;
    private final HistoryWriter writer;
    private final long beginNs = System.nanoTime();
    private final Map<EventType, Long> counts = new TreeMap<>();
    /** By key: when an operation last succeeded. */
    private final Map<String, Long> lastSuccessNs = new TreeMap<>();

    private long longestGapNs;

    /** Creates or overwrites the file. */
    public Recorder(Path file) throws IOException {
        out = Files.newBufferedWriter(file);
        writer = new HistoryWriter(out);
    }

    /**
     * Records an event with the current time.
     *
     * @throws UncheckedIOException if it cannot be written
     */
    public synchronized void record(
            long process, EventType type, Function function, String key, @Nullable Object value) {
        long now = System.nanoTime() - beginNs;
        counts.merge(type, 1L, Long::sum);
        if (type == EventType.OK) {
            Long before = lastSuccessNs.get(key);
            if (before != null) {
                longestGapNs = Math.max(longestGapNs, now - before);
                lastSuccessNs.put(key, now);
            }
        }
        try {
            writer.write(new Event(process, type, function, key, value, now));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the history", e);
        }
    }

    /** Starts to track the longest gap between successful operations on this key. */
    synchronized void watch(String key) {
        lastSuccessNs.put(key, System.nanoTime() - beginNs);
    }

    /** Ends all gaps now, so that the time of the checks after the load does not count. */
    synchronized void stopWatching() {
        long now = System.nanoTime() - beginNs;
        lastSuccessNs.values().forEach(last -> longestGapNs = Math.max(longestGapNs, now - last));
        lastSuccessNs.clear();
    }

    synchronized long count(EventType type) {
        return counts.getOrDefault(type, 0L);
    }

    /** The longest time in which no operation succeeded on one of the watched keys. */
    synchronized long longestUnavailableMs() {
        return TimeUnit.NANOSECONDS.toMillis(longestGapNs);
    }

    @Override
    public synchronized void close() throws IOException {
        out.close();
    }
}
