package io.flotilla;

import java.util.Objects;

/**
 * The encodings that a {@link GroupClient} shares with the state machine of its group.
 *
 * @param commands commands are stored in the log, so later versions of this codec must still decode them
 * @param queries the arguments of reads
 * @param results the results of both commands and queries
 */
public record GroupCodec<C, Q, R>(Codec<C> commands, Codec<Q> queries, Codec<R> results) {
    public GroupCodec {
        Objects.requireNonNull(commands, "commands");
        Objects.requireNonNull(queries, "queries");
        Objects.requireNonNull(results, "results");
    }
}
