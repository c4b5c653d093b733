package io.flotilla.example.chaos;

import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import org.jspecify.annotations.Nullable;

/** A client that counts as one process in the history. It runs one operation at a time. Used by one thread. */
public interface Client extends AutoCloseable {
    /**
     * Runs one read, write or delete, and records it.
     *
     * @param endpoint below {@link TargetCluster#endpoints}
     * @param value the value of a write; otherwise null
     * @return {@link EventType#OK}; {@link EventType#FAIL} if it certainly had no effect; {@link EventType#INFO} if
     *     its outcome is unknown
     */
    EventType run(int endpoint, Function function, String key, @Nullable String value);

    /** Replaces a key's value, with a compare-and-set if the service has one. Returns whether it got an answer. */
    boolean replace(int endpoint, String key, String value);

    @Override
    void close();
}
