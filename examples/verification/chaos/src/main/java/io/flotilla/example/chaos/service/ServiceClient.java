package io.flotilla.example.chaos.service;

import io.flotilla.FlotillaException;
import io.flotilla.Outcome;
import io.flotilla.example.chaos.Client;
import io.flotilla.example.chaos.Recorder;
import io.flotilla.history.EventType;
import io.flotilla.history.Function;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.Nullable;

/** Records calls of the document store. A failure's outcome joins the history, so the checker also tests it. */
record ServiceClient(long process, DocumentStore store, Recorder recorder, Lock unpaused) implements Client {
    @Override
    public EventType run(int endpoint, Function function, String key, @Nullable String value) {
        recorder.record(process, EventType.INVOKE, function, key, value);
        EventType type = EventType.OK;
        String result = value;
        unpaused.lock();
        try {
            switch (function) {
                case READ -> result = store.get(key);
                case WRITE -> store.put(key, Objects.requireNonNull(value));
                case DELETE -> store.delete(key);
                case CAS, APPEND -> throw new IllegalArgumentException("unsupported operation: " + function.word());
            }
        } catch (CompletionException e) {
            boolean notApplied =
                    e.getCause() instanceof FlotillaException known && known.outcome() == Outcome.NOT_APPLIED;
            type = notApplied ? EventType.FAIL : EventType.INFO;
        } finally {
            unpaused.unlock();
        }
        recorder.record(process, type, function, key, result);
        return type;
    }

    /** The document store has no compare-and-set. */
    @Override
    public boolean replace(int endpoint, String key, String value) {
        return run(endpoint, Function.WRITE, key, value) == EventType.OK;
    }

    /** The cluster owns the connections. */
    @Override
    public void close() {}
}
