package io.flotilla.engine.runtime;

/** Wakes an agent. Does nothing until the agent is started. */
@FunctionalInterface
public interface AgentHandle {
    AgentHandle NONE = () -> {};

    void wake();
}
