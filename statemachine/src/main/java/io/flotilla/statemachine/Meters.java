package io.flotilla.statemachine;

import java.util.function.DoubleSupplier;

/**
 * Takes figures for monitoring, without a dependency on a metrics library. A name has words in lower case, separated by
 * dots. Each scrape calls the suppliers on some thread, so they must be thread safe and must not block. NaN means
 * unknown.
 */
public interface Meters {
    /** Adds a value that can rise and fall. */
    void gauge(String name, String description, DoubleSupplier value);

    /** Adds a value that only grows. */
    void counter(String name, String description, DoubleSupplier value);
}
