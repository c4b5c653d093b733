package io.flotilla.engine.runtime;

import io.flotilla.config.Limits;
import io.flotilla.spi.AgentRunner;
import org.jspecify.annotations.Nullable;

/**
 * Limits that are constants in production, and that the simulator lowers so that small runs reach them. They are not
 * settings: replicas with different session limits would diverge.
 *
 * @param maxMessageBytes replaces {@link Limits#MAX_MESSAGE_BYTES}
 * @param maxSessions replaces {@link Limits#MAX_SESSIONS}
 */
public record InternalLimits(int maxMessageBytes, int maxSessions) {
    public static final InternalLimits PRODUCTION = new InternalLimits(Limits.MAX_MESSAGE_BYTES, Limits.MAX_SESSIONS);

    /** Implemented by the simulator's {@link AgentRunner}. */
    public interface Source {
        InternalLimits internalLimits();
    }

    /** Returns the limits of a host that runs on {@code runner}, which is null for the default one. */
    public static InternalLimits of(@Nullable AgentRunner runner) {
        return runner instanceof Source source ? source.internalLimits() : PRODUCTION;
    }
}
