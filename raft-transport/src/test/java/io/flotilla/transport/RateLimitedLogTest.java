package io.flotilla.transport;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RateLimitedLogTest {
    @Test
    void lastingCauseIsRepeatedRarelyAndHidesNoOther() {
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.start();
        Logger logger = new LoggerContext().getLogger("transport");
        logger.addAppender(logged);
        AtomicLong nowNs = new AtomicLong();
        RateLimitedLog log = new RateLimitedLog(logger, nowNs::get);

        for (int second = 0; second <= 300; second++) {
            nowNs.set(TimeUnit.SECONDS.toNanos(second));
            log.warn("refused by a");
            log.warn("refused by b");
        }

        assertThat(logged.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly(
                        "refused by a",
                        "refused by b (2 earlier warnings suppressed)",
                        "refused by a (596 earlier warnings suppressed)");
    }
}
