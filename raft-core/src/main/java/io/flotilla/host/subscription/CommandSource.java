package io.flotilla.host.subscription;

import io.flotilla.FlotillaException;
import io.flotilla.LogEntry;
import java.util.List;
import java.util.function.Consumer;

/** Keeps the position of one subscription, and gets its next commands. Owned by the subscription loop. */
public interface CommandSource {
    /** Creates a source with its two callbacks. */
    @FunctionalInterface
    interface Factory {
        CommandSource create(Consumer<List<LogEntry>> onCommands, Consumer<FlotillaException> onError);
    }

    /** Fetches until there is at least one command or a permanent error, and then calls one of the callbacks. */
    void fetch();

    void cancel();
}
