package io.flotilla.raft;

/** Collects gauges of pending work. Values with the same name are summed. */
@FunctionalInterface
public interface GaugeSink {
    /**
     * Adds to a gauge.
     *
     * @param amount a count, or bytes if the name says so
     */
    void add(String name, long amount);
}
