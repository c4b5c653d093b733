package io.flotilla.shards;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A command of a {@linkplain TypedShards#proposeAll bulk load}.
 *
 * @param key the routing key
 * @param requestId null for none. With an id, the command is safe to repeat after any outcome
 */
public record KeyedCommand<C>(String key, @Nullable String requestId, C command) {
    public KeyedCommand {
        Objects.requireNonNull(key, "key");
        Objects.requireNonNull(command, "command");
    }

    /** A command without a request id. */
    public KeyedCommand(String key, C command) {
        this(key, null, command);
    }
}
