package io.flotilla.engine.runtime;

/** How to wake an agent; before it is started, nothing needs waking. */
@FunctionalInterface
public interface AgentHandle {
    /** Wakes nobody. */
    AgentHandle NONE = () -> {};

    void wake();
}
