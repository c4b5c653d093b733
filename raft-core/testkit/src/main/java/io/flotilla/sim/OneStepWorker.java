package io.flotilla.sim;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;

/**
 * Marks a test of groups that share one step worker. It is skipped when {@code -Dhost.stepWorkers} adds more.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag @hidden
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@DisabledIfSystemProperty(named = "host.stepWorkers", matches = "[2-9]|\\d{2,}")
public @interface OneStepWorker {}
