package io.flotilla.transport;

import io.flotilla.spi.Clock;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/** Logs at most one warning per second, because peers control how often warnings occur. Owned by the event loop. */
final class RateLimitedLog {
    private static final long PAUSE_NS = TimeUnit.SECONDS.toNanos(1);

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
        if (warned && now - lastNs < PAUSE_NS) {
            suppressed++;
            return;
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
