package io.flotilla.sim;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns off the engine's log while simulations run, because injected faults would flood it.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
public final class Quiet implements AutoCloseable {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.flotilla");
    private final Level before = logger.getLevel();

    public Quiet() {
        logger.setLevel(Level.OFF);
    }

    @Override
    public void close() {
        logger.setLevel(before);
    }
}
