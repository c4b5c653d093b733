package io.flotilla.transport;

import io.flotilla.spi.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * Logs at most one warning per second, because peers control how often warnings occur. A refused peer dials again and
 * again, so the same text is repeated only every five minutes. Owned by the event loop.
 */
final class RateLimitedLog {
    private static final long PAUSE_NS = TimeUnit.SECONDS.toNanos(1);

    private static final long REPEAT_NS = TimeUnit.MINUTES.toNanos(5);
    private static final int REMEMBERED = 256;

    /** When each of the last warnings was logged, oldest first. */
    private final Map<String, Long> loggedNs = new LinkedHashMap<>();

    private final Logger logger;
    private final Clock clock;
    private boolean warned;
    private long lastNs;
    private long suppressed;

    RateLimitedLog(Logger logger, Clock clock) {
        this.logger = logger;
        this.clock = clock;
    }

    void warn(String message) {
        long now = clock.nanoTime();
        Long sameNs = loggedNs.get(message);
        if ((warned && now - lastNs < PAUSE_NS) || (sameNs != null && now - sameNs < REPEAT_NS)) {
            suppressed++;
            return;
        }
        loggedNs.remove(message);
        loggedNs.put(message, now);
        if (loggedNs.size() > REMEMBERED) {
            loggedNs.remove(loggedNs.keySet().iterator().next());
        }
        if (suppressed > 0) {
            logger.warn("{} ({} earlier warnings suppressed)", message, suppressed);
        } else {
            logger.warn("{}", message);
        }
        warned = true;
        lastNs = now;
        suppressed = 0;
    }
}
