package io.flotilla.example.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import io.flotilla.placement.Placement;
import org.junit.jupiter.api.Test;

/** The log configuration that a node ships with. */
class LogFormatTest {
    @Test
    void theMetadataGroupIsLoggedByName() throws Exception {
        LoggerContext context = new LoggerContext();
        JoranConfigurator configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure("src/main/resources/logback.xml");
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        ConsoleAppender<ILoggingEvent> console = (ConsoleAppender<ILoggingEvent>) root.getAppender("OUT");
        long id = Placement.METADATA_GROUP;
        LoggingEvent event = new LoggingEvent(
                "", root, Level.INFO, "[{}:1] group {}, group 7, index {}", null, new Object[] {id, id, id});

        assertThat(new String(console.getEncoder().encode(event), UTF_8).strip())
                .endsWith(": [metadata:1] group metadata, group 7, index " + id);
    }
}
